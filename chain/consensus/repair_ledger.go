package consensus

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"statnet/chain/internal/ledger"
	"statnet/chain/note"
	"statnet/chain/raftstore"
	"statnet/chain/signer"
	"statnet/internal/disk"
)

// rebuild builds a new ledger.db and then replaces the old one atomically.
func (r *repairer) rebuild(ctx context.Context) (err error) {
	n := r.n
	if r.last, err = signer.Read(n.journalFile("signer.journal"), r.id); err != nil {
		return fmt.Errorf("%w: %w", ErrIrreparable, err)
	}
	if n.store, err = raftstore.Open(n.raftFile()); err != nil {
		return fmt.Errorf("%w: %w", ErrIrreparable, err)
	}
	defer n.store.Close()
	if err := n.openSnapshots(); err != nil {
		return err
	}
	base, err := r.baseManifest()
	if err != nil {
		return err
	}
	candidates, err := r.fetchNotes(ctx)
	if err != nil {
		return err
	}
	return tryInTurn(ctx, candidates, func(s note.Signed) error { return r.rebuildTo(ctx, base, s) })
}

// rebuildTo rebuilds the ledger up to s, whose cosignatures are not verified
// yet.
func (r *repairer) rebuildTo(ctx context.Context, base manifest, s note.Signed) (err error) {
	n := r.n
	leaves, fresh := n.file("repair.db"), n.file("ledger.db.new")
	clear := func() error { return errors.Join(os.RemoveAll(leaves), disk.RemoveLog(fresh)) }
	if err := clear(); err != nil {
		return err
	}
	if n.replica.Ledger, err = ledger.Open(fresh, disk.OpenLog, n.cfg.Genesis, n.cfg.Cluster, n.newState); err != nil {
		return err
	}
	err = errors.Join(r.fillLedger(ctx, leaves, base, s), n.replica.Close())
	if err == nil {
		err = r.replaceLedgerFile(fresh)
	}
	return errors.Join(err, clear())
}

// fillLedger fetches the leaves and writes them to the new ledger. It verifies
// the cosignatures on s only after replaying the leaves, because they contain
// the rosters.
func (r *repairer) fillLedger(ctx context.Context, path string, base manifest, s note.Signed) error {
	n, to := r.n, s.Checkpoint
	if base.Size > s.Size {
		to = base.checkpoint()
	}
	db, l, err := n.stageLeaves(ctx, path, 1, to, false)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrNoPeer, err)
	}
	defer db.Close()
	n.replica.State = l.State
	if s, err = n.replica.PolicyAt(s.Size).Verify(s.Note); err != nil {
		return fmt.Errorf("%w: %w", ErrNoPeer, err)
	}
	return r.buildLedger(db, base, s)
}

// baseManifest returns the point from which Raft's log continues: the newest
// local snapshot, which was checked when it was stored, or else the upgrade
// point or GENESIS.
func (r *repairer) baseManifest() (m manifest, err error) {
	first, err1 := r.n.store.FirstIndex()
	snaps, err2 := r.n.snapshots.List()
	if err := errors.Join(err1, err2); err != nil {
		return m, fmt.Errorf("read raft log: %w", err)
	}
	if len(snaps) == 0 {
		if r.upgrade.point != nil {
			return r.upgrade.manifest()
		}
		if first > 1 {
			return m, fmt.Errorf("%w: raft.db begins at entry %d and no snapshot says what came before", ErrIrreparable, first)
		}
		return m, nil
	}
	_, f, err := r.n.snapshots.Open(snaps[0].ID)
	if err != nil {
		return m, fmt.Errorf("%w: %w", ErrIrreparable, err)
	}
	data, err := io.ReadAll(io.LimitReader(f, maxManifest+1))
	if err = errors.Join(err, f.Close()); err != nil {
		return m, fmt.Errorf("read snapshot: %w", err)
	}
	return parseManifest(data)
}

// fetchNotes returns those of the peers' newest checkpoints that cover all the
// leaves this node has signed, largest first. Their quorums are verified later,
// by fillLedger.
func (r *repairer) fetchNotes(ctx context.Context) (out []note.Signed, err error) {
	var errs []error
	for _, v := range r.n.others() {
		data, err := r.n.cfg.Peers.Checkpoint(ctx, v.ID)
		var s note.Signed
		if err == nil {
			s, err = r.openOwnLine(data)
		}
		s.Note = data
		switch {
		case err != nil:
			errs = append(errs, fmt.Errorf("checkpoint of %s: %w", v.ID, err))
		case s.Size > r.last.Size && len(s.Lines) > 0:
			return nil, fmt.Errorf("%w: signer.journal ends at size %d, %s shows this verifier's signature of size %d", ErrIrreparable, r.last.Size, v.ID, s.Size)
		case s.Size < max(r.last.Size, 1):
			errs = append(errs, fmt.Errorf("checkpoint of %s: %d leaves, want at least %d", v.ID, s.Size, max(r.last.Size, 1)))
		case !slices.ContainsFunc(out, func(o note.Signed) bool { return o.Checkpoint == s.Checkpoint }):
			out = append(out, s)
		}
	}
	if len(out) == 0 {
		return nil, fmt.Errorf("%w: a checkpoint over the %d leaves that this verifier signed: %w", ErrNoPeer, r.last.Size, errors.Join(errs...))
	}
	slices.SortFunc(out, func(a, b note.Signed) int { return cmp.Compare(b.Size, a.Size) })
	return out, nil
}

// openOwnLine parses a note and verifies only this verifier's cosignature, if
// it has one. A note from the other side of the upgrade has a different origin
// and does not concern the current journal, so its cosignatures are ignored.
func (r *repairer) openOwnLine(data []byte) (note.Signed, error) {
	own := note.Policy{Origin: r.n.checkpointOrigin(), Quorum: 1, Cosigners: []note.Cosigner{r.id.Cosigner}}
	if origin := ledger.NoteOrigin(data, r.n.replica.Origin); origin != own.Origin {
		own.Origin, own.Cosigners = origin, nil
	}
	return own.Open(data)
}

// replaceLedgerFile renames fresh to ledger.db and keeps the old file as
// ledger.db.damaged.
func (r *repairer) replaceLedgerFile(fresh string) error {
	path := r.n.ledgerFile()
	if exists(path) {
		aside := path + ".damaged"
		if err := os.Remove(aside); err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
		if err := os.Link(path, aside); err != nil {
			return err
		}
	}
	if err := os.Rename(fresh, path); err != nil {
		return err
	}
	return disk.SyncDir(filepath.Dir(path))
}
