package querier

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/chain/samples"
)

const (
	// paceTimeout bounds the search for gateways whose commitments are behind.
	paceTimeout = 5 * time.Second

	// longestLag bounds the routine delay of a gateway's commitments. A forecast takes a gateway whose
	// commitments end earlier than this before now, and do not advance, to have recorded nothing since.
	longestLag = time.Hour
)

// backlog describes the gateways whose commitments end before a window does. It says how long a gateway
// will take to catch up, and forecasts the omissions where no answer states them.
type backlog struct {
	through    map[string]uint64 // end of the newest accepted epoch in Unix seconds, by gateway path
	catchingUp map[string]string // a warning about each of them that is proving its past
	left       time.Duration     // the longest of the estimates until they have caught up; 0 if there is none
}

// warnings returns the warnings about the gateways that are catching up.
func (b backlog) warnings() []string { return slices.Compact(sortedValues(b.catchingUp)) }

// catchUpWarnings returns the warnings about gateways that are catching up; see [Querier.findBacklog].
func (q *Querier) catchUpWarnings(ctx context.Context, asked []string, w Window, below uint64, now time.Time) []string {
	return q.findBacklog(ctx, asked, w, below, now, 0).warnings()
}

// applyTo returns a copy of a query in which the answers of the late gateways omit the time to which
// they have not committed.
func (b backlog) applyTo(query *fsm.Query) *fsm.Query {
	out := *query
	out.Answers = maps.Clone(query.Answers)
	for path, through := range b.through {
		if query.Answers[path] == nil {
			continue
		}
		a := *query.Answers[path]
		a.Record = &record.Answer{}
		for _, x := range query.SegmentsAt(path) {
			if x.To > through {
				a.Record.Omissions = append(a.Record.Omissions, record.Omission{Patient: x.Patient, From: max(x.From, through), To: x.To, Cause: record.CauseNotCommitted})
			}
		}
		out.Answers[path] = &a
	}
	return &out
}

// backlogAt returns the backlog at the time when a query was logged.
func (q *Querier) backlogAt(ctx context.Context, query *fsm.Query) backlog {
	if !query.Proven() {
		return backlog{}
	}
	w := Window{int64(query.Record.From), int64(query.Record.To)}
	maxLag := longestLag
	if query.Has(fsm.Stays) { // its answers say which gateways lag
		maxLag = 0
	}
	return q.findBacklog(ctx, query.Asked, w, query.Leaf, time.UnixMilli(int64(query.T0)), maxLag)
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
	b := backlog{through: map[string]uint64{}, catchingUp: map[string]string{}}
	switch {
	case !proven, batch == 0 && before: // commitments from before the upgrade to protocol version 5 remain valid
		return b
	case batch == 0:
		for _, path := range asked {
			b.through[path], b.catchingUp[path] = 0, "no gateway has committed to any heartbeats yet"
		}
		return b
	}
	ctx, cancel := context.WithTimeout(ctx, paceTimeout)
	defer cancel()
	read := q.sampleReader(ctx)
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
		part := "a part"
		if d, ok := has[path]; ok {
			part = samples.Span(d)
		} else if err == nil {
			part = "nothing"
		}
		b.through[path], b.left = uint64(all[path].Through.Unix()), max(b.left, time.Duration(all[path].Left)*time.Second)
		b.catchingUp[path] = fmt.Sprintf("%s has committed %s of the %s asked for, and is catching up: %s", trimRole(path), part, samples.Span(to.Sub(from)), all[path].Rest())
	}
	return err
}

// addLagging adds the other gateways whose commitments end before the window does, but at most
// maxLag before now. The ledger does not show whether they are late or had nothing to commit to.
func (b *backlog) addLagging(read samples.Reader, batch uint64, asked []string, w Window, now time.Time, maxLag time.Duration) error {
	all, err := read.Heads(batch, asked, now, maxLag)
	for _, path := range asked {
		head, ok := all[path]
		if _, known := b.through[path]; known || !ok || head.Idle {
			continue
		}
		if head.Through.Unix() < w.To && now.Sub(head.Through) <= maxLag {
			b.through[path] = uint64(head.Through.Unix())
		}
	}
	return err
}

// A query to a new cluster waits for what is about to be ready. The wait counts against its timeout.

// shortestTimeout is the least time that a query keeps for itself after a wait.
const shortestTimeout = 10 * time.Second

// afterWaiting returns the request with the time that is left of its timeout.
func (r Request) afterWaiting(waited time.Duration) Request {
	r.Timeout = max(r.Timeout-waited.Truncate(time.Second), min(r.Timeout, shortestTimeout))
	return r
}

// waitForFirstKey blocks until the ledger accepts queries. While the servers generate the cluster's first
// collective key, it waits for up to three quarters of the timeout, and returns the request with the rest.
func (q *Querier) waitForFirstKey(ctx context.Context, ask Request) (Request, error) {
	elapsed := q.Ledger.Stopwatch()
	err := q.waitUntil(ctx, contactTimeout, acceptsQueries)
	rest := ask.Timeout*3/4 - elapsed()
	if err != nil && rest > 0 && q.isGeneratingFirstKey(ctx) {
		q.Log.Info("waiting for the servers to generate the collective key", "at_most", rest.Round(time.Second))
		err = q.waitUntil(ctx, rest, acceptsQueries)
		ask = ask.afterWaiting(elapsed())
	}
	return ask, q.ledgerWaitError(ctx, err)
}

// isGeneratingFirstKey reports whether the cluster runs and has no collective key yet. A querier that has
// never reached a verifier has no key in its ledger copy either, however old the cluster is.
func (q *Querier) isGeneratingFirstKey(ctx context.Context) bool {
	if ctx.Err() != nil || q.firstKeyError() == nil {
		return false
	}
	up := q.Verifiers.Reachable(ctx).Up
	return up > 0
}

// waitForBacklog blocks while gateways prove heartbeats that a query needs, and returns the request with
// the rest of its timeout. It gives up when the request's patience ends, or as soon as the gateways' pace
// shows that they need longer. The result then states what it lacks.
func (q *Querier) waitForBacklog(ctx context.Context, ask Request) Request {
	var waited time.Duration
	for began := time.Now(); time.Until(ask.patience) > 0 && ctx.Err() == nil; waited = time.Since(began) {
		var batch uint64
		var proven bool
		q.Ledger.View(func(s *fsm.State) {
			key, active := s.CurrentKey()
			batch, proven = s.LastBatch(), active && key.Proven()
		})
		if !proven || !q.catchesUpInTime(ctx, ask) { // without a proven key, answers need no commitments
			break
		}
		rest := time.Until(ask.patience)
		if waited == 0 {
			q.Log.Info("waiting for gateways to prove their heartbeats", "at_most", rest.Round(time.Second))
		}
		_ = q.waitUntil(ctx, rest, func(s *fsm.State) bool { return s.LastBatch() != batch }) // the loop sees why it has ended
	}
	return ask.afterWaiting(waited)
}

// catchesUpInTime reports whether gateways are proving heartbeats that a query needs, and may finish within
// its patience.
func (q *Querier) catchesUpInTime(ctx context.Context, ask Request) bool {
	q.refreshPolicy()
	p, err := q.newDraft(ask, record.RoleServer+"/"+q.Cluster.Servers[0].ID)
	if err != nil { // planning will report it
		return false
	}
	late := q.findBacklog(ctx, p.plan.Asked, p.window, math.MaxUint64, q.Now(), 0)
	return len(late.catchingUp) > 0 && late.left <= time.Until(ask.patience)
}
