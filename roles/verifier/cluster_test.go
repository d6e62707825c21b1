package verifier

import (
	"context"
	"errors"
	"log/slog"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/answers"
	"statnet/chain/blob"
	"statnet/chain/consensus"
	"statnet/chain/record"
	"statnet/chain/samples"
	"statnet/test/fsmtest"
	"statnet/wire"
)

// cluster runs all verifiers in one testing/synctest bubble. They share one ledger
// and have their own files. Ciphertexts and shares are real.
type cluster struct {
	*verifierUnderTest // its keys, also without proofs

	t       *testing.T
	live    *fsmtest.Live
	now     func() time.Time
	members []*member
	behind  atomic.Value // ids of the verifiers that get no list of commitments, as a string

	open    sync.WaitGroup                       // servers at work
	deliver func(server int, share answers.Item) // in place of handing it in to all; nil: that
	sent    sync.Map                             // ciphertexts by digest
}

// member is a verifier of the cluster, which can be stopped and started again.
type member struct {
	c    *cluster
	id   string
	dir  string
	on   atomic.Pointer[Verifier] // nil: it does not run
	next *Verifier                // to serve calls
	stop context.CancelFunc

	mu    sync.Mutex     // guards on and calls together
	calls sync.WaitGroup // of others, that it answers

	serves chan bool  // closed once it does
	done   chan error // of Run

	writes atomic.Int64 // left until it is killed; 0: it is not
	kills  atomic.Int64

	hangs  atomic.Bool // calls to it are never answered
	mute   atomic.Bool // it requests no approvals
	double atomic.Pointer[approver]

	lastSeen sync.Map // times, by the paths of the gateways that are not connected to it
}

// approver answers other verifiers in the place of one.
type approver = func(ctx context.Context, by string, t record.Type, body []byte) ([]byte, error)

func (m *member) approves(how approver) { m.double.Store(&how) }

// inCluster runs a test with a cluster of its own.
func inCluster(t *testing.T, o fsmtest.Options, test func(*testing.T, *cluster)) {
	synctest.Test(t, func(t *testing.T) { test(t, newCluster(t, o)) })
}

// runCluster is inCluster for a row of a table.
func runCluster(t *testing.T, name string, o fsmtest.Options, test func(*testing.T, *cluster)) {
	t.Run(name, func(t *testing.T) { inCluster(t, o, test) })
}

// newCluster returns a cluster with a key, a querier and all verifiers running. prepare runs
// before they start.
func newCluster(t *testing.T, o fsmtest.Options, prepare ...func(*cluster)) *cluster {
	t.Helper()
	c := &cluster{t: t, verifierUnderTest: newVerifierOf(t, o)}
	l := c.l
	if o.Proofs {
		c.keygen(t, nil)
		l.Confirm()
		l.Sample(l.LastEpoch()-13, l.LastEpoch())
		l.Cut(1000)
	} else {
		c.key = c.keyOf(t, 1)
		l.Keygen()
	}
	c.querierKey = orFatal(c.HE.NewQuerierKey(1))(t)
	c.put(t, c.querierKey.Public().Blob())
	c.live = c.ledger.Live
	base, began := l.NowMS, time.Now()
	c.now = func() time.Time { return time.UnixMilli(int64(base)).Add(time.Since(began)) }
	for _, path := range l.Verifiers {
		_, id, _ := record.SplitPath(path)
		c.members = append(c.members, &member{c: c, id: id, dir: t.TempDir()})
	}
	for _, f := range prepare {
		f(c)
	}
	for _, m := range c.members {
		m.start()
	}
	if o.Proofs {
		time.Sleep(2 * indexRetry) // the first verifiers had no peer to fetch commitments from
	}
	t.Cleanup(func() {
		c.open.Wait()
		for _, m := range c.members {
			m.halt()
		}
	})
	return c
}

// lacks reports whether a member gets no list of commitments.
func (c *cluster) lacks(id string) bool {
	ids, _ := c.behind.Load().(string)
	return strings.Contains(ids, id)
}

