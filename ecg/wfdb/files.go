package wfdb

import (
	"io/fs"
	"os"
)

// Disk is the host's file system, with paths as users type them. Another
// [fs.FS], such as an archive, may replace it if its files implement
// [io.ReaderAt] and its names are case-insensitive.
var Disk fs.FS = disk{}

type disk struct{}

func (disk) Open(path string) (fs.File, error)     { return os.Open(Find(path)) }
func (disk) Stat(path string) (fs.FileInfo, error) { return os.Stat(Find(path)) }
