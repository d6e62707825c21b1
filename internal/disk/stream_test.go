package disk_test

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"

	"statnet/internal/disk"
	"statnet/test/must"
	"statnet/test/testkit"
)

func writeThen(text string, failure error) func(io.Writer) error {
	return func(w io.Writer) error {
		_, err := io.WriteString(w, text)
		return errors.Join(err, failure)
	}
}

func countFiles(t *testing.T, dir string) int {
	entries, err := os.ReadDir(dir)
	must.OK(t, err)
	return len(entries)
}

func TestAFailedStreamLeavesTheOldFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	must.OK(t, disk.WriteStream(path, writeThen("old", nil)))
	must.Is(t, disk.WriteStream(path, writeThen(strings.Repeat("new", 1<<16), io.ErrShortWrite)), io.ErrShortWrite)
	must.Equal(t, string(testkit.Read(t, path)), "old")
	must.Equal(t, countFiles(t, filepath.Dir(path)), 1)
}

func TestASpoolKeepsItsPiecesApartAndLeavesNoFile(t *testing.T) {
	dir := t.TempDir()
	s, err := disk.NewSpool(dir)
	must.OK(t, err)
	pieces := map[string]io.Reader{}
	for _, text := range []string{"first", "", "third"} {
		pieces[text], err = s.Append(writeThen(text, nil))
		must.OK(t, err)
	}
	for want, r := range pieces {
		must.OK(t, iotest.TestReader(r, []byte(want)))
	}
	must.OK(t, s.Close())
	must.Equal(t, countFiles(t, dir), 0)
}
