package verifier

import (
	"testing"

	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// TestBeatlessSamplesThatWaitTogether checks that pending beatless SAMPLEs count from the last
// recorded epoch, although no BATCH has accepted it yet.
func TestBeatlessSamplesThatWaitTogether(t *testing.T) {
	for epochs, want := range map[uint8]record.Code{1: record.CodeMalformed, 2: record.CodeValid} {
		b := batchBench(t)
		first, her := b.l.LastEpoch()-5, b.l.Own(gw1)[0]
		b.offerOf(t, gw1, her, first, 0, false)
		offer := func(after uint64, epochs uint8) record.Code {
			s := fsmtest.Beatless(b.l.SampleOf(gw1, first+after, her), 0, epochs)
			s.Patients[0].Proof = b.put(t, b.proof(record.EpochProofSize))
			c := b.show(t, gw1, s)
			b.round(t)
			return c.code
		}
		must.Equal(t, offer(1, 1), record.CodeValid)
		must.Equal(t, offer(2, epochs), want)
	}
}
