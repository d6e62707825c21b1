package verifier

import (
	"testing"
	"time"

	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// release logs a query's TALLY and END.
func release(l *fsmtest.Ledger, id record.Hash) {
	l.Must(l.Verifiers[0], l.TallyRecord(id))
	l.Finish(id)
}

func TestOnlyRoutineCheckpointsAreHeldBackFromGateways(t *testing.T) {
	level.SkipIfQuick(t)
	const held = 3 * holdPerGateway
	for name, tt := range map[string]struct {
		log  func(*fsmtest.Ledger, record.Hash)
		want time.Duration
	}{
		"a CUT":     {func(*fsmtest.Ledger, record.Hash) {}, held},
		"a result":  {release, held},
		"a QUERY":   {func(l *fsmtest.Ledger, _ record.Hash) { l.Ask(l.QueryRecord()) }, 0},
		"a new key": {func(l *fsmtest.Ledger, _ record.Hash) { l.KeygenUntil(2, record.RoundCommit+1) }, 0},
		"an END with a refund": {func(l *fsmtest.Ledger, id record.Hash) {
			l.EndAs(record.EndBody{QueryID: id, Outcome: record.OutcomeNoVerdicts})
		}, 0},
		"a backlog": {func(l *fsmtest.Ledger, _ record.Hash) {
			for range maxHeldLeaves {
				l.Cut(1)
			}
		}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			withSoleApprover(t, func(t *testing.T, a *soleApprover) {
				size, began := a.l.State.Size(), time.Now()
				tt.log(a.l, a.id)
				a.l.Cut(1)
				must.Equal(t, orFatal(a.waitForGateway(t.Context(), size))(t), a.l.State.Size())
				must.Equal(t, time.Since(began), tt.want)
			})
		})
	}
}

func TestAQueryReleasesAHeldCheckpoint(t *testing.T) {
	withSoleApprover(t, func(t *testing.T, a *soleApprover) {
		size, began := a.l.State.Size(), time.Now()
		release(a.l, a.id)
		time.AfterFunc(time.Millisecond, func() { a.live.Change(func(l *fsmtest.Ledger) { l.Ask(l.QueryRecord()) }) })
		got := orFatal(a.waitForGateway(t.Context(), size))(t)
		must.Equal(t, got, a.l.State.Size())
		must.Equal(t, time.Since(began), time.Millisecond)
	})
}
