package querier

import (
	"context"
	"fmt"
	"slices"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/chain/samples"
)

const (
	// paceTimeout bounds the search for gateways whose commitments are behind.
	paceTimeout = 5 * time.Second

	// longestLag separates two cases that look alike on the ledger. A gateway whose commitments end
	// earlier than this before now, and do not advance, is taken to have recorded nothing since.
	longestLag = time.Hour
)

// backlog describes the gateways whose commitments end before a window does. With proofs they
// answer about the committed part only.
type backlog struct {
	committed  map[string]committedPart // by gateway path
	catchingUp []string                 // warnings about gateways that are proving their past: exit code 3
	lagging    []string                 // warnings about gateways that are a few epochs behind
}

// committedPart is the part of a window that a gateway has committed to.
type committedPart struct {
	through uint64 // end of its newest accepted epoch, Unix seconds
	seconds uint64 // at most so much of the window has commitments
}

// catchUpWarningsAt returns the warnings about gateways that were catching up when a query was logged.
func (q *Querier) catchUpWarningsAt(ctx context.Context, query *fsm.Query) []string {
	return q.backlogAt(ctx, query).catchingUp
}

// catchUpWarnings returns the warnings about gateways that are catching up; see [Querier.findBacklog].
func (q *Querier) catchUpWarnings(ctx context.Context, asked []string, w Window, below uint64, now time.Time) []string {
	return q.findBacklog(ctx, asked, w, below, now, 0).catchingUp
}

// backlogAt returns the backlog at the time when a query was logged.
func (q *Querier) backlogAt(ctx context.Context, query *fsm.Query) backlog {
	if !query.Proven() {
		return backlog{}
	}
	w := Window{int64(query.Record.From), int64(query.Record.To)}
	return q.findBacklog(ctx, query.Asked, w, query.Leaf, time.UnixMilli(int64(query.T0)), longestLag)
}

// findBacklog reads how far the asked gateways had committed below a leaf, at the given time. It
// reports a gateway that is not catching up only if it is behind by at most maxLag.
func (q *Querier) findBacklog(ctx context.Context, asked []string, w Window, below uint64, now time.Time, maxLag time.Duration) backlog {
	var batch uint64
	proven, before := false, false
	q.Ledger.View(func(s *fsm.State) {
		batch, proven = s.LastBatch(), s.Proofs() && uint64(w.From) >= s.ProofsFrom()
		before = s.PredatesTallies(0)
	})
	switch {
	case !proven, batch == 0 && before: // commitments from before the upgrade to protocol version 5 remain valid
		return backlog{}
	case batch == 0:
		return backlog{catchingUp: []string{"no gateway has committed to any heartbeats yet: the gateways have only just started"}}
	}
	ctx, cancel := context.WithTimeout(ctx, paceTimeout)
	defer cancel()
	b, read := backlog{committed: map[string]committedPart{}}, q.sampleReader(ctx)
	asked = slices.Sorted(slices.Values(asked))
	batch, err := read.Before(below, batch)
	if err == nil {
		err = b.addCatchingUp(read, batch, asked, w, now)
	}
	if err == nil && now.Sub(unixTime(uint64(w.To))) < maxLag {
		err = b.addLagging(read, batch, asked, w, now, maxLag)
	}
	if err != nil {
		q.Log.Debug("cannot read how far gateways have committed", "err", err)
	}
	return b
}

// sampleReader reads BATCHes from the ledger copy and fetches each of their lists once.
func (q *Querier) sampleReader(ctx context.Context) samples.Reader {
	lists := map[record.Hash][]byte{}
	return samples.Reader{Leaf: q.Ledger.Leaf, List: func(digest record.Hash) (list []byte, err error) {
		if lists[digest] == nil {
			lists[digest], err = q.Verifiers.GetBlob(ctx, digest[:], record.MaxList)
		}
		return lists[digest], err
	}}
}

// addCatchingUp adds the gateways that are proving their past and have not reached the window's end.
func (b *backlog) addCatchingUp(read samples.Reader, batch uint64, asked []string, w Window, now time.Time) error {
	all, err := read.CatchingUp(batch, now)
	if err != nil {
		return err
	}
	from, to := unixTime(uint64(w.From)), unixTime(uint64(w.To))
	late := slices.DeleteFunc(slices.Clone(asked), func(path string) bool {
		pace, ok := all[path]
		return !ok || !pace.Through.Before(to)
	})
	has, err := read.Committed(batch, late, from, to)
	for _, path := range late {
		part, length := "a part", to.Sub(from)
		if d, ok := has[path]; ok {
			part, length = samples.Span(d), d
		} else if err == nil {
			part, length = "nothing", 0
		}
		b.committed[path] = committedPart{uint64(all[path].Through.Unix()), uint64(length.Seconds())}
		b.catchingUp = append(b.catchingUp, fmt.Sprintf("%s has committed %s of the %s asked for, and is catching up: %s", trimRole(path), part, samples.Span(to.Sub(from)), all[path].Rest()))
	}
	return err
}

// addLagging adds the other gateways whose commitments end before the window does, but at most
// maxLag before now. The ledger does not show whether they are late or had nothing to commit to.
func (b *backlog) addLagging(read samples.Reader, batch uint64, asked []string, w Window, now time.Time, maxLag time.Duration) error {
	all, err := read.Through(batch, asked, now, maxLag)
	for _, path := range asked {
		through, ok := all[path]
		if _, known := b.committed[path]; known || !ok || through.Unix() >= w.To || now.Sub(through) > maxLag {
			continue
		}
		b.committed[path] = committedPart{uint64(through.Unix()), uint64(w.To - w.From)}
		b.lagging = append(b.lagging, fmt.Sprintf("%s has committed up to %s only: it is %s behind, or has recorded nothing since",
			trimRole(path), through.Local().Format("15:04"), samples.Span(unixTime(uint64(w.To)).Sub(through))))
	}
	return err
}
