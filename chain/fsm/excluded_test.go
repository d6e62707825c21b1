package fsm_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/note"
	"statnet/chain/record"
	"statnet/test/fsmtest"
)

// TestAForkedKeyDoesNotCount checks that a checkpoint that covers EVIDENCE against a cosigning key
// needs q other cosignatures, and that earlier checkpoints stay valid.
func TestAForkedKeyDoesNotCount(t *testing.T) {
	for _, tt := range []struct {
		name string
		opt  fsmtest.Options
		left bool // enough others
	}{
		{"4/1/3", fsmtest.Options{}, true},
		{"3/1/3, not live", fsmtest.Options{Verifiers: 3}, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			l := fsmtest.New(t, tt.opt)
			l.Cut(l.NowMS)
			before := l.State.Rosters()
			leaf := l.Must("verifier/v2", fork(t, l, "v1", 1, 9))
			data, _ := record.Decode(l.Leaves[leaf])
			size := leaf + 1
			verify := func(lists []fsm.Roster, size uint64, by ...string) error {
				_, err := fsm.PolicyAt(l.State.Origin(), lists, size).Verify(l.Note(size, by...))
				return err
			}
			for _, lists := range [][]fsm.Roster{l.State.Rosters(), fsm.NextRosters(l.State.Origin(), before, leaf, l.Leaves[leaf])} {
				if err := verify(lists, size-1, l.Verifiers[:3]...); err != nil {
					t.Errorf("note that does not cover the evidence: %v", err)
				}
				err := verify(lists, size, l.Verifiers[:3]...)
				if !errors.Is(err, note.ErrQuorum) || !strings.Contains(err.Error(), "v1 signed two ledgers") {
					t.Errorf("note with the forked key's line: %v, want %v", err, note.ErrQuorum)
				}
				if stuck := strings.Contains(err.Error(), "only 2 others are left"); stuck == tt.left {
					t.Errorf("said that nothing can be co-signed any more: %v, want %v: %v", stuck, !tt.left, err)
				}
				if tt.left {
					if err := verify(lists, size, l.Verifiers[1:]...); err != nil {
						t.Errorf("note of the others: %v", err)
					}
				}
			}
			if !slices.Contains(l.State.Basis(), leaf) {
				t.Errorf("a receipt lacks the evidence: basis %v, leaf %d", l.State.Basis(), leaf)
			}
			if e := data.Payload.(*record.Evidence); l.State.ForkedKey(e) != before[0].Verifiers[0].CosignKey {
				t.Error("ForkedKey is not the verifier's cosigning key")
			}
		})
	}
}

// TestEvidenceThatBarsNobody checks that evidence that proves no fork excludes no key, also for a
// reader that has not applied it.
func TestEvidenceThatBarsNobody(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{})
	good := fork(t, l, "v1", 1, 9)
	for name, change := range map[string]func(e *record.Evidence){
		"of somebody else":   func(e *record.Evidence) { e.Accused = "verifier/v2" },
		"no proof":           func(e *record.Evidence) { e.Extra = nil },
		"the same note":      func(e *record.Evidence) { e.Second = e.First },
		"of another kind":    func(e *record.Evidence) { e.Kind = record.EvidenceVerdict },
		"about a gateway":    func(e *record.Evidence) { e.Accused = "gateway/gw-1" },
		"of two roots, once": func(e *record.Evidence) { e.Kind = record.EvidenceTwoRoots },
	} {
		e := *good
		change(&e)
		lists := fsm.NextRosters(l.State.Origin(), l.State.Rosters(), 3, l.Seal("verifier/v3", &e))
		if len(lists[0].Excluded) != 0 || l.State.ForkedKey(&e) != ([32]byte{}) {
			t.Errorf("%s: excluded %v", name, lists[0].Excluded)
		}
	}
	lists := fsm.NextRosters(l.State.Origin(), l.State.Rosters(), 3, l.Seal("verifier/v3", good))
	if len(lists[0].Excluded) != 1 {
		t.Errorf("evidence excludes %v, want one key", lists[0].Excluded)
	}
}
