package chain

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"statnet/chain/internal/ledger"
	"statnet/chain/internal/ledgertest"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/testkit"
)

// evidenceFile returns a file with evidence that gw-1 signed two records under
// one key.
func evidenceFile(t testing.TB) (*fsmtest.Ledger, *record.Evidence, []byte) {
	t.Helper()
	l, id := ledgertest.Asking(t, 1)
	a, b := l.AnswerRecord(id, "gateway/gw-1"), l.AnswerRecord(id, "gateway/gw-1")
	b.LogRows++
	e := ledger.EquivocationEvidence(record.EvidenceTwoRecords, "gateway/gw-1", l.Seal("gateway/gw-1", a), l.Seal("gateway/gw-1", b))
	path, err := WriteEvidence(t.TempDir(), l.State.Origin(), e)
	must.OK(t, err)
	return l, e, testkit.Read(t, path)
}

// FuzzEvidence checks that no input breaks the reader, and that an accepted
// file's fields match its payload.
func FuzzEvidence(f *testing.F) {
	l, e, good := evidenceFile(f)
	f.Add(good)
	f.Add([]byte("{}"))
	dir := f.TempDir()
	f.Fuzz(func(t *testing.T, data []byte) {
		read, file, err := ReadEvidence(testkit.Write(t, filepath.Join(dir, "file.json"), data))
		if err != nil {
			return
		}
		if read.Kind != file.Kind || read.Accused != file.Accused {
			t.Errorf("says %d against %s, holds %d against %s", file.Kind, file.Accused, read.Kind, read.Accused)
		}
		if _, err := WriteEvidence(t.TempDir(), file.Origin, read); err != nil {
			t.Errorf("accepted, but not written again: %v", err)
		}
		if l.State.CheckEvidence(read) == nil && !bytes.Equal(read.First, e.First) {
			t.Errorf("evidence that nobody's key signed holds: %x", data)
		}
	})
}

// TestWriteEvidence checks that the same evidence gives one file, and that
// there are at most 64 files.
func TestWriteEvidence(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "evidence")
	write := func(n byte) (string, error) {
		return WriteEvidence(dir, "ward.example/00", &record.Evidence{Kind: record.EvidenceTwoRecords, Accused: "gateway/gw-1", First: []byte{n}, Second: []byte{n, 1}})
	}
	first, err := write(0)
	must.OK(t, err)
	if again, err := write(0); err != nil || again != first {
		t.Errorf("written again to %s, %v; want %s", again, err, first)
	}
	for n := byte(1); n < MaxEvidenceFiles; n++ {
		if _, err := write(n); err != nil {
			t.Fatalf("file %d: %v", n+1, err)
		}
	}
	if _, err := write(MaxEvidenceFiles); err == nil {
		t.Error("a 65th file was written")
	}
	if _, err := WriteEvidence(t.TempDir(), "ward.example/00", &record.Evidence{Kind: 99}); err == nil {
		t.Error("evidence of no kind was written")
	}
	if _, err := WriteEvidence(first, "ward.example/00", &record.Evidence{Kind: record.EvidenceTwoRecords, Accused: "gateway/gw-1", First: []byte{1}, Second: []byte{2}}); err == nil {
		t.Error("evidence was written into a file for a directory")
	}
}

// TestReadEvidenceRefuses covers files that are not exactly in the evidence
// format.
func TestReadEvidenceRefuses(t *testing.T) {
	t.Parallel()
	_, _, data := evidenceFile(t)
	good := string(data)
	for _, tt := range []struct{ name, text string }{
		{"empty", ""},
		{"another schema", strings.Replace(good, "evidence.v1", "evidence.v2", 1)},
		{"an unknown field", strings.Replace(good, `"kind"`, `"extra": 1, "kind"`, 1)},
		{"another kind", strings.Replace(good, `"kind": 3`, `"kind": 1`, 1)},
		{"another accused", strings.Replace(good, `"accused": "gateway/gw-1"`, `"accused": "gateway/gw-2"`, 1)},
		{"payload cut", strings.Replace(good, `"payload": "a`, `"payload": "`, 1)},
		{"payload of no record", regexp.MustCompile(`"payload": "[0-9a-f]*"`).ReplaceAllString(good, `"payload": "00"`)},
		{"payload that is no hexadecimal", strings.Replace(good, `"payload": "a`, `"payload": "x`, 1)},
		{"too long", good + strings.Repeat(" ", maxEvidenceDoc)},
	} {
		file := testkit.Write(t, filepath.Join(t.TempDir(), "e.json"), tt.text)
		if tt.text == good {
			t.Fatalf("%s: nothing was changed", tt.name)
		}
		if _, _, err := ReadEvidence(file); err == nil {
			t.Errorf("%s: accepted", tt.name)
		}
	}
	if _, _, err := ReadEvidence(filepath.Join(t.TempDir(), "none")); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("no file: %v, want ErrNotExist", err)
	}
}
