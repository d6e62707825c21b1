package disk

import (
	"io/fs"
	"os"
)

// lockFolder does nothing: only a gateway's files are edited, and none runs on Windows.
func lockFolder(string) (unlock func(), err error) { return func() {}, nil }

// copyAccess does nothing: a new file inherits the access rights of its directory.
func copyAccess(*os.File, fs.FileInfo) error { return nil }
