package chain

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"slices"

	"statnet/chain/blob"
	"statnet/chain/raftstore"
	"statnet/chain/signer"
	"statnet/internal/disk"
)

// Repaired says what Repair found and did.
type Repaired struct {
	Ledger  string   // what was wrong with ledger.db, "" if nothing
	Leaves  uint64   // of the new ledger.db, if it was damaged
	Checked int      // blobs whose digest was computed again
	Fetched int      // blobs taken from peers
	Lost    []string // digests of blobs that were damaged here and that no peer has
}

// ErrIrreparable reports damage to what only this node knew: its votes and its
// signatures. Without them it could vote or sign twice, so this id must not be used
// again.
var ErrIrreparable = errors.New("cannot be repaired: what this verifier voted and signed is known to nobody else")

// ErrUnused reports a data directory in which no verifier has run.
var ErrUnused = errors.New("nothing to repair: no verifier has run here")

// ErrNoPeer reports a repair for which the others did not show enough.
var ErrNoPeer = errors.New("no other verifier shows what is needed")

// Repair repairs the data directory of a verifier that is not running. ledger.db
// is built anew: leaves from peers up to a checkpoint that a quorum signed, and
// what raft.db says came when. Blobs are fetched from peers. raft.db, the journal
// and instance-id are never touched; damage there is ErrIrreparable, and so is a
// ledger that does not hold what the journal signed. The damaged file stays
// beside the new one, under another name.
func Repair(ctx context.Context, cfg Config) (Repaired, error) {
	return repair(ctx, cfg, realState)
}

func repair(ctx context.Context, cfg Config, fresh newState) (done Repaired, err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("repair verifier %s: %w", cfg.ID, err)
		}
	}()
	r := &repairer{done: &done, n: &Node{cfg: cfg, log: cmp.Or(cfg.Log, slog.Default()), fresh: fresh}}
	if err := r.judge(); err != nil {
		return done, err
	}
	n, err := open(cfg, fresh)
	if damage := (*disk.DamageError)(nil); errors.As(err, &damage) {
		if damage.File != r.n.ledgerFile() {
			return done, fmt.Errorf("%w: %w", ErrIrreparable, err)
		}
		done.Ledger = damage.Reason
		if err := r.rebuild(ctx); err != nil {
			return done, err
		}
		if n, err = open(cfg, fresh); err != nil {
			return done, fmt.Errorf("still damaged: %w", err)
		}
	}
	if err != nil {
		return done, err
	}
	if err = n.haltedErr(); err == nil {
		err = r.blobs(ctx, n)
	}
	return done, errors.Join(err, n.closeFiles())
}

type repairer struct {
	done *Repaired

	n    *Node // roster, keys and paths; its files are opened one by one
	id   signer.Identity
	last signer.Entry // of the journal

	marked bool   // older builds leave the directory alone: see Node.mark
	begins []byte // how rules 5 began, nil if they have not
}

// judge refuses what must not be repaired.
func (r *repairer) judge() error {
	self, err := r.n.readGenesis()
	if err != nil {
		return err
	}
	if err := checkInstance(r.n.cfg.Dir, self.Instance); err != nil {
		return err
	}
	if !exists(r.n.file("ledger.db")) && !exists(r.n.file("raft.db")) && !exists(r.n.file("signer.journal")) {
		return fmt.Errorf("%s: %w", r.n.cfg.Dir, ErrUnused)
	}
	if err := r.readBeginning(); err != nil {
		return err
	}
	if exists(r.n.file(divergedFile)) && !r.marked {
		return fmt.Errorf("%s: %w: it contradicts the cluster and is evidence", r.n.file(divergedFile), ErrDiverged)
	}
	r.id = r.n.identity(self)
	return nil
}

// readBeginning finds out under which rules the verifier last was. One that still waits for
// rules 5 is repaired as an older build would do it.
func (r *repairer) readBeginning() error {
	n := r.n
	if !n.anew {
		return nil
	}
	why, err := os.ReadFile(n.file(divergedFile))
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	r.marked = bytes.Contains(why, []byte(errApproved.Error()))
	if exists(n.raftFile()) {
		s, err := raftstore.Open(n.raftFile())
		if errors.Is(err, disk.ErrLocked) {
			return err
		}
		if err == nil {
			r.begins, err = s.Get(keyBeginning)
			err = errors.Join(err, s.Close())
		}
		if err != nil && !errors.Is(err, raftstore.ErrNotFound) {
			return fmt.Errorf("%w: %w", ErrIrreparable, err)
		}
	}
	n.waits, n.anew = false, r.begins != nil
	return nil
}

// blobs computes every blob's digest again, and fetches what the ledger names
// and retention keeps.
func (r *repairer) blobs(ctx context.Context, n *Node) error {
	damaged := map[blob.Digest]bool{}
	err := n.blobs.Each(func(d blob.Digest) error {
		r.done.Checked++
		_, err := n.blobs.Get(d, blob.MaxBlob)
		if errors.Is(err, blob.ErrDamaged) {
			damaged[d] = true
			return nil
		}
		return err
	})
	if err != nil {
		return err
	}
	wanted := maps.Clone(damaged)
	if err := n.named(n.LedgerTime(), func(d blob.Digest) { wanted[d] = true }); err != nil {
		return err
	}
	for d := range wanted {
		if _, here := n.blobs.Has(d); !here && n.fetchBlob(ctx, d) {
			r.done.Fetched++
			delete(damaged, d)
		}
	}
	for d := range damaged {
		r.done.Lost = append(r.done.Lost, fmt.Sprintf("%x", d))
	}
	slices.Sort(r.done.Lost)
	return ctx.Err()
}

func (n *Node) fetchBlob(ctx context.Context, d blob.Digest) bool {
	for _, v := range n.others() {
		call, cancel := context.WithTimeout(ctx, peerCall)
		data, err := n.cfg.Peers.Blob(call, v.ID, d[:], blob.MaxBlob)
		cancel()
		if err == nil && n.blobs.Put(d, data) == nil {
			return true
		}
	}
	return false
}
