package verifier

import (
	"testing"

	"statnet/chain/fsm"
	"statnet/test/fsmtest"
)

// TestBeatlessSamplesThatWaitTogether checks that pending beatless SAMPLEs count from the last
// recorded epoch, although no BATCH has accepted it yet.
func TestBeatlessSamplesThatWaitTogether(t *testing.T) {
	b := batchBench(t)
	first, her := b.l.LastEpoch()-5, b.l.Own(gw1)[0]
	b.offerOf(t, gw1, her, first, 0, false)
	for _, tt := range []struct {
		after  uint64
		epochs uint8
		want   fsm.Code
	}{{1, 1, ""}, {2, 1, fsm.Malformed}, {2, 2, ""}} {
		s := fsmtest.Beatless(b.l.SampleOf(gw1, first+tt.after, her), 0, tt.epochs)
		s.Previous = s.Epoch - 1
		if _, err := b.submitSample(b.l.Seal(gw1, s)); codeOf(err) != tt.want {
			t.Errorf("epoch +%d, beatless for %d: %v, want code %q", tt.after, tt.epochs, err, tt.want)
		}
	}
}
