package fsm_test

import (
	"crypto/sha256"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// askWithOneNotCounted registers a query of all intervals. It returns the answers of enough
// gateways for a sum, and of one that lacks them.
func askWithOneNotCounted(l *fsmtest.Ledger) (id record.Hash, list []byte) {
	q := l.QueryRecord()
	q.Statistic, q.Params = "variance", stat.Spec{Statistic: stat.Variance, Signal: stat.RR, All: true}.Params()
	id = l.Ask(q)
	answers := map[string]*record.Answer{}
	for _, g := range l.Query(id).Asked {
		answers[g] = l.AnswerRecord(id, g)
	}
	answers[gw1] = notCounted(id)
	return id, l.RepliesOf(id, answers)
}

func TestAQueryThatAGatewayHasNotCountedUsesUpNothing(t *testing.T) {
	level.SkipIfQuick(t)
	l := fsmtest.Keyed(t, fsmtest.Options{Statistics: "variance, rmssd"})
	for range 40 { // more than the limit of repeats
		id, list := askWithOneNotCounted(l)
		l.Settle(id, list)
		q := l.Taken(id, list)
		must.Equal(t, q.Outcome, record.OutcomeNoAnswers)
		must.Equal(t, q.Released(), false)
		must.Equal(t, q.NotCounted(), []string{gw1})
	}
}

func TestReadersRefuseATallyWithoutAGatewayThatHasNotCounted(t *testing.T) {
	l := fsmtest.Keyed(t, fsmtest.Options{Statistics: "variance, rmssd"})
	id, list := askWithOneNotCounted(l)
	body := l.TallyBody(id, l.Query(id).Asked[1:]...)
	body.List = sha256.Sum256(list)
	l.Must(l.Verifiers[0], l.TallyOf(body))
	must.Equal(t, code(l.Query(id).LoadAnswers(list)), fsm.Malformed)
}
