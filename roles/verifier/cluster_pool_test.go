package verifier

import (
	"testing"
	"time"

	"statnet/chain/blob"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/crypto/he"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/testkit"
)

// upload gives all blobs of the verifier to a quorum.
func (c *cluster) upload() {
	for _, m := range c.members[:c.Cluster.Q()] {
		orFatal(0, c.blobs.Each(func(d blob.Digest) error { return m.on.Load().storeBlob(d, orFatal(c.blobs.Get(d, blob.MaxBlob))(c.t)) }))(c.t)
	}
}

// TestClusterJudgesAKey checks that verifiers accept valid key shares at once and abort the key
// generation for an invalid one, even if the first verifier is unresponsive.
func TestClusterJudgesAKey(t *testing.T) {
	level.SkipIfQuick(t)
	for _, tt := range []struct {
		name   string
		bad    bool // the proof of one share
		silent bool
		within time.Duration
	}{
		{"all honest", false, false, 3 * time.Second},
		{"a wrong share", true, false, 3 * time.Second},
		{"a silent verifier", false, true, 2*keysTurn + 3*time.Second},
	} {
		runCluster(t, tt.name, fsmtest.Options{Proofs: true}, func(t *testing.T, c *cluster) {
			if tt.silent {
				c.members[3].halt()
			}
			c.live.Change(func(l *fsmtest.Ledger) {
				c.keygen(t, func(set he.Set, key, proof []byte) ([]byte, []byte) {
					if tt.bad && set.Dealer() == 2 {
						proof[0] = 'x'
					}
					return key, proof
				})
			})
			c.upload()
			began, accepted := time.Now(), 0
			ctx := testkit.Within(t, time.Minute)
			err := c.live.Until(ctx, func(s *fsm.State) bool {
				_, waiting := s.PendingKeys()
				return len(waiting) == 0
			})
			c.live.View(func(s *fsm.State) {
				k, _ := s.Key(2)
				for _, p := range k.KeyProofs {
					if p.Decision == fsm.Accepted {
						accepted++
					}
				}
				if tt.bad != (k.Status == fsm.KeyAborted) || !tt.bad && accepted != len(k.Keys) {
					t.Errorf("%d of %d shares are accepted, status %d, %s", accepted, len(k.Keys), k.Status, k.Reason)
				}
			})
			if took := time.Since(began); err != nil || took > tt.within {
				t.Errorf("judged after %v, %v; want it within %v", took, err, tt.within)
			}
		})
	}
}

// TestClusterRefusesASample checks that a SAMPLE with an invalid proof is refused, even if no
// other gateway has sent one.
func TestClusterRefusesASample(t *testing.T) {
	for _, others := range []int{0, 2} {
		inCluster(t, fsmtest.Options{Proofs: true}, func(t *testing.T, c *cluster) {
			time.Sleep(2 * record.WindowGrain * time.Second)
			var leaves [][]byte
			var epoch uint64
			c.live.Change(func(l *fsmtest.Ledger) {
				l.NowMS = uint64(c.now().UnixMilli())
				l.Cut(0)
				epoch = l.LastEpoch()
				for i, gateway := range l.Gateways[:1+others] {
					leaves = append(leaves, c.signed(t, gateway, epoch, l.Index.Last(gateway), i == 0))
				}
			})
			c.upload()
			for _, leaf := range leaves {
				for _, m := range c.members {
					if _, err := m.on.Load().submitSample(leaf); err != nil {
						t.Errorf("%s: %v", m.id, err)
					}
				}
			}
			ctx := testkit.Within(t, 5*time.Minute)
			if err := c.live.Until(ctx, func(s *fsm.State) bool { _, refused := s.RefusedSample(gw1, epoch); return refused }); err != nil {
				t.Errorf("with %d others: gw-1's SAMPLE is not refused: %v", others, err)
			}
			time.Sleep(2 * time.Second)
			for _, m := range c.members {
				index := m.on.Load().Index
				if index.Last(gw1) == epoch || (index.Last(gw2) == epoch) != (others > 0) {
					t.Errorf("%s has accepted gw-1's epoch %d, gw-2's %d, want gw-2's of epoch %d if it sent one", m.id, index.Last(gw1), index.Last(gw2), epoch)
				}
			}
		})
	}
}
