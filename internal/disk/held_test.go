//go:build unix

package disk

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"statnet/test/must"
)

func TestHeldFileIsValidUntilItsRelease(t *testing.T) {
	path := filepath.Join(t.TempDir(), "held")
	_, err := ReadHeld(path)
	must.Is(t, err, fs.ErrNotExist)

	releaseOld, err := WriteHeld(path, []byte("old"), -1)
	must.OK(t, err)
	release, err := WriteHeld(path, []byte("new"), -1)
	must.OK(t, err)
	releaseOld()
	got, err := ReadHeld(path)
	must.OK(t, err)
	must.Equal(t, string(got), "new")

	release()
	got, err = ReadHeld(path)
	must.Is(t, err, fs.ErrNotExist)
	must.Equal(t, len(got), 0)
}

func TestHeldFileIsPrivateUnlessItHasAGroup(t *testing.T) {
	for group, want := range map[int]fs.FileMode{-1: 0o600, os.Getegid(): 0o640} {
		path := filepath.Join(t.TempDir(), "held")
		release, err := WriteHeld(path, nil, group)
		must.OK(t, err)
		release()
		info, err := os.Stat(path)
		must.OK(t, err)
		must.Equal(t, info.Mode(), want)
	}
}
