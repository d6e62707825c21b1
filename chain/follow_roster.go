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

// lookahead is the ledger as one source shows it, beyond the copy. Nothing in it is verified.
type lookahead struct {
	tree  merkle.Frontier
	lists []fsm.Roster
}

// takeLookahead returns the last lookahead of a source, if it is of use for a note of size
// leaves, and otherwise one that begins at the end of the copy.
func (f *Follower) takeLookahead(source int, size uint64) *lookahead {
	f.replica.RLock()
	defer f.replica.RUnlock()
	kept, _ := f.lookaheads.LoadAndDelete(source)
	if a, ok := kept.(*lookahead); ok && a.tree.Size() > f.replica.Tree.Size() && a.tree.Size() <= size {
		return a
	}
	return &lookahead{f.replica.Tree.Clone(), f.replica.Rosters()}
}

// verifyAcrossRosters verifies a note that was signed by a roster this copy
// does not know yet. It reads the leaves up to the note, follows every roster
// that a quorum of the previous one approved, and verifies the cosignatures
// against the last. The leaves are only hashed; appendLeaves applies them
// later, under the note verified here.
//
//	local copy ─ leaf ─ leaf ─ ROSTER (approved by q) ─ CUT ─ leaf … ─▶ root = the note's?
//	rosters:     old ────────────────────────────────────▶ new          signed by q of new?
func (f *Follower) verifyAcrossRosters(ctx context.Context, src numberedSource, data []byte) (s note.Signed, err error) {
	cp, err := note.ParseUnverified(data)
	if err != nil {
		return s, err
	}
	if size := f.Size(); cp.Size <= size || cp.Size-size > maxLookahead || cp.Origin != ledger.NoteOrigin(data, f.replica.Origin) {
		return s, fmt.Errorf("note of %d leaves, this copy has %d: %w", cp.Size, size, note.ErrQuorum)
	}
	a := f.takeLookahead(src.number, cp.Size)
	tree := &a.tree
	for tree.Size() < cp.Size {
		leaves, err := ledger.FetchLeaves(ctx, src, tree.Size(), cp.Size)
		if err != nil {
			f.lookaheads.Store(src.number, a)
			return s, err
		}
		for _, leaf := range leaves {
			a.lists = fsm.NextRosters(f.replica.Origin, a.lists, tree.Size(), leaf)
			tree.Append(merkle.LeafHash(leaf))
		}
		f.meter.readAhead(src.number, tree.Size())
		f.reportProgress()
	}
	if tree.Root() != cp.Root {
		return s, fmt.Errorf("root of %d leaves: %w", cp.Size, merkle.ErrProof)
	}
	if s, err = fsm.PolicyAt(f.replica.Origin, a.lists, cp.Size).Verify(data); err == nil {
		f.lookaheads.Store(src.number, a)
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
