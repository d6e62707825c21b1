package demo

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"statnet/test/must"
	"statnet/test/testkit"
)

func TestKeyCache(t *testing.T) {
	t.Setenv(cacheVariable, "")
	t.Setenv("XDG_CACHE_HOME", "/var/cache/me")
	t.Setenv("HOME", "/home/me")
	base, err := os.UserCacheDir()
	must.OK(t, err)
	if dir, err := KeyCache(); err != nil || dir != filepath.Join(base, "statnet", "proofs", "3") {
		t.Errorf("KeyCache = %s, %v, want a folder below %s", dir, err, base)
	}
	t.Setenv(cacheVariable, "keys")
	if dir, err := KeyCache(); err != nil || !filepath.IsAbs(dir) || filepath.Base(dir) != "keys" {
		t.Errorf("KeyCache = %s, %v, want the folder that is named, absolute", dir, err)
	}
}

func TestTestKeysNeedAFolder(t *testing.T) {
	file := testkit.Write(t, filepath.Join(t.TempDir(), "file"), "")
	if _, err := TestKeys(t.Context(), filepath.Join(file, "keys"), nil); err == nil || !strings.Contains(err.Error(), "make the folder") {
		t.Errorf("TestKeys below a file = %v", err)
	}
}

// TestSteps: lines for a file, a bar for a terminal, and the work's own error.
func TestSteps(t *testing.T) {
	broken := errors.New("broken")
	work := func(show Progress) error {
		show(0, 2, "first")
		show(1, 2, "second")
		show(2, 2, "")
		return broken
	}
	var said []string
	d := &Demo{Progress: func(format string, args ...any) { said = append(said, fmt.Sprintf(format, args...)) }}
	if err := d.withProgress("keys", work); !errors.Is(err, broken) {
		t.Errorf("steps = %v, want the work's error", err)
	}
	if want := []string{"keys: first (1 of 2)", "keys: second (2 of 2)"}; !slices.Equal(said, want) {
		t.Errorf("said %q, want %q", said, want)
	}
	d.Terminal = new(bytes.Buffer)
	if err := d.withProgress("keys", work); !errors.Is(err, broken) || len(said) != 2 {
		t.Errorf("steps on a terminal = %v, with lines %q", err, said[2:])
	}
	if err := d.withProgress("keys", func(show Progress) error { show(2, 2, ""); return nil }); err != nil {
		t.Errorf("steps of which none is left = %v", err)
	}
}
