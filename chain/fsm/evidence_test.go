package fsm_test

import (
	"bytes"
	"slices"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/merkle"
	"statnet/chain/note"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// noteOf is a checkpoint signed by one verifier.
func noteOf(l *fsmtest.Ledger, by string, size uint64, root [32]byte) []byte {
	return noteUnder(l.State.Origin(), by, size, root)
}

func noteUnder(origin, by string, size uint64, root [32]byte) []byte {
	cp := note.Checkpoint{Origin: origin, Size: size, Root: root}
	return note.Format(cp, []note.Line{fsmtest.Cosign("verifier/"+by, cp, 1795000000)})
}

func ordered(a, b []byte) ([]byte, []byte) {
	if bytes.Compare(a, b) > 0 {
		return b, a
	}
	return a, b
}

// fork returns a tree whose first size leaves differ from l's, with the proof of that.
func fork(t *testing.T, l *fsmtest.Ledger, by string, size, larger uint64) *record.Evidence {
	t.Helper()
	var other fsmtest.Tree
	for i := range larger {
		other.Append(merkle.LeafHash([]byte{byte(i)}))
	}
	return inconsistent(t, l, &other, by, size, larger)
}

// inconsistent says that a verifier has signed size leaves of l, and more of a tree that begins otherwise.
func inconsistent(t *testing.T, l *fsmtest.Ledger, other *fsmtest.Tree, by string, size, larger uint64) *record.Evidence {
	t.Helper()
	smaller, _ := merkle.Root(size, other)
	larged, _ := merkle.Root(larger, other)
	hashes, err := merkle.ProveConsistency(size, larger, other)
	must.OK(t, err)
	p := record.ForkProof{Root: smaller}
	for _, h := range hashes {
		p.Proof = append(p.Proof, h)
	}
	extra, err := record.EncodeStrict(p)
	must.OK(t, err)
	return &record.Evidence{Kind: record.EvidenceInconsistent, Accused: "verifier/" + by,
		First: noteOf(l, by, size, l.CheckpointAt(size).Root), Second: noteOf(l, by, larger, larged), Extra: extra}
}

// twoAnswers is evidence against a gateway, another piece for each number of rows.
func twoAnswers(l *fsmtest.Ledger, id record.Hash, gateway string, rows uint8) *record.Evidence {
	a := l.AnswerRecord(id, gateway)
	b := *a
	a.LogRows, b.LogRows = rows, rows+1
	e := &record.Evidence{Kind: record.EvidenceTwoRecords, Accused: gateway}
	e.First, e.Second = ordered(l.Seal(gateway, a), l.Seal(gateway, &b))
	return e
}

func TestEvidence(t *testing.T) {
	l := newLedger(t)
	id := l.Ask(l.QueryRecord())
	one, two := ordered(noteOf(l, "v1", 5, [32]byte{1}), noteOf(l, "v1", 5, [32]byte{2}))
	roots := &record.Evidence{Kind: record.EvidenceTwoRoots, Accused: "verifier/v1", First: one, Second: two}
	forked := fork(t, l, "v2", 4, 9)
	twice := twoAnswers(l, id, "gateway/gw-1", 0)
	vote := l.Seal("server/s1", &record.Audit{Day: 1})
	sum := &record.Evidence{Kind: record.EvidenceSum, Accused: "server/s1", First: vote, Second: []byte("c0 is 00ff")}

	edit := func(e *record.Evidence, f func(*record.Evidence)) *record.Evidence {
		c := *e
		f(&c)
		return &c
	}
	for _, tt := range []struct {
		name string
		e    *record.Evidence
	}{
		{"of somebody else", edit(roots, func(e *record.Evidence) { e.Accused = "verifier/v2" })},
		{"of nobody", edit(roots, func(e *record.Evidence) { e.Accused = "verifier/v9" })},
		{"of a gateway", edit(roots, func(e *record.Evidence) { e.Accused = "gateway/gw-1" })},
		{"one note twice", edit(roots, func(e *record.Evidence) { e.Second = e.First })},
		{"in the other order", edit(roots, func(e *record.Evidence) { e.First, e.Second = e.Second, e.First })},
		{"of two sizes", edit(roots, func(e *record.Evidence) { e.Second = noteOf(l, "v1", 6, [32]byte{2}) })},
		{"a broken signature", edit(roots, func(e *record.Evidence) { e.Second = bytes.Replace(e.Second, []byte("AAAA"), []byte("AAAB"), 1) })},
		{"a note of another ledger", edit(roots, func(e *record.Evidence) { e.Second = bytes.Replace(e.Second, []byte("ward"), []byte("warm"), 1) })},
		{"notes and something more", edit(roots, func(e *record.Evidence) { e.Extra = []byte{1} })},
		{"no proof", edit(forked, func(e *record.Evidence) { e.Extra = nil })},
		{"a wrong proof", edit(forked, func(e *record.Evidence) {
			e.Extra = append(slices.Clone(e.Extra[:len(e.Extra)-1]), e.Extra[len(e.Extra)-1]^1)
		})},
		{"an extension, not a fork", inconsistent(t, l, &l.Tree, "v2", 4, l.State.Size())},
		{"records of two gateways", edit(twice, func(e *record.Evidence) {
			e.First, e.Second = ordered(e.First, l.Seal("gateway/gw-2", l.AnswerRecord(id, "gateway/gw-2")))
		})},
		{"records of two kinds", edit(twice, func(e *record.Evidence) {
			e.First, e.Second = ordered(e.First, l.Seal("gateway/gw-1", &record.Audit{Day: 1}))
		})},
		{"a forged record", edit(twice, func(e *record.Evidence) {
			e.Second = append(slices.Clone(e.Second[:len(e.Second)-1]), e.Second[len(e.Second)-1]^1)
		})},
		{"a sum that is none", sum},
		{"a sum without the check", edit(sum, func(e *record.Evidence) { e.Second = nil })},
	} {
		t.Run(tt.name, func(t *testing.T) { refused(t, l, "verifier/v3", tt.e, fsm.Malformed, "") })
	}

	l.Must("verifier/v3", roots)
	refused(t, l, "verifier/v4", roots, fsm.Late, "") // the same again, by another
	l.Must("verifier/v3", forked)
	if _, ok := l.State.Suspended("verifier/v1"); ok {
		t.Error("a verifier is suspended: its notes are for readers to judge")
	}
	refused(t, l, "gateway/gw-2", twice, fsm.WrongRole, "")

	leaf := l.Must("verifier/v3", twice)
	if got, ok := l.State.Suspended("gateway/gw-1"); !ok || got != leaf {
		t.Errorf("Suspended = %d, %v; want %d", got, ok, leaf)
	}
	refused(t, l, "gateway/gw-1", &record.Audit{Day: l.NowMS / oneDay}, fsm.WrongRole, "")
	q := l.Query(l.Ask(l.QueryRecord()))
	if slices.Contains(q.Asked, "gateway/gw-1") || !slices.Contains(q.Basis, leaf) {
		t.Errorf("asked %v, basis %v; want gw-1 left out because of leaf %d", q.Asked, q.Basis, leaf)
	}
	// A ROSTER that names it ends it.
	l.Must("operator/op-1", l.Roster(record.RosterBody{Kind: 1, Removed: []string{"gateway/gw-1"},
		Added: []record.Member{{Path: "gateway/gw-1", Key: [32]byte(fsmtest.Signer("gw-1 again").Public())}}}))
	if q := l.Query(l.Ask(l.QueryRecord())); !slices.Contains(q.Asked, "gateway/gw-1") {
		t.Error("gw-1 is not asked after its ROSTER")
	}
	if got := len(l.State.EvidenceLog()); got != 3 {
		t.Errorf("%d pieces of evidence, want 3", got)
	}
}

func TestAudit(t *testing.T) {
	l := newLedger(t)
	today := l.NowMS / 86_400_000
	refused(t, l, "server/s1", &record.Audit{Day: today + 1}, fsm.Late, "")
	refused(t, l, "server/s1", &record.Audit{Day: today - 8}, fsm.Late, "")
	l.Must("server/s1", &record.Audit{Day: today})
	l.Must("querier/dr-b", &record.Audit{Day: today - 7})
	refused(t, l, "server/s1", &record.Audit{Day: today, Digest: [32]byte{1}}, fsm.Conflict, "")
	l.Cut(86_400_000 - l.NowMS%86_400_000) // midnight
	l.Must("server/s1", &record.Audit{Day: today + 1})
}

// fillEvidence logs false objections of a node until the ledger takes no more about it.
func fillEvidence(t *testing.T, l *fsmtest.Ledger, accused string) {
	t.Helper()
	objection := l.Seal(accused, record.Objection(record.Hash{1}, 0, record.Hash{2}, record.CodeInvalid, "none/1"))
	piece := func(i byte) *record.Evidence {
		return &record.Evidence{Kind: record.EvidenceVerdict, Accused: accused, First: objection, Second: []byte{i}}
	}
	for i := range byte(16) {
		l.Must("verifier/v2", piece(i))
	}
	refused(t, l, "verifier/v2", piece(16), fsm.Late, "")
}

// replayBasis applies the leaves of the basis alone, as the reader of a receipt does.
func replayBasis(t *testing.T, l *fsmtest.Ledger) *fsm.State {
	t.Helper()
	s := fsm.NewReplay(l.Cluster)
	for _, i := range append([]uint64{0}, l.State.Basis()...) {
		if err := step(s, i, l.Leaves[i]); err != nil {
			t.Fatalf("replay leaf %d: %v", i, err)
		}
	}
	return s
}

// TestAForkIsLoggedBeyondTheEvidenceLimit checks that a verifier cannot protect its key by filling
// the ledger with harmless evidence against itself. One fork is enough, so the limit applies to the
// second.
func TestAForkIsLoggedBeyondTheEvidenceLimit(t *testing.T) {
	l := newLedger(t)
	fillEvidence(t, l, "verifier/v2")
	leaf := l.Must("verifier/v3", fork(t, l, "v2", 4, 9))
	refused(t, l, "verifier/v3", fork(t, l, "v2", 5, 9), fsm.Late, "")
	for name, s := range map[string]*fsm.State{"ledger": l.State, "excerpt": replayBasis(t, l), "snapshot": l.Restored()} {
		if got := fsm.PolicyAt(s.Origin(), s.Rosters(), leaf+1).Excluded; !slices.Equal(got, []string{"v2"}) {
			t.Errorf("%s: excluded verifiers = %v, want v2", name, got)
		}
	}
}

// TestAGatewayIsSuspendedBeyondTheEvidenceLimit checks that the limit does not prevent a
// suspension, except for records that a replaced key signed.
func TestAGatewayIsSuspendedBeyondTheEvidenceLimit(t *testing.T) {
	l := newLedger(t)
	id := l.Ask(l.QueryRecord())
	first, second := twoAnswers(l, id, gw1, 0), twoAnswers(l, id, gw1, 1)
	fillEvidence(t, l, gw1)
	leaf := l.Must("verifier/v3", first)
	for name, s := range map[string]*fsm.State{"ledger": l.State, "excerpt": replayBasis(t, l)} {
		if got, ok := s.Suspended(gw1); !ok || got != leaf {
			t.Errorf("%s: Suspended = %d, %t; want leaf %d", name, got, ok, leaf)
		}
	}
	refused(t, l, "verifier/v3", second, fsm.Late, "")
	l.Must("operator/op-1", l.Roster(record.RosterBody{Kind: record.RosterMembers, Removed: []string{gw1},
		Added: []record.Member{{Path: gw1, Key: [32]byte(fsmtest.Signer("gw-1 again").Public())}}}))
	refused(t, l, "verifier/v3", second, fsm.Late, "")
}

// TestTheEvidenceLimitOfProtocol5 checks that version 5 has no exception to the limit, because a
// replay must reach the state that 0.3 has reached.
func TestTheEvidenceLimitOfProtocol5(t *testing.T) {
	l := ledgerOf(t, fsmtest.Options{Protocol: fsm.TallyVersion})
	fillEvidence(t, l, "verifier/v2")
	refused(t, l, "verifier/v3", fork(t, l, "v2", 4, 9), fsm.Late, "")
}
