//go:build unix

package disk

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// KeepOwner hands the files that root created in dir to the owner of dir. A node's service does
// not run as root, and a command run with sudo must leave nothing that the service cannot read.
// KeepOwner does nothing unless the caller is root and dir belongs to another user.
func KeepOwner(dir string) error {
	uid, gid, ok := ownerOf(dir)
	if os.Geteuid() != 0 || !ok || uid == 0 {
		return nil
	}
	root, err := os.OpenRoot(dir) // the owner could replace a directory with a link meanwhile
	if err != nil {
		return err
	}
	defer root.Close()
	return fs.WalkDir(root.FS(), ".", func(path string, d fs.DirEntry, err error) error {
		var info fs.FileInfo
		if err == nil {
			info, err = d.Info()
		}
		if errors.Is(err, fs.ErrNotExist) { // a running node removes files
			return nil
		}
		if err != nil {
			return err
		}
		if s, ok := info.Sys().(*syscall.Stat_t); !ok || s.Uid != 0 || !d.IsDir() && s.Nlink > 1 {
			return nil
		}
		return root.Lchown(path, uid, gid)
	})
}

// MakeFolder is [os.MkdirAll] with mode 0700. A directory that root creates gets the owner of
// its parent.
func MakeFolder(dir string) error {
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
		return os.MkdirAll(dir, 0o700) // succeeds if the directory exists, and otherwise reports why not
	}
	if above := filepath.Dir(dir); above != dir {
		if err := MakeFolder(above); err != nil {
			return err
		}
	}
	if err := os.Mkdir(dir, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return LikeFolder(dir)
}

// LikeFolder gives a file that root created the owner of its directory.
func LikeFolder(file string) error {
	uid, gid := OwnerIn(filepath.Dir(file))
	if uid < 0 {
		return nil
	}
	return os.Lchown(file, uid, gid)
}

// OwnerIn returns the owner that a new file in dir needs if root writes it into another user's folder.
// Otherwise it returns -1 and -1.
func OwnerIn(dir string) (uid, gid int) {
	uid, gid, ok := ownerOf(dir)
	if os.Geteuid() != 0 || !ok || uid == 0 {
		return -1, -1
	}
	return uid, gid
}

func ownerOf(path string) (uid, gid int, ok bool) {
	info, err := os.Stat(path)
	if err != nil {
		return 0, 0, false
	}
	s, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return 0, 0, false
	}
	return int(s.Uid), int(s.Gid), true
}
