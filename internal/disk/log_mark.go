package disk

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
)

// A mark is a small file beside a [Log] that tells the next start how much to check:
//
//	the file's fingerprint   it was closed in order                 the right edge
//	none, or any other text  a crash, a power cut or another build  every page
//	suspectMark              damage was met                         every page, key and value

const (
	markSuffix  = ".check"
	suspectMark = "suspect"
)

// SuspectLog makes the next opening of a [Log] check everything. See [Log.Suspect].
func SuspectLog(path string) error { return writeMark(path, suspectMark) }

// RemoveLog removes a [Log] that is not open, with its mark. A missing file is no error.
func RemoveLog(path string) error { return errors.Join(removeIfExists(path), removeMark(path)) }

// SetLogAside renames a damaged [Log] that is not open, and returns its new path. It replaces the one that was set aside before.
func SetLogAside(path string) (string, error) {
	aside := path + ".damaged"
	if err := os.Rename(path, aside); err != nil {
		return "", err
	}
	return aside, removeMark(path)
}

// readMark returns "" for a mark that cannot be read, which leads to the check of every page.
func readMark(path string) string {
	mark, _ := os.ReadFile(path + markSuffix)
	return string(mark)
}

func writeMark(path, mark string) error { return WriteLikeFolder(path+markSuffix, []byte(mark)) }

func removeMark(path string) error { return removeIfExists(path + markSuffix) }

func removeIfExists(path string) error {
	if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// fingerprintOf returns a digest of the newest transaction's id and freelist, or "" if the file has no readable freelist.
// bbolt keeps no checksum of the freelist, and would overwrite an old page that a damaged one names.
func fingerprintOf(path string, file io.ReaderAt) string {
	w := &walker{path: path, file: file, seen: map[uint64]bool{}}
	root, err := w.readMetas()
	if err != nil {
		return ""
	}
	freelist, err := w.readPage(w.freelist, 0)
	if err != nil {
		return ""
	}
	return fmt.Sprintf("%d %d %x", w.tx, root, sha256.Sum256(freelist))
}
