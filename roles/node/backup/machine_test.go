package backup

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"time"

	"statnet/test/must"
	"statnet/test/testkit"
)

func sealedMachine(t *testing.T, keys []byte) (MachineFile, Secret) {
	var sealed bytes.Buffer
	passphrase := NewKey()
	must.OK(t, WriteArchive(&sealed, passphrase, []File{{Name: filepath.Join("v1", MachineKeys), Text: string(keys)}}))
	return MachineFile{Sealed: sealed.Bytes(), Keys: keys}, passphrase
}

func TestAMachineFileHasOnlyTheKeysThatItLists(t *testing.T) {
	record, cosign := KeyLine("verifier/v1", []byte{1}), KeyLine("verifier/v1", []byte{2})
	m, _ := sealedMachine(t, record)
	must.Equal(t, m.Has(record), true)
	must.Equal(t, m.Has(append(record, cosign...)), false)
	must.Equal(t, MachineFile{Keys: record}.Has(record), false)
}

func TestAHolderKeepsReplacedFilesUpToALimit(t *testing.T) {
	data, keys := t.TempDir(), KeyLine("verifier/v1", []byte{1})
	first, _ := sealedMachine(t, keys)
	must.OK(t, first.Hold(data, "v1"))
	must.Is(t, MachineFile{Sealed: []byte("no archive")}.Hold(data, "v1"), ErrDamaged)
	newest := first
	for range maxFormerFiles {
		newest, _ = sealedMachine(t, keys)
		must.OK(t, newest.Hold(data, "v1"))
		must.OK(t, newest.Hold(data, "v1")) // a repeat replaces nothing
	}
	further, _ := sealedMachine(t, keys)
	must.Contains(t, further.Hold(data, "v1").Error(), "delete some")
	must.OK(t, further.Hold(data, "v10"))
	must.Equal(t, HeldMachineFile(data, "v1"), newest)

	former, err := filepath.Glob(filepath.Join(data, MachinesDir, "v1.*.age"))
	must.OK(t, err)
	hasFirst := false
	for _, file := range former {
		hasFirst = hasFirst || bytes.Equal(testkit.Read(t, file), first.Sealed)
	}
	must.Equal(t, hasFirst, true)

	for i, file := range former {
		at := time.Unix(int64(1+i), 0)
		must.OK(t, os.Chtimes(file, at, at))
	}
	must.OK(t, further.Hold(data, "v1"))
	_, oldest := os.Stat(former[0])
	_, second := os.Stat(former[1])
	must.OK(t, oldest)
	must.Is(t, second, os.ErrNotExist)
}

func TestATruncatedMachineFileCountsAsNone(t *testing.T) {
	data := t.TempDir()
	m, _ := sealedMachine(t, KeyLine("server/s1", []byte{1}))
	must.OK(t, m.Hold(data, "s1"))
	must.OK(t, os.Truncate(filepath.Join(data, HeldName("s1")), 10))
	must.Equal(t, HeldMachineFile(data, "s1").Has(m.Keys), false)
}

func TestARestoredMachineCanHandItsFileOnAgain(t *testing.T) {
	m, passphrase := sealedMachine(t, KeyLine("verifier/v1", []byte{1}))
	file, unpacked := testkit.Write(t, filepath.Join(t.TempDir(), "v1.age"), string(m.Sealed)), t.TempDir()
	must.OK(t, ReadArchive(bytes.NewReader(m.Sealed), passphrase, unpacked))
	must.OK(t, PutBackMachineFile(file, unpacked))
	must.Equal(t, OwnMachineFile(filepath.Join(unpacked, "v1")), m)
}
