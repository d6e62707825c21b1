//go:build unix

package disk

import (
	"os"
	"path/filepath"
	"testing"

	"statnet/test/must"
)

// TestRootKeepsTheOwner checks that files created with sudo in a service's folder belong to the
// service, that links are not followed, and that other users' files keep their owner.
func TestRootKeepsTheOwner(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can give files away")
	}
	const service, other = 4711, 4712
	base := t.TempDir()
	dir, outside := filepath.Join(base, "data"), filepath.Join(base, "outside")
	must.OK(t, os.Mkdir(dir, 0o700))
	must.OK(t, os.Chown(dir, service, service))
	must.OK(t, MakeFolder(filepath.Join(dir, "a", "b")))
	must.OK(t, os.Mkdir(filepath.Join(dir, "roots"), 0o700))
	for name, uid := range map[string]int{"roots/file": 0, "others": other} {
		must.OK(t, os.WriteFile(filepath.Join(dir, name), nil, 0o600))
		must.OK(t, os.Chown(filepath.Join(dir, name), uid, uid))
	}
	must.OK(t, os.WriteFile(outside, nil, 0o600))
	must.OK(t, os.Symlink(outside, filepath.Join(dir, "link")))
	must.OK(t, os.Link(outside, filepath.Join(dir, "second-name")))
	must.OK(t, KeepOwner(dir))
	for name, want := range map[string]int{"data/a": service, "data/a/b": service, "data/roots": service, "data/roots/file": service, "data/others": other, "outside": 0} {
		if uid, _, ok := ownerOf(filepath.Join(base, name)); !ok || uid != want {
			t.Errorf("%s belongs to %d, want %d", name, uid, want)
		}
	}
	must.OK(t, KeepOwner(base)) // root's own
	if uid, _, _ := ownerOf(filepath.Join(dir, "a")); uid != service {
		t.Errorf("a folder of root's takes others' files: %d", uid)
	}
}
