package wfdb

import (
	"io/fs"
	"os"
)

// Disk is the machine's file system, with paths as users type them. Another [fs.FS] may take
// its place, such as an archive, if its files implement [io.ReaderAt] and it ignores capitals.
var Disk fs.FS = disk{}

type disk struct{}

func (disk) Open(path string) (fs.File, error)     { return os.Open(Find(path)) }
func (disk) Stat(path string) (fs.FileInfo, error) { return os.Stat(Find(path)) }
