package verifier

import (
	"testing"
	"time"

	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// TestClusterPlansFromDeclarations follows a query without proofs whose window has an hour in which
// only one patient recorded. The first attempt ends without a decryption, and the second one
// suppresses that hour. The verifier that plans it was down during the earlier result, and gets that
// result's list of answers without waiting for a query.
func TestClusterPlansFromDeclarations(t *testing.T) {
	level.SkipIfQuick(t)
	inCluster(t, fsmtest.Options{}, func(t *testing.T, c *cluster) {
		lastHour, alone := c.l.QueryRecord().Window(), c.l.Own(gw3)[0]
		c.l.Worn = func(p record.Pseudonym, epoch uint64) bool {
			return epoch >= lastHour.From/record.WindowGrain || p == alone
		}
		late := c.members[3]
		late.halt()
		earlier, sent := c.answered(nil)
		for _, item := range sent {
			c.giveTo(item, 0, 1, 2)
		}
		c.serve(earlier, 1, 2, 3)
		list := c.ends(earlier, anyTime, record.OutcomeComplete).ListDigest()
		late.start()
		time.Sleep(indexRetry)
		if _, stored := late.on.Load().Ledger.Blobs().Has(list); !stored {
			t.Error("the verifier that was down has not fetched the list")
		}

		twoHours := func(q *record.Query) { q.From, q.To = lastHour.From-3600, lastHour.To }
		first, sent := c.answered(twoHours)
		c.give(sent...)
		again := *c.ends(first, atOnce, record.OutcomeTooClose).Record
		again.Nonce[0], again.After = 1, first
		planned, err := c.plan(late, &again)
		must.OK(t, err)
		if want := (record.Gap{Patient: alone, From: again.From, To: lastHour.From}); len(planned.Without) != 1 || planned.Without[0] != want {
			t.Fatalf("the second attempt suppresses %v, want %v", planned.Without, want)
		}
		second, sent := c.answered(func(q *record.Query) { twoHours(q); q.After, q.Without = first, planned.Without })
		c.give(sent...)
		c.serve(second, 1, 2, 3)
		c.ends(second, within(time.Second), record.OutcomeComplete)
	})
}
