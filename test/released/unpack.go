// Package released opens the files that releases wrote: who updates statnet keeps
// heartbeats, keys, ledger and answers.
package released

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"statnet/test/must"
)

// Unpack puts the files of a .tar.gz into a directory of the test, readable by
// their owner alone.
func Unpack(t testing.TB, archive string) (dir string) {
	t.Helper()
	f, err := os.Open(archive)
	must.OK(t, err)
	defer f.Close()
	zr, err := gzip.NewReader(f)
	must.OK(t, err)
	dir = t.TempDir()
	for tr := tar.NewReader(zr); ; {
		h, err := tr.Next()
		if errors.Is(err, io.EOF) {
			return dir
		}
		must.OK(t, err)
		path := filepath.Join(dir, h.Name)
		if h.Typeflag == tar.TypeDir {
			err = os.MkdirAll(path, 0o700)
		} else {
			var content []byte
			if content, err = io.ReadAll(tr); err == nil {
				err = os.WriteFile(path, content, 0o600)
			}
		}
		must.OK(t, err)
	}
}
