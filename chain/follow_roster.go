package chain

import (
	"context"
	"fmt"
	"log/slog"

	"statnet/chain/fsm"
	"statnet/chain/internal/ledger"
	"statnet/chain/merkle"
	"statnet/chain/note"
)

// maxLookahead bounds how many leaves are read ahead from one source. A new node reads the whole
// ledger in this way once the verifiers have changed, and a busy ward logs half a million leaves a year.
const maxLookahead = 1 << 26

// verifyAcrossRosters verifies a note that was signed by a roster this copy
// does not know yet. It reads the leaves up to the note, follows every roster
// that a quorum of the previous one approved, and verifies the cosignatures
// against the last. The leaves are only hashed; appendLeaves applies them
// later, under the note verified here.
//
//	local copy ─ leaf ─ leaf ─ ROSTER (approved by q) ─ CUT ─ leaf … ─▶ root = the note's?
//	rosters:     old ────────────────────────────────────▶ new          signed by q of new?
func (f *Follower) verifyAcrossRosters(ctx context.Context, src ledger.Source, data []byte) (s note.Signed, err error) {
	cp, err := note.ParseUnverified(data)
	if err != nil {
		return s, err
	}
	f.replica.RLock()
	tree, lists := f.replica.Tree.Clone(), f.replica.Rosters()
	f.replica.RUnlock()
	if cp.Size <= tree.Size() || cp.Size-tree.Size() > maxLookahead || cp.Origin != ledger.NoteOrigin(data, f.replica.Origin) {
		return s, fmt.Errorf("note of %d leaves, this copy has %d: %w", cp.Size, tree.Size(), note.ErrQuorum)
	}
	for tree.Size() < cp.Size {
		leaves, err := ledger.FetchLeaves(ctx, src, tree.Size(), cp.Size)
		if err != nil {
			return s, err
		}
		f.fetched.Add(uint64(len(leaves)))
		for _, leaf := range leaves {
			lists = fsm.NextRosters(f.replica.Origin, lists, tree.Size(), leaf)
			tree.Append(merkle.LeafHash(leaf))
		}
	}
	if tree.Root() != cp.Root {
		return s, fmt.Errorf("root of %d leaves: %w", cp.Size, merkle.ErrProof)
	}
	if s, err = fsm.PolicyAt(f.replica.Origin, lists, cp.Size).Verify(data); err == nil {
		f.log.Log(ctx, f.rosterLogLevel(), "verifiers changed", "size", s.Size, "signers", s.Signers)
	}
	return s, err
}

// rosterLogLevel returns the level at which a change of verifiers is logged.
func (f *Follower) rosterLogLevel() slog.Level {
	if f.cfg.Brief {
		return slog.LevelDebug
	}
	return slog.LevelInfo
}
