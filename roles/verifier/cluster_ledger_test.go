package verifier

import (
	"cmp"
	"context"
	"errors"
	"sync/atomic"
	"time"

	"statnet/chain/blob"
	"statnet/chain/consensus"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
)

// life is one run of a member, from a start to a stop.
type life struct {
	m     *member
	ended atomic.Bool
}

var errKilled = errors.New("killed")

// write is called before and after each write and signature of a member. If the member is to be
// killed there, it does nothing more until it is restarted.
func (l *life) write() error {
	if l.ended.Load() {
		return errKilled
	}
	if l.m.writes.Load() == 0 || l.m.writes.Add(-1) > 0 {
		return nil
	}
	l.ended.Store(true)
	l.m.kills.Add(1)
	l.m.c.open.Go(func() {
		l.m.halt()
		time.Sleep(time.Second)
		l.m.start()
	})
	return errKilled
}

// memory is one verifier's view of a test ledger.
type memory struct {
	*fsmtest.Live
	blobs *blob.Store
	says  consensus.Status
	now   func() time.Time
	write func() error              // is called before and after it takes a record or a blob
	old   atomic.Pointer[fsm.State] // nil: it is not behind
}

// fall freezes the view until catchUp is called.
func (s *memory) fall() { s.Change(func(l *fsmtest.Ledger) { s.old.Store(l.Restored()) }) }

func (s *memory) catchUp() { s.Change(func(*fsmtest.Ledger) { s.old.Store(nil) }) }

// View implements Ledger.
func (s *memory) View(f func(*fsm.State)) {
	s.Live.View(func(now *fsm.State) { f(cmp.Or(s.old.Load(), now)) })
}

// Until implements Ledger.
func (s *memory) Until(ctx context.Context, cond func(*fsm.State) bool) error {
	return s.Live.Until(ctx, func(now *fsm.State) bool { return cond(cmp.Or(s.old.Load(), now)) })
}

func (s *memory) Run(ctx context.Context) error  { <-ctx.Done(); return ctx.Err() }
func (s *memory) Blobs() *blob.Store             { return s.blobs }
func (s *memory) Metrics() (m consensus.Metrics) { return m }
func (s *memory) Status() consensus.Status       { return s.says }

// PutBlob implements Ledger.
func (s *memory) PutBlob(d [32]byte, b []byte) error {
	if err := s.write(); err != nil {
		return err
	}
	return errors.Join(s.blobs.Put(d, b), s.write())
}

// PutList implements Ledger.
func (s *memory) PutList(d [32]byte, b []byte) error { return s.PutBlob(d, b) }

// Submit implements Ledger. As in a real one a CUT follows.
func (s *memory) Submit(_ context.Context, leaf []byte) (index uint64, err error) {
	if err := s.write(); err != nil {
		return 0, err
	}
	s.Change(func(l *fsmtest.Ledger) {
		var res fsm.Result
		res, err = l.Apply(leaf)
		if index = res.Index; err == nil && res.WantsCut {
			l.NowMS = uint64(s.now().UnixMilli())
			l.Cut(0)
		}
	})
	return index, errors.Join(err, s.write())
}

// Leaf implements Ledger.
func (s *memory) Leaf(index uint64) (leaf []byte, err error) {
	s.Change(func(l *fsmtest.Ledger) { leaf = l.Leaves[index] })
	return leaf, nil
}

// Wait implements Ledger. Every leaf counts as cosigned.
func (s *memory) Wait(ctx context.Context, size uint64) (now uint64, err error) {
	err = s.Until(ctx, func(st *fsm.State) bool { now = st.Size(); return now > size })
	return now, err
}

// NextEvidence implements Ledger.
func (s *memory) NextEvidence(ctx context.Context) ([]*record.Evidence, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}
