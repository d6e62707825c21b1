// Package ledger reads the ledger for people and checks receipts: what was
// asked, who answered, who checked it.
//
//	verifiers ─▶ chain.Follower (re-hashed, re-folded) ─▶ log, show, checkpoint, verify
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
	"statnet/internal/node"
)

// contactTimeout bounds how long a verifier may take to show its checkpoint.
const contactTimeout = 3 * time.Second

// Ledger is a copy of the ledger that was read and checked up to a checkpoint.
type Ledger struct {
	*chain.Follower
	node   *node.Node
	Signed note.Signed // the newest checkpoint of any verifier
	Shown  []Shows     // what each verifier showed, roster order
}

// Shows is the checkpoint of one verifier.
type Shows struct {
	Verifier string
	Note     note.Signed // zero if it showed none with a quorum's signatures
}

// read follows the ledger until it has all that the newest checkpoint of any
// verifier covers, and calls use. Every leaf is hashed, every record applied to the
// rules, every checkpoint's signatures counted.
func read(ctx context.Context, n *node.Node, use func(*Ledger) error) error {
	return n.ReadKept(ctx, func(reading context.Context, f *chain.Follower) error {
		l := &Ledger{Follower: f, node: n}
		if err := l.catchUp(reading); errors.Is(err, chain.ErrFork) {
			return err
		} else if err != nil {
			return n.Unread(ctx, err)
		}
		return use(l)
	})
}

// catchUp waits until the copy is where the furthest verifier is. Without a
// checkpoint that a quorum signed nothing is shown: the pinned first record
// alone is not a ledger.
func (l *Ledger) catchUp(ctx context.Context) error {
	clients := l.node.Verifiers.Clients()
	texts, sizes := make([][]byte, len(clients)), make([]uint64, len(clients))
	asking, cancel := context.WithTimeout(ctx, contactTimeout)
	defer cancel()
	var wg sync.WaitGroup
	for i, v := range clients {
		wg.Go(func() {
			text, _ := v.Checkpoint(asking) // nothing is no checkpoint
			if cp, err := note.Unsigned(text); err == nil {
				texts[i], sizes[i] = text, cp.Size
			}
		})
	}
	wg.Wait()
	// The lists of verifiers up to there say whose signatures count above.
	reach := node.Honest(slices.Clone(sizes), l.node.Live().F())
	if err := l.Until(ctx, func(s *fsm.State) bool { return s.Size() >= reach }); err != nil {
		return err
	}
	for i, v := range clients {
		shows := Shows{Verifier: v.Path()}
		if s, err := l.Policy(sizes[i]).Verify(texts[i]); err == nil {
			shows.Note = s
			if s.Size > l.Signed.Size {
				l.Signed = s
			}
		}
		l.Shown = append(l.Shown, shows)
	}
	if l.Signed.Size == 0 {
		return errors.New("no verifier shows a checkpoint with enough signatures")
	}
	return l.UntilSigned(ctx, l.Signed.Size)
}

// verify hashes everything again and says how many verifiers agree.
func (l *Ledger) verify() (Checked, error) {
	agree, err := l.rehash()
	if err != nil {
		return Checked{}, err
	}
	c, size := l.node.Live(), l.Signed.Size
	if need := c.F() + 1; agree < need { // fewer may all be liars
		return Checked{}, &cli.Error{Code: cli.Unavailable, What: "verify the ledger", Next: "statnet status",
			Cause: fmt.Sprintf("%d of %d verifiers showed their checkpoint, %d must", agree, c.N(), need)}
	}
	out := Checked{Lines: []string{
		fmt.Sprintf("%s of %s hashed and applied", cli.Count(size, "record"), l.node.Origin),
		fmt.Sprintf("checkpoint: size %d, co-signed by at least %d of %d verifiers", size, c.Q(), c.N()),
		fmt.Sprintf("checkpoints of %d of %d verifiers compared: one ledger", agree, c.N()),
	}, NotChecked: []string{judged}}
	for _, s := range l.Shown {
		if s.Note.Size == 0 {
			out.Warnings = append(out.Warnings, s.Verifier+" showed no co-signed checkpoint")
		}
	}
	return out, nil
}

// judged is what nobody checks again without the ciphertexts.
const judged = "ciphertexts, sums and shares; a quorum of verifiers has judged them"

// rehash hashes every leaf of the copy again and compares the root with that of
// each checkpoint on the way. It returns how many verifiers' checkpoints agree.
func (l *Ledger) rehash() (agree int, err error) {
	var tree merkle.Frontier
	for i := range l.Signed.Size {
		leaf, err := l.Leaf(i)
		if err != nil {
			return 0, err
		}
		tree.Append(merkle.LeafHash(leaf))
		for _, s := range l.Shown {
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
