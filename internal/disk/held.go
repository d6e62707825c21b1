package disk

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// A held file is valid only while the process that wrote it runs. That process keeps a lock on it, which ends with the
// process however that ends.

// maxHeld is the most that [ReadHeld] reads, in bytes.
const maxHeld = 4 << 10

// WriteHeld atomically replaces path with a held file, which is valid until release is called. Only its owner can read
// it, and the members of group unless that is negative. It fails on Windows, which cannot rename an open file.
func WriteHeld(path string, data []byte, group int) (release func(), err error) {
	f, err := os.CreateTemp(filepath.Dir(path), temporaryPrefix+"*")
	if err != nil {
		return nil, fmt.Errorf("write %s: %w", path, err)
	}
	_, err = f.Write(data)
	err = errors.Join(err, awaitLock(f, true, 0), LikeFolder(f.Name()))
	if err == nil && group >= 0 {
		err = errors.Join(f.Chown(-1, group), f.Chmod(0o640))
	}
	if err == nil {
		err = os.Rename(f.Name(), path)
	}
	if err != nil {
		return nil, fmt.Errorf("write %s: %w", path, errors.Join(err, f.Close(), os.Remove(f.Name())))
	}
	return func() { _ = f.Close() }, nil
}

// ReadHeld returns the content of a file of [WriteHeld]. A file that is no longer held counts as [fs.ErrNotExist].
func ReadHeld(path string) ([]byte, error) {
	for {
		data, isReplaced, err := readIfHeld(path)
		if !isReplaced {
			return data, err
		}
	}
}

// readIfHeld is one attempt of [ReadHeld]. isReplaced reports whether the writer has put another file in place meanwhile.
func readIfHeld(path string) (data []byte, isReplaced bool, err error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, false, err
	}
	defer f.Close()
	isHeld, err := tryLock(f, false)
	if isHeld {
		data, err = io.ReadAll(io.LimitReader(f, maxHeld))
		return data, false, err
	}
	if err != nil {
		return nil, false, fmt.Errorf("lock %s: %w", path, err)
	}
	opened, errOpened := f.Stat()
	present, errPresent := os.Stat(path)
	if err := errors.Join(errOpened, errPresent); err != nil {
		return nil, false, err
	}
	return nil, !os.SameFile(opened, present), fmt.Errorf("read %s: its writer has ended: %w", path, fs.ErrNotExist)
}
