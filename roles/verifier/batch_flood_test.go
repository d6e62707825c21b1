package verifier

import (
	"testing"

	"statnet/test/fsmtest"
	"statnet/test/must"
)

// TestOneGatewayCannotFloodTheLedger has a gateway that has not committed yet offer one SAMPLE a second, each about an
// epoch of 1970 and without a proof. Every BATCH makes the cohort queries that are being planned stale.
func TestOneGatewayCannotFloodTheLedger(t *testing.T) {
	for name, o := range map[string]fsmtest.Options{"control: version 6": beforeStays, "current version": {}} {
		withFourPools(t, name, o, func(t *testing.T, all fourPools) {
			l := all[0].l
			offerTo(all.sign(t, gw2, l.LastEpoch(), 0, l.Own(gw2)...), all[:]...)
			all.takeTurns(t)
			must.Equal(t, l.Index.Last(gw2), l.LastEpoch())
			batches := 0
			for epoch := range uint64(60) {
				offerTo(l.Seal(gw1, l.SampleOf(gw1, epoch+1, l.Own(gw1)...)), all[:]...)
				batches += all.run(t, batchPace, all[:]...)
			}
			if batches > 6 {
				t.Errorf("%d BATCHes in a minute, none of which accepts anything", batches)
			}
		})
	}
}
