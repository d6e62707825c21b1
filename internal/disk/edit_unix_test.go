//go:build unix

package disk

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"testing"

	"statnet/test/must"
)

func TestEditFileKeepsAccessAndLosesNoEdit(t *testing.T) {
	dir := t.TempDir()
	file, link := filepath.Join(dir, "file"), filepath.Join(dir, "link")
	must.OK(t, errors.Join(os.WriteFile(file, nil, 0o600), os.Chmod(file, 0o640), os.Symlink(file, link)))
	_ = os.Chown(file, 12345, 12346) // works for root
	uid, gid, _ := ownerOf(file)
	var editors sync.WaitGroup
	for range 8 {
		editors.Go(func() {
			if _, err := EditFile(link, func(b []byte) ([]byte, error) { runtime.Gosched(); return append(b, 'x'), nil }); err != nil {
				t.Error(err)
			}
		})
	}
	editors.Wait()
	refused := errors.New("refused")
	if changed, err := EditFile(link, func([]byte) ([]byte, error) { return nil, refused }); changed || !errors.Is(err, refused) {
		t.Errorf("a refused edit: %t, %v", changed, err)
	}
	info, err := os.Lstat(file)
	if u, g, _ := ownerOf(file); err != nil || info.Size() != 8 || info.Mode() != 0o640 || u != uid || g != gid {
		t.Errorf("got %v of %d:%d, %v, want 8 bytes with mode 0640 of %d:%d", info, u, g, err, uid, gid)
	}
}
