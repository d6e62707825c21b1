package verifier

import (
	"testing"
	"time"

	"statnet/chain/record"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
)

// TestClusterEndsWithAReason checks that a query without a result ends as soon as all gateways
// have answered, and not only at the deadline for a TALLY.
func TestClusterEndsWithAReason(t *testing.T) {
	level.SkipIfQuick(t)
	for _, tt := range []struct {
		name    string
		edit    func(*record.Query)
		decline int // gateways, from the last
		silent  bool
		want    record.Outcome
		after   time.Duration
	}{
		{"too few patients", nil, 2, false, record.OutcomeCohortTooSmall, 0},
		{"all decline", nil, 3, false, record.OutcomeNoAnswers, 0},
		{"nobody answers", nil, 0, true, record.OutcomeNoAnswers, 66 * time.Second},
		{"a small cell of a profile", func(q *record.Query) {
			fsmtest.Asking(q, stat.Profile, 0b111).From = q.To - 3*3600
		}, 0, false, record.OutcomeTooClose, 0},
	} {
		runCluster(t, tt.name, fsmtest.Options{Statistics: "mean, series"}, func(t *testing.T, c *cluster) {
			id := c.ask(tt.edit)
			lastHour := c.query(id).Record.To/record.WindowGrain - 12
			c.l.Worn = func(p record.Pseudonym, epoch uint64) bool { return epoch >= lastHour || p == c.l.Own(gw3)[0] }
			for i, g := range c.query(id).Asked {
				item := c.answer(id, g, 1)
				if i >= 3-tt.decline {
					item = c.declined(id, g, record.DeclinedNoData)
				}
				if !tt.silent {
					c.give(item)
				}
			}
			c.ends(id, delay{tt.after, tt.after + time.Second}, tt.want)
			c.taken(id) // the list that shows why
		})
	}
}

// TestClusterIsolatesNobody checks that a sum is not decrypted if its difference from an earlier
// result would disclose a few patients.
func TestClusterIsolatesNobody(t *testing.T) {
	inCluster(t, fsmtest.Options{}, func(t *testing.T, c *cluster) {
		c.ended()
		first := c.l.State.OpenQueries()
		id, sent := c.answered(nil)
		c.give(sent[0], sent[1], c.declined(id, gw3, record.DeclinedNoData))
		if q := c.ends(id, atOnce, record.OutcomeTooClose); q.Near == (record.Hash{}) || q.Near == id || len(first) != 0 {
			t.Errorf("near %x, want the first query", q.Near[:4])
		}
	})
}
