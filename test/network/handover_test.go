package network

import (
	"encoding/hex"
	"slices"
	"strings"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/lab/cheat/double"
	"statnet/roles/verifier"
	"statnet/test/must"
	"statnet/test/testkit"
)

// three is a network with three verifiers, all of which must sign, and the ledger of v1.
type three struct {
	*Net
	ledger verifier.Ledger
}

func startThree(t *testing.T) *three {
	t.Helper()
	n := &three{}
	n.Net = long(t, Options{Verifiers: 3, Doubles: map[string]any{"v1": double.Verifier{Opened: func(v *verifier.Verifier) { n.ledger = v.Ledger }}}})
	return n
}

// replace submits a ROSTER that replaces a verifier. It returns the size of the handover checkpoint
// once v1 has the CUT. That checkpoint needs the successor, which does not run yet.
func (n *three) replace(t *testing.T, leaving, successor string) (from uint64) {
	t.Helper()
	unhex := func(text string) []byte {
		b, err := hex.DecodeString(text)
		must.OK(t, err)
		return b
	}
	c := n.AddVerifier(successor)
	entry := record.GenesisVerifier{ID: successor, Address: c.Address, Raft: c.Raft,
		RecordKey: [32]byte(unhex(c.RecordKey)), CosignKey: [32]byte(unhex(c.CosignKey)), Instance: [16]byte(unhex(c.Instance))}
	var before []fsm.Roster
	n.ledger.View(func(s *fsm.State) { before = s.Rosters() })
	old := before[len(before)-1]
	staying := slices.DeleteFunc(slices.Clone(old.Verifiers), func(v record.GenesisVerifier) bool { return v.ID == leaving })
	roster := &record.Roster{Body: record.RosterBody{Seq: old.Seq + 1, Kind: record.RosterVerifiers, Verifiers: append(staying, entry), F: &old.F, Q: &old.Q}}
	op := n.Opened("op-1")
	for _, v := range old.Verifiers {
		approval, err := record.Approve(op.Origin, n.Opened(v.ID).Key, record.TypeRoster, roster.Body)
		must.OK(t, err)
		roster.Approvals = append(roster.Approvals, approval)
	}
	leaf, err := record.Seal(op.Origin, op.Key, roster)
	must.OK(t, err)
	ctx := testkit.Within(t, startTimeout)
	_, err = op.Verifiers.Submit(ctx, leaf)
	must.OK(t, err)
	must.OK(t, n.ledger.Until(ctx, func(s *fsm.State) bool {
		lists := s.Rosters()
		from = lists[len(lists)-1].From
		return len(lists) > len(before) && from != fsm.Pending
	}))
	return from
}

func (n *three) awaitCheckpoint(t *testing.T, size uint64) {
	t.Helper()
	_, err := n.ledger.Wait(testkit.Within(t, startTimeout), size-1)
	must.OK(t, err)
}

// admits reports whether the running node id lets the node at path connect.
func (n *Net) admits(id, path string) bool {
	m := n.member(id)
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.running.node.Known(path)
}

// TestALeavingVerifierIsAdmittedUntilItHasHandedOver replaces one of three verifiers. All three
// restart in the middle of the handover, and so lose the cosignatures that they had collected.
func TestALeavingVerifierIsAdmittedUntilItHasHandedOver(t *testing.T) {
	n := startThree(t)
	from := n.replace(t, "v2", "v4")
	must.Equal(t, n.admits("v1", "verifier/v2"), true)
	must.Equal(t, n.admits("v1", "verifier/v9"), false)
	must.Equal(t, n.admits("v1", "gateway/v2"), false)

	v2 := n.Opened("v2")
	leaf, err := record.Seal(v2.Origin, v2.Key, &record.Audit{Day: 1})
	must.OK(t, err)
	_, err = n.ledger.Submit(testkit.Within(t, startTimeout), leaf)
	refusal, ok := fsm.AsRefusal(err)
	must.Equal(t, ok, true)
	must.Equal(t, refusal.Code, fsm.UnknownSigner)

	n.Kill("v1", "v2", "v3")
	n.Run("v1", "v2", "v3", "v4")
	n.awaitCheckpoint(t, from)
	must.Equal(t, n.admits("v1", "verifier/v2"), false)
	n.Kill("v2")
	answered(t, n.Net, 3)
}

func TestANewVerifierStartsBeforeItsRosterIsCosigned(t *testing.T) {
	n := startThree(t)
	from := n.replace(t, "v2", "v4")
	v4, err := n.open(testkit.Within(t, startTimeout), n.member("v4"), 0)
	must.OK(t, err)
	defer v4.Close()
	must.Equal(t, v4.Entry().Raft, v4.Config.RaftListen)
	must.Equal(t, n.ledger.Status().Cosigned < from, true)
}

// TestASecondReplacementCompletes checks that v5, which may sign only once it knows that the first
// handover has ended, learns of that while the ledger has no new checkpoint.
func TestASecondReplacementCompletes(t *testing.T) {
	n := startThree(t)
	from := n.replace(t, "v2", "v4")
	n.Run("v4")
	n.awaitCheckpoint(t, from)
	n.Kill("v2")
	testkit.Eventually(t, "all nodes are healthy", func() bool {
		_, err := statnet(t.Context(), n.On("op-1", "status")...)
		return err == nil
	})
	from = n.replace(t, "v3", "v5")
	n.Run("v5")
	n.awaitCheckpoint(t, from)
}

// TestStatusNamesTheVerifierThatAHandoverLacks stops the leaving verifier too early. The roster no
// longer lists it, so it has no row of its own.
func TestStatusNamesTheVerifierThatAHandoverLacks(t *testing.T) {
	n := startThree(t)
	from := n.replace(t, "v2", "v4")
	n.Kill("v2")
	n.Kill("v1", "v3") // they may hold the cosignature of v2
	n.Run("v1", "v3")
	started := n.Launch(t.Context(), "v4")
	testkit.Eventually(t, "status fails and names v2", func() bool {
		out, err := statnet(t.Context(), n.On("op-1", "status")...)
		return err != nil && strings.Contains(out, "waits for v2 to run")
	})
	n.Run("v2")
	runs(t, "v4", started)
	n.awaitCheckpoint(t, from)
}
