package zk

import (
	"errors"
	"testing"

	"statnet/test/level"
	"statnet/test/must"
)

// TestCircuitsOfTheFirstRelease: networks go on with their keys until the ledger starts
// others. States that carry a rhythm open there, too, and those without one here.
func TestCircuitsOfTheFirstRelease(t *testing.T) {
	level.SkipIfQuick(t)
	first := legacyToy.in(1)
	st, w := newSampler(first, 5).someAnswer(t, 2, 0xffff)
	a, err := answerAttempt(first, st, w)
	must.OK(t, err)
	wantSolved(t, first, st, a)
	wantAnswer(t, legacyToy, st, w)

	s := wantEpoch(t, first, State{}, knownEpoch())
	next := fits(s, s.Epoch+1, 0, repeat(20, Beat{RR: 800})...)
	next.Observed = 300
	s = wantEpoch(t, legacyToy, s, next)
	if s.Analysable != 1 {
		t.Errorf("%d analysable epochs after the change of circuits, want 1", s.Analysable)
	}
	if _, err := answerAttempt(first, AnswerStatement{Pseudonyms: st.Pseudonyms, Start: st.Start, End: st.End, From: 1, To: 2, Sel: 1 | selRhythm}, w); !errors.Is(err, ErrStatement) {
		t.Errorf("rhythm asked of the first circuits: %v", err)
	}
}
