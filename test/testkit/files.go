// Package testkit provides general test helpers: files, a concurrent log,
// reserved ports, background goroutines, polling, and what a test needs of its
// machine. A helper that fails ends the test. The package imports nothing else
// of statnet, so every test may import it.
package testkit

import (
	"flag"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"statnet/test/must"
)

var update = flag.Bool("update", false, "rewrite the golden files")

// PrivateDir returns a temporary directory that only its owner may enter, as a folder of keys must be.
// The mode of [testing.T.TempDir] depends on the umask.
func PrivateDir(t testing.TB) string {
	t.Helper()
	dir := t.TempDir()
	must.OK(t, os.Chmod(dir, 0o700))
	return dir
}

// Read returns the content of the file at the joined path.
func Read(t testing.TB, path ...string) []byte {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(path...))
	must.OK(t, err)
	return data
}

// Write writes a file and returns its path. A new file is accessible only to
// its owner.
func Write[T ~string | ~[]byte](t testing.TB, path string, data T) string {
	t.Helper()
	must.OK(t, os.WriteFile(path, []byte(data), 0o600))
	return path
}

// Edit changes a file.
func Edit(t testing.TB, path string, change func([]byte) []byte) {
	t.Helper()
	Write(t, path, change(Read(t, path)))
}

// Copy copies a folder into a new one of the test. The copy is accessible only to its owner.
func Copy(t testing.TB, from string) string {
	t.Helper()
	to := filepath.Join(t.TempDir(), filepath.Base(from))
	must.OK(t, os.CopyFS(to, os.DirFS(from)))
	must.OK(t, filepath.Walk(to, func(path string, info fs.FileInfo, err error) error {
		if err != nil {
			return err
		}
		return os.Chmod(path, info.Mode().Perm()&0o700)
	}))
	return to
}

// Golden compares got with a file, which go test -update writes.
func Golden[T ~string | ~[]byte](t testing.TB, path string, got T) {
	t.Helper()
	if *update {
		Write(t, path, got)
	}
	if want := Read(t, path); string(got) != string(want) {
		t.Errorf("differs from %s; run with -update and read the difference\ngot:\n%.4000s\nwant:\n%.4000s", path, got, want)
	}
}
