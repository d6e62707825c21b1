package verifier

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"statnet/test/must"
	"statnet/test/testkit"
)

// TestAcceptedSamplesAreNotProposedAgain covers the time between a BATCH and the removal of its
// SAMPLEs from the pool. With a quorum of one, no other verifier would refuse them.
func TestAcceptedSamplesAreNotProposedAgain(t *testing.T) {
	b := batchBench(t)
	last := b.l.LastEpoch()
	first, second := b.signed(t, gw1, last-1, 0, false), b.signed(t, gw1, last, last-1, false)
	for _, leaf := range [][]byte{first, second} {
		_, err := b.submitSample(leaf)
		must.OK(t, err)
	}
	b.round(t)
	leaf, data := b.accept(t, batchList{leaves: [][]byte{first}})
	if l, _ := b.currentList(b.wholeList); !l.empty() {
		t.Errorf("before the BATCH is indexed: %d SAMPLEs proposed, want none", len(l.leaves))
	}
	must.OK(t, b.Index.Add(leaf, 0, data))
	if l, previous := b.currentList(b.wholeList); previous != leaf || !slices.EqualFunc(l.leaves, [][]byte{second}, slices.Equal) {
		t.Errorf("after it is indexed: %d SAMPLEs proposed behind leaf %d, want only the second, behind leaf %d", len(l.leaves), previous, leaf)
	}
}

// TestLastSampleIsJudgedAtOnce checks that the last SAMPLE of a BATCH starts a round at once and
// that the earlier ones do not. A failed proposal is repeated soon, and then once per round.
func TestLastSampleIsJudgedAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := batchBench(t)
		peers := &unconvinced{Peers: b.Peers}
		b.Peers = peers
		defer testkit.Go(t, b.runBatches)()
		for _, tt := range []struct {
			gateway string
			judged  int
		}{{gw1, 0}, {"gateway/gw-2", 2}} {
			_, err := b.submitSample(b.signed(t, tt.gateway, b.l.LastEpoch(), 0, false))
			must.OK(t, err)
			synctest.Wait()
			if got := len(b.wholeList().leaves); got != tt.judged {
				t.Errorf("after the SAMPLE of %s: %d judged, want %d", tt.gateway, got, tt.judged)
			}
		}
		for _, tt := range []struct {
			wait      time.Duration
			proposals int64
		}{{900 * time.Millisecond, 5}, {time.Second, 2}, {10 * time.Second, 10}} {
			time.Sleep(tt.wait)
			if got := peers.asked.Swap(0); got != tt.proposals {
				t.Errorf("%d proposals in the next %v, want %d", got, tt.wait, tt.proposals)
			}
		}
	})
}

// unconvinced is a set of peers that approve nothing.
type unconvinced struct {
	Peers
	asked atomic.Int64 // how often v2 was asked
}

// Approve implements Peers.
func (u *unconvinced) Approve(_ context.Context, id string, _ uint16, _ []byte) ([]byte, error) {
	if id == "v2" {
		u.asked.Add(1)
	}
	return nil, errors.New("not judged yet")
}
