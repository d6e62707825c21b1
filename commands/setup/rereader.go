package setup

import (
	"cmp"
	"io"
	"os"
)

// spoolDir has the copy of a pipe unless TMPDIR is set. Unlike /tmp it is on a disk, and a backup can have gigabytes.
const spoolDir = "/var/tmp"

// rereader reads a file that may be needed twice. It copies a pipe into a temporary file without a name, which no crash leaves
// behind. A failure of that matters only to the second reading.
type rereader struct {
	file     *os.File
	spool    *os.File // nil unless file is a pipe
	spoolErr error
}

func newRereader(file *os.File) *rereader {
	r := &rereader{file: file}
	if _, err := file.Seek(0, io.SeekCurrent); err == nil {
		return r
	}
	if r.spool, r.spoolErr = os.CreateTemp(cmp.Or(os.Getenv("TMPDIR"), spoolDir), "statnet-restore-*"); r.spoolErr == nil {
		r.spoolErr = os.Remove(r.spool.Name())
	}
	return r
}

// Read implements [io.Reader].
func (r *rereader) Read(p []byte) (int, error) {
	n, err := r.file.Read(p)
	if r.spool != nil && r.spoolErr == nil {
		_, r.spoolErr = r.spool.Write(p[:n])
	}
	return n, err
}

// again returns what has been read, from its beginning.
func (r *rereader) again() (io.Reader, error) {
	if r.spoolErr != nil {
		return nil, r.spoolErr
	}
	file := cmp.Or(r.spool, r.file)
	_, err := file.Seek(0, io.SeekStart)
	return file, err
}

// discard frees the copy of a pipe.
func (r *rereader) discard() {
	if r.spool != nil {
		_ = r.spool.Close()
	}
}
