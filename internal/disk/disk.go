// Package disk stores files so that a power cut or a bad sector cannot change them unnoticed. It
// replaces files atomically, checks every page of a bbolt database before bbolt follows it, and
// reports damage as a [DamageError].
//
//	WriteFile: temporary file ▸ fsync ▸ rename ▸ fsync of the directory
//	OpenBolt:  both metas ▸ length ▸ every page of every tree ▸ bbolt.Open
//	OpenLog:   both metas ▸ length ▸ last path of every tree ▸ freelist ▸ bbolt.Open ▸ other pages on first use
//
// bbolt's own checks are not enough. It can open a truncated file without an error, silently
// drops the last transaction if the newest meta page is broken, and on a broken page panics in
// its own goroutine, where the caller cannot recover.
//
// The package does not check keys and values. Their owners add checksums.
package disk

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"strconv"
	"strings"
	"sync"
)

// NearlyFull is the free space in bytes below which a node's next write may fail.
const NearlyFull = 100 << 20

// DamageError means that a file's content differs from what was written.
type DamageError struct {
	File   string
	Reason string
}

// Error returns the file and the reason. The remedy is left to the caller, because it depends on
// the node and the file.
func (e *DamageError) Error() string { return fmt.Sprintf("%s is damaged: %s", e.File, e.Reason) }

// Damaged returns a [*DamageError].
func Damaged(file, format string, args ...any) error {
	return &DamageError{File: file, Reason: fmt.Sprintf(format, args...)}
}

// Guard runs f and turns a panic, or a fault on a page of a mapped file, into a
// DamageError of file. It covers the calling goroutine only.
func Guard(file string, f func() error) (err error) {
	old := debug.SetPanicOnFault(true)
	defer debug.SetPanicOnFault(old)
	defer func() {
		if r := recover(); r != nil {
			err = Damaged(file, "%v", r)
		}
	}()
	return f()
}

// WriteFile atomically replaces path with data, with mode 0600. After a power cut the file has
// either the old or the new content.
func WriteFile(path string, data []byte) error {
	return replaceFile(path, data, unchanged)
}

// WriteLikeFolder is like [WriteFile], but a file that root writes has the owner of its directory from the start.
func WriteLikeFolder(path string, data []byte) error {
	return replaceFile(path, data, func(f *os.File) error {
		_ = LikeFolder(f.Name()) // a share may fix the owner of all its files, and refuse this
		return nil
	})
}

// temporaryPrefix begins the name of a file that is being written. Digits follow.
const temporaryPrefix = ".tmp-"

// IsTemporary reports whether a name is that of a file which an interrupted write of this package may have left.
func IsTemporary(name string) bool {
	digits, ok := strings.CutPrefix(name, temporaryPrefix)
	_, err := strconv.ParseUint(digits, 10, 64)
	return ok && err == nil
}

// File is the path of a file and its content.
type File struct {
	Path string
	Data []byte
}

// WriteFiles is like [WriteFile] for one or more files of one directory, but waits for the disk only as often as
// for one. It renames them in their order, and only once all their contents are durable. A power cut
// before it returns may undo any of the renames.
func WriteFiles(files ...File) error { return replaceFiles(files, unchanged) }

func unchanged(*os.File) error { return nil }

// replaceFile is WriteFile, but calls prepare on the new file before renaming it.
func replaceFile(path string, data []byte, prepare func(*os.File) error) error {
	return replaceFiles([]File{{path, data}}, prepare)
}

func replaceFiles(files []File, prepare func(*os.File) error) error {
	temporary := make([]string, len(files))
	writes := make([]func() error, len(files))
	for i, f := range files {
		writes[i] = func() (err error) {
			temporary[i], err = writeTemporary(f.Path, f.Data, prepare)
			return err
		}
	}
	err := Together(writes...)
	for i, f := range files {
		if err == nil {
			err = rename(temporary[i], f.Path)
		}
		if err != nil && temporary[i] != "" {
			err = errors.Join(err, os.Remove(temporary[i]))
		}
	}
	if err != nil {
		return err
	}
	return SyncDir(filepath.Dir(files[0].Path))
}

func rename(temporary, path string) error {
	if err := os.Rename(temporary, path); err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return nil
}

// Together runs independent writes side by side, so that their waits for the disk overlap. It returns
// when all have ended, with the error of the first in the list that failed. The first write runs on
// the caller's goroutine, which is the only one that [Guard] covers.
func Together(writes ...func() error) error {
	errs := make([]error, len(writes))
	var others sync.WaitGroup
	for i := 1; i < len(writes); i++ {
		others.Go(func() { errs[i] = writes[i]() })
	}
	if len(writes) > 0 {
		errs[0] = writes[0]()
	}
	others.Wait()
	return cmp.Or(errs...)
}

// writeTemporary writes and syncs the file that is to replace path, and returns its name.
func writeTemporary(path string, data []byte, prepare func(*os.File) error) (string, error) {
	f, err := os.CreateTemp(filepath.Dir(path), temporaryPrefix+"*")
	if err != nil {
		return "", fmt.Errorf("write %s: %w", path, err)
	}
	if _, err = f.Write(data); err == nil {
		err = prepare(f)
	}
	if err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err != nil { // Windows cannot rename an open file
		return "", fmt.Errorf("write %s: %w", path, errors.Join(err, os.Remove(f.Name())))
	}
	return f.Name(), nil
}

// SyncDir makes the entries of dir durable.
func SyncDir(dir string) error {
	d, err := os.Open(dir)
	if err != nil {
		return fmt.Errorf("sync directory: %w", err)
	}
	if err := errors.Join(syncFolder(d), d.Close()); err != nil {
		return fmt.Errorf("sync directory %s: %w", dir, err)
	}
	return nil
}

// SameFile reports whether two paths lead to one file or folder that exists.
func SameFile(a, b string) bool {
	x, errX := os.Stat(a)
	y, errY := os.Stat(b)
	return errX == nil && errY == nil && os.SameFile(x, y)
}
