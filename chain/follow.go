package chain

import (
	"context"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"statnet/chain/merkle"
	"statnet/chain/note"
)

// Pauses after a source failed or had nothing new to give, doubling.
const (
	sourcePause    = 100 * time.Millisecond
	maxSourcePause = 5 * time.Second
)

// errFewer reports a source that announces leaves which it does not show.
var errFewer = errors.New("the verifier announces more records than its checkpoint has")

// fatalError ends Run: no other source can help.
type fatalError struct{ error }

// Unwrap gives the reason.
func (e fatalError) Unwrap() error { return e.error }

// source is a Source with its number, for the log and for counting those that show another ledger.
type source struct {
	Source
	number int
}

// Run follows the ledger until ctx is cancelled and returns nil. It watches all
// sources at once and takes leaves from whichever has news, so that one silent or
// lying verifier delays nobody. Errors: ErrFork, ErrRules, or a file that cannot
// be written; waiting calls get them too.
func (f *Follower) Run(ctx context.Context) error {
	if len(f.cfg.Sources) == 0 {
		return errors.New("follow ledger: no verifier to follow")
	}
	eg, work := errgroup.WithContext(ctx)
	for i, s := range f.cfg.Sources {
		eg.Go(func() error { return f.watch(work, source{s, i}) })
	}
	if f.cfg.Later != nil {
		eg.Go(func() error { return f.watchLater(work, eg) })
	}
	err := eg.Wait()
	if err == nil || ctx.Err() != nil && errors.Is(err, ctx.Err()) {
		f.stop(ErrStopped)
		return nil
	}
	err = f.forked(fmt.Errorf("follow ledger: %w", err))
	f.stop(err)
	return err
}

// watchLater watches every verifier that cluster.yaml does not name and a ROSTER
// does, as soon as this copy has the ROSTER: when all of cluster.yaml's are gone,
// the later ones are all there is to follow.
func (f *Follower) watchLater(ctx context.Context, eg *errgroup.Group) error {
	known := map[string]string{} // id to API address
	for _, v := range f.cfg.Cluster.Verifiers {
		known[v.ID] = v.Address
	}
	for size, number := uint64(0), len(f.cfg.Sources); ; {
		for _, v := range f.newestList().Verifiers {
			address, watched := known[v.ID]
			if address == v.Address {
				continue
			}
			known[v.ID] = v.Address
			src := source{f.cfg.Later(v), number}
			if watched {
				continue // one source a verifier: two would count as two in disconnected
			}
			number++
			f.log.Info("a verifier of a ROSTER is followed", "verifier", v.ID, "address", v.Address, "source", src.number)
			eg.Go(func() error { return f.watch(ctx, src) })
		}
		if err := f.await(ctx, func() bool { return f.ledger.tree.Size() > size }); err != nil {
			return nil // Run returns the reason
		}
		size = f.Size()
	}
}

// watch follows one source. Its errors are logged; only fatal ones end it.
func (f *Follower) watch(ctx context.Context, src source) error {
	pause := sourcePause
	for ctx.Err() == nil {
		before := f.checkpoint().Size
		err := f.feed(ctx, src, before)
		if fatal := (fatalError{}); errors.As(err, &fatal) {
			return fatal.error
		}
		if f.checkpoint().Size > before {
			pause = sourcePause
			continue
		}
		if err != nil && ctx.Err() == nil {
			f.log.Debug("follow verifier", "source", src.number, "err", err)
		}
		wait(ctx, nil, time.After(pause))
		pause = min(2*pause, maxSourcePause)
	}
	return nil
}

// feed takes what a source announces, until it ends. Whatever that is, its note decides.
func (f *Follower) feed(ctx context.Context, src source, size uint64) error {
	return src.Feed(ctx, size, func(size uint64, note []byte) error {
		if err := f.catchUp(ctx, src, note); err != nil {
			return err
		}
		if f.Size() < size { // watch pauses before it asks again
			return errFewer
		}
		return nil
	})
}

// catchUp reads a source until this copy has what a note covers: data, or the newest one of a
// verifier that is too old to send it.
func (f *Follower) catchUp(ctx context.Context, src source, data []byte) (err error) {
	if len(data) == 0 {
		call, cancel := context.WithTimeout(ctx, peerCall)
		defer cancel()
		if data, err = src.Checkpoint(call); err != nil {
			return fmt.Errorf("get checkpoint: %w", err)
		}
	}
	var ahead note.Signed // by a later list of verifiers
	for {
		more, err := f.chunk(ctx, src, data, ahead)
		if errors.Is(err, note.ErrQuorum) && ahead.Size == 0 {
			more = true
			ahead, err = f.bridge(ctx, src, data)
		}
		if err != nil || !more {
			return err
		}
	}
}

// chunk takes at most one call's worth of leaves from a source under its note. Only one source
// at a time does, and briefly, so a slow one does not keep the others out.
func (f *Follower) chunk(ctx context.Context, src source, data []byte, ahead note.Signed) (more bool, err error) {
	select {
	case f.slot <- struct{}{}:
		defer func() { <-f.slot }()
	case <-ctx.Done():
		return false, ctx.Err()
	}
	if cp, err := note.Unsigned(data); err == nil && cp.Size <= f.checkpoint().Size {
		if root, err := f.ledger.root(cp.Size); err == nil && root == cp.Root {
			return false, nil // known from another source: its signatures add nothing
		}
	}
	f.mu.RLock()
	s, err := f.verify(data)
	tree := f.ledger.tree.Clone()
	f.mu.RUnlock()
	if errors.Is(err, note.ErrQuorum) && ahead.Size > tree.Size() {
		s, err = ahead, nil
	}
	if err != nil {
		return false, err
	}
	if s.Size <= tree.Size() {
		return false, f.compare(s, tree.Size())
	}
	leaves, err := next(ctx, src, tree, s.Checkpoint)
	if err != nil {
		return false, f.disconnected(ctx, src, s, err)
	}
	if err := f.accept(leaves, s); err != nil {
		return false, fatalError{err}
	}
	return f.checkpoint().Size < s.Size, nil
}

// compare checks a note that is not longer than the copy, and adopts it if it is
// newer than the last: an earlier run may have stopped between leaves and note.
func (f *Follower) compare(s note.Signed, size uint64) error {
	if err := f.agrees(s); err != nil {
		return fatalError{err}
	}
	if s.Size == size && s.Size > f.checkpoint().Size {
		if err := f.accept(nil, s); err != nil {
			return fatalError{err}
		}
	}
	return nil
}

// disconnected decides what it means that a source showed a q-cosigned note and
// leaves that do not lead to it. If the note does extend this copy, the leaves
// were wrong. If f+1 sources cannot even show that, one of them is honest, and
// there are two ledgers.
func (f *Follower) disconnected(ctx context.Context, src source, s note.Signed, cause error) error {
	if !errors.Is(cause, merkle.ErrProof) {
		return cause
	}
	f.log.Warn("a verifier's leaves do not lead to its checkpoint", "source", src.number, "size", s.Size)
	f.mu.RLock()
	size, root := f.ledger.tree.Size(), f.ledger.tree.Root()
	f.mu.RUnlock()
	if err := leads(ctx, src, size, root, s.Checkpoint); !errors.Is(err, merkle.ErrProof) {
		return cause
	}
	faulty := f.newestList().F
	f.mu.Lock()
	defer f.mu.Unlock()
	f.unproven[src.number] = s.Note
	if uint64(len(f.unproven)) > faulty {
		return fatalError{&ForkError{First: f.newest.Note, Second: s.Note}}
	}
	return cause
}
