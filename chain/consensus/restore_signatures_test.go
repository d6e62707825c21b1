package consensus

import (
	"testing"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/internal/ledgertest"
	"statnet/chain/merkle"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// forgedCut returns the next CUT of l with a wrong signature.
func forgedCut(l *fsmtest.Ledger) []byte {
	l.NowMS += 20
	leaf := l.Seal("verifier/v2", l.CutRecord())
	leaf[len(leaf)-1] ^= 1
	return leaf
}

// smuggleCut appends a [forgedCut], and returns a snapshot that these verifiers, or a quorum, have cosigned.
func smuggleCut(l *fsmtest.Ledger, by ...string) manifest {
	ledgertest.Smuggle(l, forgedCut(l))
	size := uint64(len(l.Leaves))
	return manifest{Applied: 50, Size: size, Root: l.Tree.Root(), Note: l.Note(size, by...)}
}

// The forged CUT shows which replay verifies signatures. No honest verifier would cosign it.
func TestOnlyATrustedCheckpointReplacesTheVerifiersSignatures(t *testing.T) {
	t.Parallel()
	l, id := ledgertest.Asking(t, 1)
	n, _ := lacking(t, l, id)
	m := smuggleCut(l)
	_, _, err := n.stageLeaves(t.Context(), n.file("untrusted.db"), n.Size(), m.checkpoint(), false)
	must.Is(t, err, chain.ErrProtocol)
	must.OK(t, n.restoreSnapshot(t.Context(), m))
}

func TestARestoredStateVerifiesSignaturesAgain(t *testing.T) {
	t.Parallel()
	l, id := ledgertest.Asking(t, 1)
	n, m := lacking(t, l, id)
	must.OK(t, n.restoreSnapshot(t.Context(), m))
	must.Equal(t, n.replica.State.Digest(), l.State.Digest())
	_, err := n.replica.ApplyCommand(nil, command(t, forgedCut(l)).Data)
	must.Equal(t, refusal(err), fsm.BadSignature)
}

func TestAStagedForgeryIsNotInstalled(t *testing.T) {
	t.Parallel()
	l, id := ledgertest.Asking(t, 1)
	before := l.State.Size()
	n, m := lacking(t, l, id)
	last := append([]byte{}, l.Leaves[m.Size-1]...)
	last[len(last)-1] ^= 1
	must.OK(t, copiedLeaves(t, n.file(restoreFile), before, append(l.Leaves[before:m.Size-1:m.Size-1], last)).Close())
	must.Is(t, n.restoreSnapshot(t.Context(), m), errRootMismatch)
	must.Equal(t, unchanged(n, before), true)
	must.OK(t, n.restoreSnapshot(t.Context(), m))
}

// The peers deny the root, so only the note speaks for the snapshot.
func TestANoteCountsOnlyUnderTheRostersThatTheNodeKnows(t *testing.T) {
	t.Parallel()
	founders, present := []string{"verifier/v2", "verifier/v3", "verifier/v4"}, []string{"verifier/v2", "verifier/v3", "verifier/v5"}
	for _, tt := range []struct {
		name            string
		by              []string
		hasRead, isGood bool // it has read the rosters before it joined
	}{
		{"the node knows that a key is replaced", founders, true, false},
		{"only the snapshot's leaves introduce a key", present, false, false},
		{"the node knows the new key", present, true, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			l, id := ledgertest.Asking(t, 1)
			before := l.State.Size()
			n, _ := lacking(t, l, id)
			ledgertest.ChangeVerifiers(l, 3, append(l.VerifierList()[:3], ledgertest.Newcomer(5)))
			l.Verifiers = append(l.Verifiers[:3:3], "verifier/v5")
			if tt.hasRead {
				n.cfg.Rosters = l.State.Rosters()
			}
			denies := liar{root: func([]byte) []byte { return make([]byte, merkle.HashSize) }}
			n.cfg.Peers = served{l: l, lies: map[string]liar{"v2": denies, "v3": denies, "v4": denies, "v5": denies}}
			err := n.restoreSnapshot(t.Context(), smuggleCut(l, tt.by...))
			must.Equal(t, err == nil, tt.isGood)
			must.Equal(t, unchanged(n, before), !tt.isGood)
		})
	}
}

func TestACheckpointReplacesNoApprovalOfARoster(t *testing.T) {
	t.Parallel()
	l, id := ledgertest.Asking(t, 1)
	n, m := lacking(t, l, id)
	body := record.RosterBody{Kind: record.RosterVerifiers, Verifiers: append(l.VerifierList()[:3], ledgertest.Newcomer(5)), F: new(uint64(1)), Q: new(uint64(3))}
	ledgertest.Smuggle(l, l.Seal("verifier/v1", l.Roster(body, "verifier/v1")))
	m.Size, m.Root, m.Note = m.Size+1, l.Tree.Root(), l.Note(m.Size+1)
	must.Is(t, n.restoreSnapshot(t.Context(), m), chain.ErrDiverged)
}
