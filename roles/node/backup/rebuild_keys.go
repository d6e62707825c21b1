package backup

import (
	"archive/tar"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// LinkKeys is like [ReadKeys], but keeps each file in this process's memory, and puts only a link to it into the folder.
// No key is left on a disk, however the process ends. The caller must call release, also after an error, which breaks the links.
func LinkKeys(dir string, passphrase Secret, into string) (release func(), err error) {
	var l linker
	if l.root, err = os.OpenRoot(into); err != nil {
		return l.release, err
	}
	defer l.root.Close()
	err = passphrase.openFile(filepath.Join(dir, keysFile), l.linkAll)
	return l.release, err
}

// linker unpacks an archive into files in memory.
type linker struct {
	root  *os.Root // gets the links
	files []*os.File
}

func (l *linker) linkAll(r io.Reader) error {
	for archive := tar.NewReader(io.LimitReader(r, maxArchive)); ; {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return errors.Join(ErrDamaged, err)
		}
		if err := l.link(filepath.FromSlash(header.Name), fs.FileMode(header.Mode).Perm(), archive); err != nil {
			return err
		}
	}
}

func (l *linker) link(name string, mode fs.FileMode, content io.Reader) error {
	f, path, err := createInMemory()
	if err != nil {
		return err
	}
	l.files = append(l.files, f)
	if _, err := io.Copy(f, content); err != nil {
		return err
	}
	if err := errors.Join(f.Chmod(mode), l.root.MkdirAll(filepath.Dir(name), 0o700)); err != nil {
		return err
	}
	if _, err := l.root.Lstat(name); err == nil { // nodes may share a file, which the archive then has twice
		return nil
	}
	return l.root.Symlink(path, name)
}

func (l *linker) release() {
	for _, f := range l.files {
		_ = f.Close()
	}
}
