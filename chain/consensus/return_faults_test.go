package consensus

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/must"
	"statnet/test/testkit"
)

// With the reading of a former disk, a leader could otherwise take one verifier two CUTs ahead, and fork the ledger once
// that one has lost its disk too.
func TestAfterAReturnAReadingFollowsOnlyACosignedCut(t *testing.T) {
	h := withHistory(t, threeOfFour, nil)
	h.stopAll()
	n := h.open("v3")
	n.confirmed.Store(true)
	n.replica.Newest.Size = n.cutView().last
	ended, end := context.WithCancel(t.Context())
	end()
	_, err := n.Claim(ended, n.cutView().last)
	must.OK(t, err)

	must.OK(t, n.changeIncarnations(func(i *incarnations) { i.Newest["v4"] = announcement{Number: 1} }))
	_, err = n.Claim(ended, n.cutView().last)
	must.Is(t, err, context.Canceled)
	n.replica.Newest.Size++
	_, err = n.Claim(ended, n.cutView().last)
	must.OK(t, err)
}

// v4 is removed while v3 is down, so that the new roster needs the signature of the returning v3.
func TestAReturnCompletesAHandover(t *testing.T) {
	var read atomic.Pointer[[]fsm.Roster]
	h := withHistory(t, threeOfFour, func(c *Config) {
		if rosters := read.Load(); rosters != nil {
			c.Rosters = *rosters
		}
	})
	h.stop("v3")
	first := h.keys.State.Rosters()[0]
	change := record.RosterBody{Seq: 1, Kind: record.RosterVerifiers, Reason: "x", F: &first.F, Q: &first.Q, Verifiers: slices.Clone(first.Verifiers[:3])}
	index := h.submit("v1", h.roster("operator/op-1", change, 4))
	h.all("an open handover", func(n *Node) bool { return n.Status().HandoverLacks == "v3" })
	rosters := h.node("v1").rosters()
	read.Store(&rosters)
	h.loseDisk("v3")
	h.returns("v3")
	h.cosigned(index+1, "v1")
}

func TestAReturnAdoptsNoFalseTerm(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for elections")
	}
	t.Parallel()
	var lies atomic.Bool
	h := newHarness(t, threeOfFour, looseState)
	h.lies["v1"] = liar{meet: func(honest func() ([]byte, error)) ([]byte, error) {
		data, err := honest()
		var s standing
		if err != nil || !lies.Load() || record.DecodeStrict(data, &s) != nil {
			return data, err
		}
		s.Term += 1_000_000
		return record.EncodeStrict(s)
	}}
	h.start()
	h.isWhole(0)
	lies.Store(true)
	h.loseDisk("v4")
	h.start("v4")
	h.waitsFor("v4", "their Raft terms differ")
	lies.Store(false)
	h.returned("v4")
}

func TestOneOfThreeNeedsOneConfirmation(t *testing.T) {
	t.Parallel()
	h := newHarness(t, threeOfThree, looseState)
	h.start("v1", "v2")
	h.eventually("its confirmation", func() bool { return h.node("v2").MaySign() == nil })
}

// Somebody tries the file on a spare machine.
func TestARestoreStopsNoRunningVerifier(t *testing.T) {
	h := withHistory(t, threeOfThree, nil)
	dir, address := t.TempDir(), string(h.node("v3").address())
	must.OK(t, os.WriteFile(filepath.Join(dir, chain.ReturningFile), testkit.Read(t, filepath.Join(h.path("v3"), chain.InstanceFile)), 0o600))
	h.mu.Lock()
	listener := h.addrs[address]
	h.mu.Unlock()
	spare, err := h.tryOpen("v3", func(c *Config) { c.Dir = dir })
	must.OK(t, err)
	h.mu.Lock()
	h.addrs[address] = listener
	h.mu.Unlock()
	testkit.Run(t, spare.Run)
	h.eventually("the spare's refusal", func() bool { return strings.Contains(spare.Status().Returning, "v3 itself still runs") })
	h.isWhole(3)
}

// Every CUT then needs the reading of the returning verifier, and that needs the note which its former disk has received.
func TestAReturnEndsWhileAnotherVerifierWithholdsItsClock(t *testing.T) {
	var holds atomic.Bool
	h := withHistory(t, threeOfFour, func(c *Config) {
		c.MayClaim = func() error {
			if c.ID == "v1" && holds.Load() {
				return errDown
			}
			return nil
		}
	})
	holds.Store(true)
	h.isWhole(3)
	h.all("a quiet ledger", func(n *Node) bool { return n.Status().Cosigned == n.Size() })
	h.loseDisk("v4")
	h.returns("v4")
}
