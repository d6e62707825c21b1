package verifier

import (
	"testing"

	"statnet/chain/answers"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/level"
	"statnet/test/must"
)

// finishQuery answers and closes the open query, registers the next, and returns the answer of gw1.
func finishQuery(t *testing.T, a *soleApprover) answers.Item {
	item := a.answer(a.id, gw1, 1)
	a.receive(item, a.answer(a.id, gw2, 1))
	_, lines, err := a.box.buildList()
	must.OK(t, err)
	a.logTally(lines)
	a.l.Finish(a.id)
	a.register()
	return item
}

func answerIn(t *testing.T, item answers.Item) *record.Answer {
	e, err := record.Decode(item.Leaf)
	must.OK(t, err)
	return e.Payload.(*record.Answer)
}

// TestReplayOfAnOlderAnswer checks that a ciphertext is compared with those of every earlier query,
// not only of the latest.
func TestReplayOfAnOlderAnswer(t *testing.T) {
	withSoleApprover(t, func(t *testing.T, a *soleApprover) {
		earlier := []answers.Item{finishQuery(t, a), finishQuery(t, a)}
		for i, gateway := range []string{gw1, gw2} {
			err := a.box.receiveItem(t.Context(), a.answerWith(a.id, gateway, earlier[i].Blobs[0], nil))
			must.Equal(t, codeOf(err), fsm.Malformed)
		}
	})
}

// Verifiers must agree on an answer, whichever query each of them has checked last.
func TestOnlyAnswersBeforeAQueryAreReplays(t *testing.T) {
	withSoleApprover(t, func(t *testing.T, a *soleApprover) {
		first := a.box.q
		answer := answerIn(t, finishQuery(t, a))
		for _, q := range []*fsm.Query{a.box.q, first, a.box.q, first} {
			isReplay, err := a.isReplay(t.Context(), q, answer)
			must.OK(t, err)
			must.Equal(t, isReplay, q != first)
		}
		rekeyed := *a.box.q
		rekeyed.KeyGeneration++
		isReplay, err := a.isReplay(t.Context(), &rekeyed, answer)
		must.OK(t, err)
		must.Equal(t, isReplay, false)
		must.Equal(t, len(a.replays.lists)+len(a.replays.leaves), 0)
	})
}

func TestTheCheckOfAnAnswerCostsTheSameAtAnyCount(t *testing.T) {
	level.SkipIfQuick(t)
	withSoleApprover(t, func(t *testing.T, a *soleApprover) {
		older := a.box.q
		answer := answerIn(t, finishQuery(t, a))
		allocations := func() float64 {
			return testing.AllocsPerRun(100, func() { // two queries are open
				_, _ = a.isReplay(t.Context(), a.box.q, answer)
				_, _ = a.isReplay(t.Context(), older, answer)
			})
		}
		first := allocations()
		for range 4 {
			finishQuery(t, a)
		}
		must.Equal(t, allocations(), first)
	})
}
