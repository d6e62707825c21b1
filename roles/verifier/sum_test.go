package verifier

import (
	"testing"

	"statnet/chain/answers"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/must"
)

// checkSum compares the inbox's sum of some answers with their plain addition.
func (a *soleApprover) checkSum(items ...answers.Item) {
	a.t.Helper()
	var ids []record.Hash
	for _, item := range items {
		ids = append(ids, item.ID())
	}
	got0, got1 := orFatal(a.box.sumOf(ids))(a.t).Hashes()
	want0, want1 := a.add(a.t, items...)
	must.Equal(a.t, [2]record.Hash{got0, got1}, [2]record.Hash{want0, want1})
}

func TestASumHasExactlyTheListedAnswers(t *testing.T) {
	withSoleApprover(t, func(t *testing.T, a *soleApprover) {
		one, two, three := a.answer(a.id, gw1, 1), a.answer(a.id, gw2, 2), a.answer(a.id, gw3, 3)
		a.receive(one, two)
		must.OK(t, a.box.addToRunningSum(two.ID(), two.Blobs)) // as when a peer relays it at the same time
		a.checkSum(one, two)
		a.checkSum(two)
		a.checkSum()

		a.dropInbox(a.id) // as in a restart
		a.box = orFatal(a.inboxFor(a.query(a.id)))(t)
		a.checkSum(one, two)
		a.receive(three)
		a.checkSum(one, two, three)
		a.checkSum(one, three)
		a.checkSum(one)
	})
}

func TestTheSumOfAllAnswersReadsNoneFromDisk(t *testing.T) {
	withSoleApprover(t, func(t *testing.T, a *soleApprover) {
		one, two := a.answer(a.id, gw1, 1), a.answer(a.id, gw2, 2)
		a.receive(one, two)
		must.OK(t, a.Answers.Delete(a.id))
		a.checkSum(one, two)
	})
}

func TestAKnownAnswerVouchesForNoOtherRecord(t *testing.T) {
	withSoleApprover(t, func(t *testing.T, a *soleApprover) {
		load := func(lines []record.Reply) fsm.Code {
			r, refused := fsm.AsRefusal(a.query(a.id).LoadKnownAnswers(orFatal(record.EncodeReplies(lines))(t), a.box.knownAnswers()))
			must.Equal(t, refused, true)
			return r.Code
		}
		lines := a.receiveAnswers(gw1, gw2)
		own := lines[0].Answers
		lines[0].Answers, lines[1].Answers = lines[1].Answers, own
		must.Equal(t, load(lines), fsm.Malformed)

		own[0][len(own[0])-1] ^= 1 // in the signature
		lines[0].Answers, lines[1].Answers = own, lines[0].Answers
		must.Equal(t, load(lines), fsm.BadSignature)
	})
}
