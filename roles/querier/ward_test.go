package querier

import (
	"context"
	"crypto/sha256"
	"errors"
	"log/slog"
	"slices"
	"testing"
	"time"

	"statnet/chain"
	"statnet/chain/disclosure"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/crypto/he"
	"statnet/test/fsmtest"
	"statnet/test/testkit"
	"statnet/wire"
)

// ward is a cluster without a network: verifiers that keep a ledger in memory, and
// servers that only take note of what they are told.
type ward struct {
	*fsmtest.Verifiers
	l       *fsmtest.Ledger
	refuse  []error              // what Submit says first, one after the other
	taken   []*record.Query      // questions that Submit took
	down    []string             // servers that do not answer
	away    int                  // verifiers that do not answer
	ailing  []string             // what is wrong with some that do
	shown   []byte               // the checkpoint that verifiers show when asked for it; nil for their own
	planner int                  // how often RotatePlanner was called
	onAsked func(id record.Hash) // plays the other roles once a question is on the ledger
}

// newWard has a collective key.
func newWard(t *testing.T) (*ward, *Querier) {
	t.Helper()
	l := fsmtest.New(t, fsmtest.Options{})
	l.Keygen()
	return wardOf(t, l)
}

func wardOf(t *testing.T, l *fsmtest.Ledger) (*ward, *Querier) {
	t.Helper()
	w := &ward{Verifiers: l.Serve(), l: l}
	w.Take = w.take
	hctx, err := he.New(he.Std4096())
	if err != nil {
		t.Fatal(err)
	}
	f := w.follower(t)
	return w, &Querier{ID: "dr-a", Dir: t.TempDir(), Cluster: w.l.Cluster, Origin: w.l.State.Origin(), Policy: f.Policy(1),
		Signer: fsmtest.Signer("querier/dr-a"), Ledger: f, Verifiers: w, ServerUp: w.up, HE: hctx, Now: w.now, Log: slog.New(slog.DiscardHandler)}
}

// follower is the copy of the ledger that one process has.
func (w *ward) follower(t *testing.T) *chain.Follower {
	t.Helper()
	f, err := chain.NewFollower(chain.FollowerConfig{Genesis: w.l.Leaves[0], Cluster: w.l.Cluster, Sources: []chain.Source{w}, Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := f.Close(); err != nil {
			t.Error(err)
		}
	})
	return f
}

func (w *ward) now() (now time.Time) {
	w.View(func(*fsm.State) { now = time.UnixMilli(int64(w.l.NowMS)) })
	return now
}

// settle has honest verifiers keep the list of a question's answers, and decide.
func (w *ward) settle(id record.Hash, list []byte) {
	w.Blobs[sha256.Sum256(list)] = list
	w.l.Settle(id, list)
	w.l.Cut(20)
}

// complete has a question about the hour up to 11:10 that all gateways have answered.
func (w *ward) complete() record.Hash {
	id := w.l.Ask(w.l.QueryRecord())
	list := w.l.Tally(id, honest(w.l, id, w.l.Gateways...), record.Hash{1}, record.Hash{2})
	w.Blobs[sha256.Sum256(list)] = list
	w.l.End(id)
	return id
}

// holdBatches has verifiers keep the lists that BATCHes name.
func (w *ward) holdBatches() {
	for _, leaf := range w.l.Leaves {
		if e, err := record.Decode(leaf); err == nil && e.Type == record.TypeBatch {
			list := e.Payload.(*record.Batch).Body.List
			w.Blobs[list] = w.l.Index.List(list)
		}
	}
}

// followed lets a querier's copy of the ledger read all that there is.
func (w *ward) followed(t *testing.T, q *Querier) {
	t.Helper()
	stop := testkit.Go(t, q.Ledger.Run)
	err := q.Ledger.Until(t.Context(), func(s *fsm.State) bool { return s.Size() == w.size() })
	if ran := stop(); err != nil {
		t.Fatal(err, ran)
	}
}

func (w *ward) size() (n uint64) {
	w.View(func(s *fsm.State) { n = s.Size() })
	return n
}

// take is what the verifiers do with a question.
func (w *ward) take(leaf []byte) (_ uint64, err error) {
	if len(w.refuse) > 0 {
		err, w.refuse = w.refuse[0], w.refuse[1:]
		return 0, err
	}
	res, err := w.Apply(leaf)
	if err != nil {
		return 0, err
	}
	w.View(func(*fsm.State) { w.taken = append(w.taken, w.l.Query(res.Query).Record) })
	if w.onAsked != nil {
		w.onAsked(res.Query)
	}
	return res.Index, nil
}

// hold has verifiers keep the answers of a list as they were handed in: what those name is no
// blob any more.
func (w *ward) hold(list []byte) {
	all, err := record.DecodeReplies(list)
	if err != nil {
		w.l.T.Fatal(err)
	}
	for _, r := range all {
		for _, leaf := range r.Answers {
			e, _ := record.Decode(leaf)
			item := wire.Item{Leaf: leaf}
			for _, p := range e.Payload.(*record.Answer).Parts {
				item.Blobs = append(item.Blobs, w.Blobs[p.Ciphertext], w.Blobs[p.Proof])
				delete(w.Blobs, p.Ciphertext)
				delete(w.Blobs, p.Proof)
			}
			w.Items[sha256.Sum256(leaf)] = item
		}
	}
}

func (w *ward) Plan(_ context.Context, query []byte) (plan []byte, err error) {
	q, err := record.DecodePayload(record.TypeQuery, query)
	if err != nil {
		return nil, err
	}
	w.View(func(s *fsm.State) {
		planner := disclosure.NewPlanner(w.l.Index)
		for _, released := range s.Told(0) {
			_ = planner.Load(w.Blobs[released.List()]) // Plan reports a list that it lacks
		}
		first, repeats := s.Query(q.(*record.Query).After)
		if repeats {
			if err = first.Take(w.Blobs[first.List()]); err != nil {
				return
			}
		}
		p, refused := planner.Plan(s, "querier/dr-a", q.(*record.Query), first)
		if err = refused; err == nil {
			plan, err = p.Marshal()
		}
	})
	return plan, err
}

func (w *ward) RotatePlanner() { w.planner++ }

func (w *ward) Reachable(context.Context) (int, []string) {
	return len(w.l.Verifiers) - w.away, w.ailing
}

func (w *ward) Checkpoints(ctx context.Context) [][]byte {
	if w.shown != nil {
		return [][]byte{w.shown}
	}
	return w.Verifiers.Checkpoints(ctx)
}

func (w *ward) up(_ context.Context, id string) error {
	if slices.Contains(w.down, id) {
		return errors.New("connection refused")
	}
	return nil
}
