package samples_test

import (
	"slices"
	"testing"

	"statnet/chain/record"
	"statnet/test/fsmtest"
)

// TestASampleAcceptedTwiceCountsOnce covers ledgers in which a single verifier has proposed an
// accepted SAMPLE again.
func TestASampleAcceptedTwiceCountsOnce(t *testing.T) {
	const gateway = "gateway/gw-1"
	l := fsmtest.New(t, fsmtest.Options{Proofs: true})
	last := l.LastEpoch()
	for _, epoch := range []uint64{last - 2, last - 1, last - 1, last} {
		l.Batch([]string{gateway}, l.SampleRecord(gateway, epoch))
	}
	window := record.Span{From: last - 2, To: last + 1}
	runs, _, err := l.Index.Recorded(l.State.ChainAt(l.Own(gateway)[0], last), window, l.State.Size())
	if want := []record.Span{window}; err != nil || !slices.Equal(runs, want) {
		t.Errorf("runs = %v, error %v; want %v", runs, err, want)
	}
}
