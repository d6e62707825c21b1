package backup

import (
	"archive/tar"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// maxArchive bounds the bytes that are unpacked from an archive.
const maxArchive = 1 << 30

// File is a member of an archive of keys and configuration.
type File struct {
	Name   string // in the archive
	Path   string // of the file that has its content and mode, unless it is Secret
	Secret Secret // one that is in no file yet
}

// WriteArchive encrypts a tar archive of the files to w.
func WriteArchive(w io.Writer, passphrase Secret, files []File) error {
	return passphrase.Seal(w, func(w io.Writer) error { return writeTar(w, files) })
}

func writeTar(w io.Writer, files []File) error {
	archive := tar.NewWriter(w)
	for _, f := range files {
		header, data, err := f.read()
		if err != nil {
			return err
		}
		if err := archive.WriteHeader(header); err != nil {
			return err
		}
		if _, err := archive.Write(data); err != nil {
			return err
		}
	}
	return archive.Close()
}

func (f File) read() (header *tar.Header, data []byte, err error) {
	header = &tar.Header{Name: filepath.ToSlash(f.Name), Mode: 0o600}
	data = []byte(f.Secret.text + "\n")
	if f.Path != "" {
		info, err := os.Stat(f.Path)
		if err != nil {
			return nil, nil, err
		}
		if data, err = os.ReadFile(f.Path); err != nil {
			return nil, nil, err
		}
		header.Mode, header.ModTime = int64(info.Mode().Perm()), info.ModTime()
	}
	header.Size = int64(len(data))
	return header, data, nil
}

// ReadArchive unpacks an archive into an empty folder, which the caller must discard after an error. See [Secret.Open]
// for the errors.
func ReadArchive(r io.Reader, passphrase Secret, dir string) error {
	return passphrase.Open(r, func(r io.Reader) error { return readTar(r, dir) })
}

func readTar(r io.Reader, dir string) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	archive := tar.NewReader(io.LimitReader(r, maxArchive))
	for {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return errors.Join(ErrDamaged, err)
		}
		data, err := io.ReadAll(archive)
		if err != nil {
			return errors.Join(ErrDamaged, err)
		}
		name := filepath.FromSlash(header.Name)
		if err := root.MkdirAll(filepath.Dir(name), 0o700); err != nil {
			return err
		}
		if err := root.WriteFile(name, data, fs.FileMode(header.Mode).Perm()); err != nil {
			return err
		}
	}
}
