// Package released opens the files that releases wrote: an update of statnet must keep heartbeats, keys,
// ledger and results.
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
	"statnet/test/testkit"
)

// Unpack puts the files of a .tar.gz into a directory of the test, readable by their owner alone. An
// archive stores equal files once, as hard links, and each becomes a file of its own again.
func Unpack(t testing.TB, archive string) (dir string) {
	t.Helper()
	f, err := os.Open(archive)
	must.OK(t, err)
	defer f.Close()
	zr, err := gzip.NewReader(f)
	must.OK(t, err)
	dir = testkit.PrivateDir(t)
	for tr := tar.NewReader(zr); ; {
		h, err := tr.Next()
		if errors.Is(err, io.EOF) {
			return dir
		}
		must.OK(t, err)
		path := filepath.Join(dir, h.Name)
		switch h.Typeflag {
		case tar.TypeDir:
			must.OK(t, os.MkdirAll(path, 0o700))
		case tar.TypeSymlink:
			must.OK(t, os.Symlink(h.Linkname, path))
		case tar.TypeLink:
			testkit.Write(t, path, testkit.Read(t, dir, h.Linkname))
		default:
			content, err := io.ReadAll(tr)
			must.OK(t, err)
			testkit.Write(t, path, content)
		}
	}
}