// start runs the verifier on its files.
func (m *member) start() {
	t := m.c.t
	life := &life{m: m}
	store := orFatal(answers.Open(filepath.Join(m.dir, "answers"), func(int64) error { return life.write() }))(t)
	blobs := orFatal(blob.Open(filepath.Join(m.dir, "blobs"), 1<<30))(t)
	orFatal(0, m.c.blobs.Each(func(d blob.Digest) error { // of keys
		return blobs.Put(d, orFatal(m.c.blobs.Get(d, blob.MaxBlob))(t))
	}))(t)
	v := &Verifier{ID: m.id, Cluster: m.c.Cluster, Origin: m.c.Origin, Signer: fsmtest.Signer("verifier/" + m.id),
		Ledger: &memory{Live: m.c.live, blobs: blobs, now: m.c.now, write: life.write}, Peers: link{m.c, m}, Serve: m.serve, HE: m.c.HE, Index: orFatal(samples.Open(filepath.Join(m.dir, "commitments.db")))(t), Proofs: m.c.checkerDouble, Answers: store, KeepAnswers: consensus.DefaultRetention, Now: m.c.now, Dir: m.dir, AbsentFor: m.absentFor,
		Log: slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelDebug})).With("v", m.id)}
	ctx, cancel := context.WithCancel(context.Background())
	m.stop, m.done, m.next, m.serves = cancel, make(chan error, 1), v, make(chan bool)
	go func() { m.done <- v.Run(ctx) }()
	<-m.serves
}

// serve lets the others call it.
func (m *member) serve(ctx context.Context) error {
	m.on.Store(m.next)
	close(m.serves)
	<-ctx.Done()
	return ctx.Err()
}

// halt stops the verifier, which loses everything that it has not written.
func (m *member) halt() {
	m.mu.Lock()
	was := m.on.Swap(nil)
	m.mu.Unlock()
	if was == nil {
		return
	}
	m.stop()
	if err := <-m.done; err != nil && !errors.Is(err, context.Canceled) {
		m.c.t.Errorf("%s: %v", m.id, err)
	}
	m.calls.Wait()
}

// answers reports whether v is still running. If so, the caller must mark calls as done.
func (m *member) answers(v *Verifier) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.on.Load() != v {
		return false
	}
	m.calls.Add(1)
	return true
}

// link is how a member reaches the others.
type link struct {
	c    *cluster
	from *member
}

func (l link) to(ctx context.Context, id string) (*Verifier, *member, error) {
	for _, m := range l.c.members {
		v := m.on.Load()
		if m.id != id || v == nil {
			continue
		}
		if m.hangs.Load() {
			<-ctx.Done()
			return nil, nil, ctx.Err()
		}
		return v, m, nil
	}
	return nil, nil, errors.New("connection refused")
}

// Blob implements Peers.
func (l link) Blob(ctx context.Context, id string, digest []byte, _ int64) ([]byte, error) {
	v, _, err := l.to(ctx, id)
	if err != nil {
		return nil, err
	}
	if l.c.l.Index != nil { // it has the lists of BATCHes that no member has proposed, too
		if list := l.c.l.Index.List(record.Hash(digest)); list != nil && l.c.lacks(l.from.id) {
			return nil, blob.ErrNotFound
		} else if list != nil {
			return list, nil
		}
	}
	return v.localBlob(record.Hash(digest))
}

// Approve implements Peers.
func (l link) Approve(ctx context.Context, id string, t uint16, body []byte) ([]byte, error) {
	time.Sleep(time.Microsecond) // lets a submission reach every verifier before a quorum declares it late
	v, m, err := l.to(ctx, id)
	if err != nil {
		return nil, err
	}
	if l.from.mute.Load() {
		return nil, errors.New("does not ask")
	}
	if double := m.double.Load(); double != nil {
		return (*double)(ctx, l.from.id, record.Type(t), body)
	}
	if !m.answers(v) {
		return nil, errors.New("connection refused")
	}
	defer m.calls.Done()
	signed, err := v.approveRecord(ctx, l.from.id, record.Type(t), body)
	return signed, errors.Join(err, v.Ledger.(*memory).write())
}

// Handed implements Peers.
func (l link) Handed(ctx context.Context, id string, queryID record.Hash) (ids []record.Hash, err error) {
	v, _, err := l.to(ctx, id)
	if err != nil {
		return nil, err
	}
	all, err := service{v: v}.Handed(ctx, queryID[:])
	for _, d := range all {
		ids = append(ids, record.Hash(d))
	}
	return ids, err
}

// GetHanded implements Peers.
func (l link) GetHanded(ctx context.Context, id string, queryID record.Hash, ids []record.Hash, got func(wire.Item) error) error {
	v, _, err := l.to(ctx, id)
	if err != nil {
		return err
	}
	var all [][]byte
	for _, d := range ids {
		all = append(all, d[:])
	}
	return service{v: v}.GetHanded(ctx, queryID[:], all, got)
}
