package node

import (
	"bytes"
	"context"
	"slices"
	"strings"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/internal/cli"
)

// A change of verifiers takes effect at a CUT, whose checkpoint needs a quorum of the old roster
// and one of the new. If fewer than a quorum stay, as with three verifiers, both the leaving and
// the joining verifier must sign it, although no cosigned ledger lists them together.
//
//	                 ROSTER ──── CUT ──── handover checkpoint
//	leaving   member ────────────┤ connects, without records ┤ refused
//	joining          ├ starts on the ROSTER's approvals ──────▶

// maxUncosigned bounds the leaves beyond the newest checkpoint in which a new verifier looks for
// its ROSTER. A CUT follows a ROSTER within a second, so there are far fewer.
const maxUncosigned = 10_000

// handoverLedger is a verifier's own ledger. No other role has a use for a leaving verifier.
type handoverLedger interface {
	IsHandingOver(path string) bool
}

// isHandingOver reports whether this node is a verifier that still waits for the handover
// checkpoint of a roster that path has left.
func (n *Node) isHandingOver(path string) bool {
	live := n.live.Load()
	isCopying := n.seen.Load() != nil // its own ledger then passes through handovers that ended long ago
	if live == nil || isCopying {
		return false
	}
	own, ok := (*live).(handoverLedger)
	return ok && own.IsHandingOver(path)
}

// joinBeforeCheckpoint reports whether a ROSTER beyond the end of f lists this verifier, and stores
// its entry. The entry only lets the verifier open its files: f still says which peers it admits,
// and it signs only leaves that it has validated itself.
func (n *Node) joinBeforeCheckpoint(ctx context.Context, f *chain.Follower) bool {
	var cosigned []fsm.Roster
	var size uint64
	f.View(func(s *fsm.State) { cosigned, size = s.Rosters(), s.Size() })
	if len(cosigned) == 0 || f.Progress().IsBehind() {
		return false
	}
	for _, v := range cosigned[len(cosigned)-1].Verifiers {
		if n.entry = n.findEntry(ctx, n.Verifier(v.ID), cosigned, size); n.entry != nil {
			return true
		}
	}
	return false
}

// leafSource is a verifier, which serves its leaves whether or not they are cosigned.
type leafSource interface {
	Entries(ctx context.Context, from uint64, max int) ([][]byte, error)
}

// findEntry returns this verifier's entry in the roster to which the leaves of src from index size
// on lead, or nil. It does not trust src: a ROSTER counts only if a quorum of the roster before it
// has approved it.
func (n *Node) findEntry(ctx context.Context, src leafSource, lists []fsm.Roster, size uint64) *record.GenesisVerifier {
	ctx, cancel := context.WithTimeout(ctx, contactTimeout)
	defer cancel()
	for end := size + maxUncosigned; size < end; {
		leaves, err := src.Entries(ctx, size, int(end-size))
		if err != nil || len(leaves) == 0 {
			break // the leaves so far may suffice, and the caller asks the other verifiers
		}
		for _, leaf := range leaves {
			lists = fsm.NextRosters(n.Origin, lists, size, leaf)
			size++
		}
	}
	for _, v := range lists[len(lists)-1].Verifiers {
		if v.ID == n.Config.ID && bytes.Equal(v.RecordKey[:], n.Key.Public()) {
			return &v
		}
	}
	return nil
}

// CheckSuccessors returns a usage error if the verifiers in next take the addresses of so many
// verifiers of c that the others are no quorum. Two verifiers cannot run at one address, so the
// handover checkpoint could never be cosigned. The error's first line includes the remedy, because
// an issuer passes on only that line.
func CheckSuccessors(c *config.Cluster, next []record.GenesisVerifier) error {
	var displaced []string
	for _, old := range c.Verifiers {
		stays := slices.ContainsFunc(next, func(v record.GenesisVerifier) bool { return v.ID == old.ID })
		isTaken := slices.ContainsFunc(next, func(v record.GenesisVerifier) bool { return v.Address == old.Address || v.Raft == old.Raft })
		if isTaken && !stays {
			displaced = append(displaced, old.ID)
		}
	}
	if len(c.Verifiers)-len(displaced) >= c.Q() {
		return nil
	}
	return cli.Usagef("statnet token create --role verifier --id ID --replaces "+displaced[0]+" --host HOST",
		"the address of %s is not free: %d of the %d present verifiers must run to cosign the change; "+
			"give the successor another address with --host, or first add verifiers until there are four",
		strings.Join(displaced, " and "), c.Q(), len(c.Verifiers))
}
