package chain

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"statnet/chain/merkle"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestTwoNotesOfOneKey checks that a verifier's cosignatures on another tree
// and, later, on the local one form evidence of kind 2. The node holds the
// first until it has the second.
func TestTwoNotesOfOneKey(t *testing.T) {
	t.Parallel()
	for _, late := range []bool{false, true} { // of a size still to come
		l, _ := asking(t, 1)
		n := still(t, l)
		size := l.State.Size()
		if late {
			size++
		}
		if err := n.AcceptNote(t.Context(), noteBy(n.origin, size, merkle.Hash{7}, "v2").Note); (err == nil) != late {
			t.Errorf("a line under another tree of %d leaves: %v", size, err)
		}
		l.Cut(20)
		n.ledger = folded(t, l)
		if err := n.compareEarlyLines(); err != nil || len(n.suspects) != 1 {
			t.Errorf("%v, %d suspicions; want one", err, len(n.suspects))
		}
		over, cancel := context.WithCancel(t.Context())
		cancel()
		if es, err := n.NextEvidence(over); !errors.Is(err, context.Canceled) {
			t.Errorf("evidence before v2 has signed the ledger's own: %v, %v", es, err)
		}
		n.newest = n.verified(t, l.Note(l.State.Size()))
		es, err := n.NextEvidence(t.Context())
		if err != nil || len(es) != 1 || es[0].Accused != "verifier/v2" || es[0].Kind > record.EvidenceInconsistent || l.State.CheckEvidence(es[0]) != nil {
			t.Errorf("evidence %v, %v, want one piece against verifier/v2 that holds", es, err)
		}
	}
}

// TestEvidenceOf checks which of the ledger's notes prove that a verifier
// signed a forged one.
func TestEvidenceOf(t *testing.T) {
	t.Parallel()
	l, _ := asking(t, 1)
	n := still(t, l)
	size := l.State.Size()
	s := suspicion{note: noteBy(n.origin, size-1, merkle.Hash{7}, "v2")}
	for _, tt := range []struct {
		name   string
		newest []byte
		kind   uint8 // 0: none yet
	}{
		{"of its size", l.Note(size - 1), record.EvidenceTwoRoots},
		{"a larger one", l.Note(size), record.EvidenceInconsistent},
		{"a smaller one", l.Note(size - 2), 0},
		{"without v2", l.Note(size, "verifier/v1", "verifier/v3", "verifier/v4"), 0},
	} {
		es, done := n.evidenceOf(s, n.verified(t, tt.newest))
		if done != (tt.kind != 0) || len(es) > 1 || done != (len(es) == 1) {
			t.Errorf("%s: %d pieces of evidence, done %t", tt.name, len(es), done)
			continue
		}
		if done && (es[0].Kind != tt.kind || es[0].Accused != "verifier/v2" || l.State.CheckEvidence(es[0]) != nil) {
			t.Errorf("%s: kind %d against %s, %v; want kind %d against verifier/v2", tt.name, es[0].Kind, es[0].Accused, l.State.CheckEvidence(es[0]), tt.kind)
		}
	}
}

// evidenceFile returns a file with evidence that gw-1 signed two records under
// one key.
func evidenceFile(t testing.TB) (*fsmtest.Ledger, *record.Evidence, []byte) {
	t.Helper()
	l, id := asking(t, 1)
	a, b := l.AnswerRecord(id, "gateway/gw-1"), l.AnswerRecord(id, "gateway/gw-1")
	b.LogRows++
	e := equivocationEvidence(record.EvidenceTwoRecords, "gateway/gw-1", l.Seal("gateway/gw-1", a), l.Seal("gateway/gw-1", b))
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
	for n := byte(1); n < maxEvidence; n++ {
		if _, err := write(n); err != nil {
			t.Fatalf("file %d: %v", n+1, err)
		}
	}
	if _, err := write(maxEvidence); err == nil {
		t.Error("a 65th file was written")
	}
	if _, err := WriteEvidence(t.TempDir(), "ward.example/00", &record.Evidence{Kind: 99}); err == nil {
		t.Error("evidence of no kind was written")
	}
	if _, err := WriteEvidence(first, "ward.example/00", &record.Evidence{Kind: record.EvidenceTwoRecords, Accused: "gateway/gw-1", First: []byte{1}, Second: []byte{2}}); err == nil {
		t.Error("evidence was written into a file for a directory")
	}
}

// TestEvidenceOfAFork checks that two notes accuse every key that signed both.
// If the second is smaller, the proof comes from the reader's copy.
func TestEvidenceOfAFork(t *testing.T) {
	t.Parallel()
	a, _ := asking(t, 1)
	b, _ := asking(t, 2)
	size := a.State.Size()
	a.Cut(20)
	long := a.State.Size()
	f := copied(t, a)
	b.Cut(20)
	for _, tt := range []struct {
		name string
		note []byte
		want string // kind and accused
	}{
		{"equal size", b.Note(long), "1 verifier/v1, 1 verifier/v2, 1 verifier/v3, "},
		{"equal size, two in both", b.Note(long, "verifier/v2", "verifier/v3", "verifier/v4"), "1 verifier/v2, 1 verifier/v3, "},
		{"a smaller one", b.Note(size), "2 verifier/v1, 2 verifier/v2, 2 verifier/v3, "},
		{"the same ledger", a.Note(long), ""},
	} {
		var got string
		for _, e := range newForkError(f.ledger, f.checkpoint(), f.verified(t, tt.note)).Evidence(f.Policy(long)) {
			got += fmt.Sprintf("%d %s, ", e.Kind, e.Accused)
			if err := a.State.CheckEvidence(e); err != nil {
				t.Errorf("%s: the evidence against %s does not hold: %v", tt.name, e.Accused, err)
			}
		}
		if got != tt.want {
			t.Errorf("%s: accused %q, want %q", tt.name, got, tt.want)
		}
	}
	b.Cut(20)
	fork := &ForkError{First: a.Note(long), Second: b.Note(b.State.Size())}
	if es := fork.Evidence(f.Policy(long)); es != nil {
		t.Errorf("a larger note, whose ledger is not known: %v, want no evidence", es)
	}
	if es := (&ForkError{First: a.Note(long), Second: []byte("junk")}).Evidence(f.Policy(long)); es != nil {
		t.Errorf("junk: %v, want no evidence", es)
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
