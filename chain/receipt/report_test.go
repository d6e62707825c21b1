package receipt_test

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"statnet/chain/note"
	"statnet/chain/receipt"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// TestReportLines checks that the report counts the records that newFixture put on the ledger.
func TestReportLines(t *testing.T) {
	f := newFixture(t)
	rep, err := receipt.Check(f.receipt, f.policy)
	must.OK(t, err)
	q := f.Query(f.id)
	const (
		keygen  = 3 + 3 + 3 + 3 + 3*2 // commitments and nonces of 3 servers, commitments and keys of 3 pairs, confirmed by both
		records = 1 + keygen + 3 + 2  // GENESIS; QUERY, TALLY and END; CUTs
	)
	want := []string{
		fmt.Sprintf("policy: %s, 3 of 4 verifiers", f.policy.Origin),
		fmt.Sprintf("checkpoint: size %d, co-signed 3/4", f.size),
		fmt.Sprintf("inclusion: %d records in the ledger of size %d", records, f.size),
		fmt.Sprintf("GENESIS: %s, byzantine f=1", f.policy.Origin),
		fmt.Sprintf("KEYGEN: key generation 1, %d records, active at leaf %d", keygen, 1+keygen), // after GENESIS and the first CUT
		fmt.Sprintf("QUERY: %x by querier/dr-a (leaf %d), allowed by the policy", f.id[:8], q.Leaf),
		"signatures: 3 ANSWER, 1 TALLY, 1 END, 2 CUT",
		"accepted list: 2 of 3 answers, sum and 2 shares",
		fmt.Sprintf("TALLY: 4 participants, 1 gateways excluded (leaf %d)", f.size-4), // CUTs follow both
		fmt.Sprintf("END: outcome partial (leaf %d)", f.size-2),
	}
	if !slices.Equal(rep.Lines, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(rep.Lines, "\n"), strings.Join(want, "\n"))
	}
}

// Cosigners whose clocks are more than ten minutes apart are worth a warning.
func TestClocksApart(t *testing.T) {
	f := newFixture(t)
	cp := f.CheckpointAt(f.size)
	for _, tt := range []struct {
		times [3]uint64
		want  string
	}{
		{[3]uint64{1600, 1000, 1300}, ""},
		{[3]uint64{1300, 1000, 1601}, "cosignatures are 601 s apart"},
		{[3]uint64{1601, 1300, 1000}, "cosignatures are 601 s apart"},
	} {
		var lines []note.Line
		for i, at := range tt.times {
			lines = append(lines, fsmtest.Cosign(f.Verifiers[i], cp, at))
		}
		f.receipt.Note = note.Format(cp, lines)
		rep, err := receipt.Check(f.receipt, f.policy)
		must.OK(t, err)
		if got := strings.Join(rep.Warnings, "\n"); got != tt.want {
			t.Errorf("signed at %v: warning %q, want %q", tt.times, got, tt.want)
		}
	}
}

// TestCollect checks that Collect fails at the first missing leaf or proof, and omits leaves after
// the checkpoint.
func TestCollect(t *testing.T) {
	f := newFixture(t)
	q := f.Query(f.id)
	leaf := f.LeafAt
	noLeaf := func(i uint64) ([]byte, error) {
		if i == q.Leaf {
			return nil, io.ErrUnexpectedEOF
		}
		return leaf(i)
	}
	noProof := func(i, size uint64) ([]record.Hash, error) {
		if i == q.Leaf {
			return nil, io.ErrUnexpectedEOF
		}
		return f.prove(i, size)
	}
	good := f.Note(f.size)
	if _, err := f.collect(good, noLeaf, f.prove); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("a leaf is missing: %v, want the reason", err)
	}
	if _, err := f.collect(good, leaf, noProof); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("a proof is missing: %v, want the reason", err)
	}
	for name, n := range map[string][]byte{"no note": nil, "two signatures": f.Note(f.size, "verifier/v1", "verifier/v2")} {
		if _, err := f.collect(n, leaf, f.prove); checkOf(err) != "checkpoint" {
			t.Errorf("%s: %v, want a checkpoint failure", name, err)
		}
	}
	r, err := f.collect(good, leaf, f.prove, f.size-1, f.size)
	must.OK(t, err)
	if got := r.Records[len(r.Records)-1].Index; got != f.size-1 || len(r.Records) != len(f.receipt.Records)+1 {
		t.Errorf("%d records up to leaf %d, want one more than %d, up to %d", len(r.Records), got, len(f.receipt.Records), f.size-1)
	}
	r, err = f.collect(f.Note(f.size, f.Verifiers...), leaf, f.prove)
	must.OK(t, err)
	if _, err := receipt.Check(r, f.policy); err != nil {
		t.Errorf("a note that all verifiers signed: %v", err)
	}
}
