package disclosure

import (
	"fmt"
	"slices"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
)

// outcomes counts how one querier's queries ended. Its sums come from the ledger's records, not
// from the planner, and include time without heartbeats.
type outcomes struct {
	queries, refused, trimmed int
	recorded, suppressed      int   // epochs that the gateways which answered have
	released, untrimmed       []Sum // of audited results, and as they would be without suppression
}

func (x *outcomes) String() string {
	return fmt.Sprintf("%d queries, %d refused, %d trimmed, %.2f %% of the recorded time suppressed",
		x.queries, x.refused, x.trimmed, 100*float64(x.suppressed)/float64(max(x.recorded, 1)))
}

// count runs a query and adds it to the outcomes, unless fewer patients than the policy's minimum have
// recorded. It returns the query if its result was released.
func (c *cluster) count(x *outcomes, by string, want *record.Query, gateways ...string) *fsm.Query {
	c.T.Helper()
	if key, _ := c.State.CurrentKey(); key.Reserved >= fsm.MaxDecryptions {
		c.Keygen()
	}
	mine, fresh := *want, c.QueryRecord()
	mine.Nonce, mine.KeyLeaf, mine.NotAfter = fresh.Nonce, fresh.KeyLeaf, fresh.NotAfter
	recorded := c.recordedBy(&mine, gateways)
	if len(recorded) < k {
		return nil
	}
	q, err := c.ask(by, &mine, gateways...)
	if x.queries++; err != nil || !q.Outcome.Opened() {
		x.refused++
		return nil
	}
	sums, missing := sumsOf(q.Record, q.IncludedPatients()), 0
	for _, w := range largeEnough(&mine, recorded) {
		missing += recorded.within(w).Epochs()
	}
	x.recorded += missing
	for _, s := range sums {
		for p, spans := range s {
			missing -= Sum{p: minus(recorded[p], minus(recorded[p], spans))}.Epochs()
		}
	}
	x.suppressed, x.trimmed = x.suppressed+missing, x.trimmed+min(missing, 1)
	if q.Audited() {
		x.released = append(x.released, sums...)
		for _, w := range windowsOf(&mine) {
			x.untrimmed = append(x.untrimmed, recorded.within(w))
		}
	}
	return q
}

// largeEnough returns the windows of a query that have the policy's minimum of patients.
func largeEnough(q *record.Query, recorded Sum) []Span {
	return slices.DeleteFunc(windowsOf(q), func(w Span) bool { return len(recorded.within(w)) < k })
}

// recordedBy returns the epochs that some gateways have of a query's cohort.
func (c *cluster) recordedBy(q *record.Query, gateways []string) Sum {
	out := Sum{}
	for _, stay := range c.State.Memberships(q.Cohort, q.Window()) {
		if !slices.ContainsFunc(gateways, func(g string) bool { return slices.Contains(c.Own(g), stay.Patient) }) {
			continue
		}
		for e := stay.From / record.WindowGrain; e < stay.To/record.WindowGrain; e++ {
			if c.Worn(stay.Patient, e) {
				out.Add(stay.Patient, Span{e, e + 1})
			}
		}
	}
	return out
}

// sumsOf returns the time that each sum of a result takes of its patients.
func sumsOf(q *record.Query, in []record.Pseudonym) (out []Sum) {
	all := Sum{}
	for _, p := range in {
		all.set(p, spansOf(q, p))
	}
	for _, w := range windowsOf(q) {
		out = append(out, all.within(w))
	}
	return out
}

func (x *outcomes) wantWhole(t *testing.T) {
	t.Helper()
	if x.queries == 0 || x.refused+x.trimmed+len(x.released) > 0 {
		t.Errorf("treating doctor: %v, %d sums audited; want all results whole and none audited", x, len(x.released))
	}
}

func (x *outcomes) wantMostlyAnswered(t *testing.T) {
	t.Helper()
	if 50*x.refused > x.queries || 20*x.suppressed > x.recorded {
		t.Errorf("cohort-only querier: %v; want at most 2 %% refused and 5 %% suppressed", x)
	}
}
