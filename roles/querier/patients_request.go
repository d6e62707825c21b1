package querier

import (
	"slices"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/roles/querier/failure"
)

// checkDeliberate refuses an audited query of the statistic patients whose cohort or window the querier would
// have to guess or shorten, because its result cannot be corrected. rule is that of [Querier.setSubject].
func (q *Querier) checkDeliberate(rec *record.Query, ask Request, rule config.Rule) error {
	isAudited := rec.Purpose == purposeResearch // the ledger allows any other only as individual-level data
	if !fsm.CountsPatients(rec) || !isAudited || !ask.allowedBy(rule) {
		return nil
	}
	var granted []string
	for _, r := range q.rules() {
		if ask.coveredBy(r) {
			granted = unique(slices.Concat(granted, r.Cohorts))
		}
	}
	if ask.Cohort == "" && len(granted) > 1 {
		return failure.New(failure.SeveralCohorts{Granted: granted})
	}
	var k failure.WindowWouldShrink
	k.From, _ = q.roundBothWays(ask.From, rule.Grain)
	_, k.To = q.roundBothWays(ask.To, rule.Grain)
	k.IsOffGrain = !k.From.Equal(ask.From) || !k.To.Equal(ask.To)
	if ready := k.To.Add(EpochDelay); ready.After(q.Now()) {
		k.Ready = ready
	}
	if !k.IsOffGrain && k.Ready.IsZero() {
		return nil
	}
	return failure.New(k)
}

// roundBothWays returns the nearest times around t that lie on a rule's grain and on the stored one.
func (q *Querier) roundBothWays(t time.Time, grain config.Duration) (down, up time.Time) {
	var stored int64
	q.Ledger.View(func(s *fsm.State) { stored = int64(s.Grain(uint64(t.Unix()))) })
	step := grain.CommonStep(stored)
	if down = time.Unix(t.Unix()/step*step, 0).UTC(); down.Equal(t) {
		return down, down
	}
	return down, down.Add(time.Duration(step) * time.Second)
}
