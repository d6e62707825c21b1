package backup

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

var paper = NewPassphrase()

// saveKeys writes an archive of keys, and returns its path and content.
func saveKeys(t *testing.T, f Folder) (file string, archive []byte) {
	must.OK(t, f.WriteKeys(paper, []File{{Name: "key", Secret: NewKey()}}))
	file = filepath.Join(f.Dir, keysFile)
	return file, testkit.Read(t, file)
}

// releasedKeys returns an archive as d9791532 writes it.
func releasedKeys(t *testing.T) []byte {
	var archive bytes.Buffer
	must.OK(t, WriteArchive(&archive, NewPassphrase(), []File{{Name: "key", Secret: NewKey()}}))
	return archive.Bytes()
}

func requireKeys(t *testing.T, f Folder, wantRepair bool, want []byte) {
	t.Helper()
	isRepaired, err := f.RepairKeys()
	must.OK(t, err)
	must.Equal(t, isRepaired, wantRepair)
	must.Equal(t, testkit.Read(t, f.Dir, keysFile), want)
}

// harms are what a disk does to a file.
var harms = map[string]func(t *testing.T, file string){
	"missing": func(t *testing.T, file string) { must.OK(t, os.Remove(file)) },
	"empty":   func(t *testing.T, file string) { must.OK(t, os.Truncate(file, 0)) },
	"one bit": flipBit,
	"a byte short": func(t *testing.T, file string) {
		testkit.Edit(t, file, func(data []byte) []byte { return data[:len(data)-1] })
	},
	"another salt": func(t *testing.T, file string) {
		testkit.Edit(t, file, func(data []byte) []byte {
			copy(data[len(sealedPrefix):], "AAAAAAAA")
			return data
		})
	},
}

func TestDamagedKeysAreWrittenAgain(t *testing.T) {
	level.SkipIfQuick(t)
	for name, harm := range harms {
		t.Run(name, func(t *testing.T) {
			f := newFolder(t, "ward")
			file, archive := saveKeys(t, f)
			harm(t, file)
			requireKeys(t, f, true, archive)
			harm(t, filepath.Join(f.Dir, keysCopyFile))
			requireKeys(t, f, false, archive)
			harm(t, file)
			requireKeys(t, f, true, archive)
		})
	}
}

func TestKeysWithoutACopyAreGoodUnlessTheyAreImpossible(t *testing.T) {
	f := newFolder(t, "ward")
	file := filepath.Join(f.Dir, keysFile)
	if _, err := f.RepairKeys(); err == nil {
		t.Error("a backup without keys.age has no fault")
	}
	for _, impossible := range [][]byte{{}, make([]byte, 4096)} {
		testkit.Write(t, file, impossible)
		_, err := f.RepairKeys()
		must.Is(t, err, ErrDamaged)
	}
	archive := releasedKeys(t)
	testkit.Write(t, file, archive)
	requireKeys(t, f, false, archive)
	flipBit(t, file)
	requireKeys(t, f, true, archive)
}

func TestAnInterruptedReplacementOfTheKeysIsFinished(t *testing.T) {
	f := newFolder(t, "ward")
	file, former := saveKeys(t, f)
	_, newest := saveKeys(t, f)
	testkit.Write(t, file, former)
	requireKeys(t, f, true, newest)
}

func TestUnknownKeysAreReportedAndLeft(t *testing.T) {
	f := newFolder(t, "ward")
	file, _ := saveKeys(t, f)
	other := releasedKeys(t)
	testkit.Write(t, file, other)
	_, err := f.RepairKeys()
	must.Is(t, err, ErrOtherKeys)
	must.Equal(t, testkit.Read(t, file), other)
	_, archive := saveKeys(t, f)
	requireKeys(t, f, false, archive)
}

func TestAnotherPassphraseReplacesNoIntactKeys(t *testing.T) {
	for name, harm := range level.Cases(t, harms, "one bit") {
		for _, harmed := range []string{keysFile, keysCopyFile} {
			t.Run(name+" in "+harmed, func(t *testing.T) {
				f := newFolder(t, "ward")
				_, archive := saveKeys(t, f)
				must.Is(t, f.WriteKeys(NewPassphrase(), nil), ErrOtherPassphrase)
				harm(t, filepath.Join(f.Dir, harmed))
				must.Is(t, f.WriteKeys(NewPassphrase(), nil), ErrOtherPassphrase)
				requireKeys(t, f, harmed == keysFile, archive)

				harm(t, filepath.Join(f.Dir, harmed))
				saveKeys(t, f)
			})
		}
	}
}
