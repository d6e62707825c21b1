// Package ledger implements `statnet ledger`, which lists, verifies and exports the ledger, and
// verifies receipts and evidence.
//
//	verifiers ─▶ chain.Follower (hashes and replays) ─▶ log, show, checkpoint, verify
//	FILE ─▶ receipt.Verify, no network                  ─▶ verify FILE
package ledger

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/merkle"
	"statnet/chain/note"
	"statnet/internal/cli"
	"statnet/roles/node"
)

// contactTimeout limits the wait for a verifier's checkpoint.
const contactTimeout = 3 * time.Second

// Ledger is a local copy of the ledger, verified up to a checkpoint.
type Ledger struct {
	*chain.Follower
	node        *node.Node
	Signed      note.Signed          // the newest checkpoint of any verifier
	Checkpoints []VerifierCheckpoint // each verifier's checkpoint, in roster order
}

// VerifierCheckpoint is the checkpoint that one verifier served.
type VerifierCheckpoint struct {
	Verifier string
	Note     note.Signed // zero if it served none that a quorum has signed
}

// readLedger follows the ledger up to the newest checkpoint of any verifier, and calls use. Every
// leaf is hashed, every record is validated by the state machine, and every checkpoint needs a
// quorum of cosignatures.
func readLedger(ctx context.Context, n *node.Node, use func(*Ledger) error) error {
	return n.ReadStored(ctx, func(reading context.Context, f *chain.Follower) error {
		l := &Ledger{Follower: f, node: n}
		if err := l.catchUp(reading); errors.Is(err, chain.ErrFork) {
			return err
		} else if err != nil {
			return n.ExplainReadError(ctx, err)
		}
		return use(l)
	})
}

// catchUp waits until the copy has reached the most advanced verifier. It fails if no verifier
// serves a checkpoint that a quorum has signed, because the pinned genesis record alone says
// nothing about the ledger.
func (l *Ledger) catchUp(ctx context.Context) error {
	clients := l.node.Verifiers.Clients()
	texts, sizes := make([][]byte, len(clients)), make([]uint64, len(clients))
	asking, cancel := context.WithTimeout(ctx, contactTimeout)
	defer cancel()
	var wg sync.WaitGroup
	for i, v := range clients {
		wg.Go(func() {
			text, _ := v.Checkpoint(asking) // a failure counts as no checkpoint
			if cp, err := note.ParseUnverified(text); err == nil {
				texts[i], sizes[i] = text, cp.Size
			}
		})
	}
	wg.Wait()
	// First read as far as an honest verifier has come. The rosters up to there determine whose
	// cosignatures count on later checkpoints.
	reach := node.HonestSize(slices.Clone(sizes), l.node.Live().F())
	if err := l.Until(ctx, func(s *fsm.State) bool { return s.Size() >= reach }); err != nil {
		return err
	}
	for i, v := range clients {
		shows := VerifierCheckpoint{Verifier: v.Path()}
		if s, err := l.Policy(sizes[i]).Verify(texts[i]); err == nil {
			shows.Note = s
			if s.Size > l.Signed.Size {
				l.Signed = s
			}
		}
		l.Checkpoints = append(l.Checkpoints, shows)
	}
	if l.Signed.Size == 0 {
		return errors.New("no verifier shows a checkpoint with enough signatures")
	}
	return l.WaitForCheckpoint(ctx, l.Signed.Size)
}

// verify recomputes the Merkle tree and reports how many verifiers' checkpoints match it.
func (l *Ledger) verify() (Checked, error) {
	agree, err := l.rehash()
	if err != nil {
		return Checked{}, err
	}
	c, size := l.node.Live(), l.Signed.Size
	if need := c.F() + 1; agree < need { // f verifiers may all be Byzantine
		return Checked{}, &cli.Error{Code: cli.Unavailable, What: "verify the ledger", Next: "statnet status",
			Cause: fmt.Sprintf("%d of %d verifiers showed their checkpoint, %d must", agree, c.N(), need)}
	}
	out := Checked{Lines: []string{
		fmt.Sprintf("%s of %s hashed and applied", cli.Count(size, "record"), l.node.Origin),
		fmt.Sprintf("checkpoint: size %d, co-signed by at least %d of %d verifiers", size, c.Q(), c.N()),
		fmt.Sprintf("checkpoints of %d of %d verifiers compared: one ledger", agree, c.N()),
	}, NotChecked: []string{notReverified}}
	for _, s := range l.Checkpoints {
		if s.Note.Size == 0 {
			out.Warnings = append(out.Warnings, s.Verifier+" showed no co-signed checkpoint")
		}
	}
	return out, nil
}

// notReverified names what cannot be checked without the ciphertexts.
const notReverified = "ciphertexts, sums and shares; a quorum of verifiers has verified them"

// rehash hashes every leaf again, and compares the root with each verifier's checkpoint at that
// checkpoint's size. It returns the number of matching checkpoints, or a [chain.ForkError].
func (l *Ledger) rehash() (agree int, err error) {
	var tree merkle.Frontier
	for i := range l.Signed.Size {
		leaf, err := l.Leaf(i)
		if err != nil {
			return 0, err
		}
		tree.Append(merkle.LeafHash(leaf))
		for _, s := range l.Checkpoints {
			if s.Note.Size != i+1 {
				continue
			}
			if tree.Root() != s.Note.Root {
				return 0, &chain.ForkError{First: l.Checkpoint(), Second: s.Note.Note}
			}
			agree++
		}
	}
	return agree, nil
}
