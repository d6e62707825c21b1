package wfdb

import (
	"io/fs"
	"os"
)

// Disk is the host's file system, with paths as users type them. It opens no pipe, socket or device.
// Another [fs.FS], such as an archive, may replace it if its files implement
// [io.ReaderAt] and its names are case-insensitive.
var Disk fs.FS = disk{}

type disk struct{}

func (disk) Stat(path string) (fs.FileInfo, error) { return os.Stat(Find(path)) }

func (d disk) Open(path string) (fs.File, error) {
	if info, err := d.Stat(path); err == nil { // otherwise Open says why
		if err := RefuseStream(path, info); err != nil {
			return nil, err
		}
	}
	return os.Open(Find(path))
}

// StreamError reports a pipe, a socket or a device in the place of a file. A recording is read
// several times, which a stream does not allow, and opening one may block for ever.
type StreamError struct {
	Path string
	Kind string // with its article: "a pipe"
}

func (e *StreamError) Error() string {
	return e.Path + " is " + e.Kind + "; save the data in a file, and name that file"
}

// RefuseStream returns a [*StreamError] if info describes a pipe, a socket or a device.
func RefuseStream(path string, info fs.FileInfo) error {
	switch mode := info.Mode(); {
	case mode&fs.ModeNamedPipe != 0:
		return &StreamError{path, "a pipe"}
	case mode&fs.ModeSocket != 0:
		return &StreamError{path, "a socket"}
	case mode&fs.ModeDevice != 0:
		return &StreamError{path, "a terminal or another device"}
	}
	return nil
}
