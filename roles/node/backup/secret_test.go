package backup

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"statnet/test/must"
	"statnet/test/testkit"
)

func discardAll(r io.Reader) error {
	_, err := io.Copy(io.Discard, r)
	return err
}

func TestOpenNamesTheCause(t *testing.T) {
	key := NewKey()
	file := testkit.Written(t, func(w io.Writer) error {
		return key.Seal(w, func(w io.Writer) error {
			_, err := w.Write(make([]byte, 200_000))
			return err
		})
	})
	must.OK(t, key.Open(bytes.NewReader(file), discardAll))
	must.Is(t, NewKey().Open(bytes.NewReader(file), discardAll), ErrSecret)
	must.Is(t, Secret{}.Open(bytes.NewReader(file), discardAll), ErrSecret)
	readsNothing := func(io.Reader) error { return nil }
	for _, n := range []int{0, 20, 200, 64<<10 + 200, len(file) - 1} {
		must.Is(t, key.Open(bytes.NewReader(file[:n]), readsNothing), ErrDamaged)
	}
	altered := slices.Clone(file)
	altered[len(file)-100] ^= 1
	must.Is(t, key.Open(bytes.NewReader(altered), readsNothing), ErrDamaged)
	offline := errors.New("the NAS is offline")
	must.Is(t, key.Open(io.MultiReader(bytes.NewReader(file[:1000]), iotest.ErrReader(offline)), discardAll), offline)
}

type zeroes struct{}

func (zeroes) Read(p []byte) (int, error) {
	clear(p)
	return len(p), nil
}

// A crash of the backup's disk can leave a file of the right size that holds only zeroes.
func TestAZeroedFileIsNotHeldInMemory(t *testing.T) {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	err := NewKey().Open(io.LimitReader(zeroes{}, 128<<20), discardAll)
	runtime.ReadMemStats(&after)
	must.Is(t, err, ErrDamaged)
	if mib := (after.TotalAlloc - before.TotalAlloc) >> 20; mib > 32 {
		t.Errorf("refusing 128 MiB of zeroes allocated %d MiB", mib)
	}
}

func TestASecretSurvivesItsFileAndTyping(t *testing.T) {
	file := filepath.Join(t.TempDir(), "passphrase")
	first, err := ReadOrCreate(file, ReadPassphrase, NewPassphrase())
	must.OK(t, err)
	again, err := ReadOrCreate(file, ReadPassphrase, NewPassphrase())
	must.OK(t, err)
	must.Equal(t, again.Reveal(), first.Reveal())
	must.Equal(t, ParsePassphrase(strings.ToUpper(strings.ReplaceAll(first.Reveal(), "-", " "))+"\r\n").ID(), first.ID())
	must.Equal(t, fmt.Sprint(first), "[secret]")
	testkit.Write(t, file, "")
	if _, err := ReadOrCreate(file, ReadPassphrase, NewPassphrase()); err == nil {
		t.Error("an emptied file was taken for a secret, or replaced")
	}
}

func TestAnArchiveStaysInItsFolder(t *testing.T) {
	key, dir := NewPassphrase(), filepath.Join(t.TempDir(), "into")
	must.OK(t, os.Mkdir(dir, 0o700))
	archive := testkit.Written(t, func(w io.Writer) error { return WriteArchive(w, key, []File{{Name: "../outside", Secret: NewKey()}}) })
	if err := ReadArchive(bytes.NewReader(archive), key, dir); err == nil {
		t.Error("a file was written outside the folder")
	}
}
