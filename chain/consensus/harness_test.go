package consensus

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/fstest"
	"time"

	"github.com/hashicorp/raft"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/internal/ledger"
	"statnet/chain/record"
	"statnet/config"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/testkit"
)

// harness is a cluster of verifiers in one process: loopback TCP for raft, plain
// calls for everything else.
type harness struct {
	t       testing.TB
	dir     string
	keys    *fsmtest.Ledger // has the same GENESIS; seals and approves for every node
	cluster *config.Cluster
	genesis []byte
	state   ledger.StateFactory
	log     *slog.Logger
	ids     []string
	acked   map[uint64]uint64 // leaf index by day, of the records sent by write

	mu    sync.Mutex
	addrs map[string]string // raft address of GENESIS -> where it listens now
	older map[string]bool   // same key -> whether it speaks the Raft of builds before protocol version 5
	nodes map[string]*member
	now   func() time.Time
	edit  func(*Config)   // of every node that is opened
	lies  map[string]liar // by id: the false responses that the node gives its peers

	joined record.GenesisVerifier // a verifier of no GENESIS, if its id is set
	ahead  atomic.Int64           // offset added to every node's clock, in ms
}

// member is a running node.
type member struct {
	*Node
	cancel context.CancelFunc
	done   chan struct{}
	err    error // of Run; after done
}

const testHeartbeat = 500 * time.Millisecond

func newHarness(t testing.TB, o fsmtest.Options, state ledger.StateFactory) *harness {
	t.Helper()
	h := newHarnessIn(t, t.TempDir(), o, state)
	for _, id := range h.ids {
		h.mark(id)
	}
	return h
}

// started returns a running cluster with looseState, after applying edit to
// each Config.
func started(t testing.TB, o fsmtest.Options, edit func(*Config)) *harness {
	t.Helper()
	h := newHarness(t, o, looseState)
	h.edit = edit
	h.start()
	return h
}

// newHarnessIn uses directories that may have been used before.
func newHarnessIn(t testing.TB, dir string, o fsmtest.Options, state ledger.StateFactory) *harness {
	t.Helper()
	l, start := fsmtest.New(t, o), time.Now()
	h := &harness{t: t, dir: dir, keys: l, cluster: l.Cluster, genesis: l.Leaves[0], state: state, log: slog.New(slog.DiscardHandler),
		acked: map[uint64]uint64{}, addrs: map[string]string{}, older: map[string]bool{}, nodes: map[string]*member{}, lies: map[string]liar{}}
	h.now = func() time.Time { return time.UnixMilli(fsmtest.StartMS + h.ahead.Load()).Add(time.Since(start)) }
	if os.Getenv("STATNET_TEST_LOG") != "" {
		h.log = slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelDebug}))
	}
	for _, v := range h.cluster.Verifiers {
		h.ids = append(h.ids, v.ID)
	}
	t.Cleanup(h.stopAll)
	return h
}

// played holds the files of a cluster that has run and stopped. It is created
// once for all tests.
type played struct {
	once  sync.Once
	files fstest.MapFS
	acked map[uint64]uint64
}

// harness returns such a cluster before its next start, an hour later.
func (p *played) harness(t *testing.T, o fsmtest.Options, work func(*harness)) *harness {
	t.Helper()
	p.once.Do(func() {
		h := newHarness(t, o, looseState)
		work(h)
		h.stopAll()
		p.files, p.acked = fstest.MapFS{}, h.acked
		err := fs.WalkDir(os.DirFS(h.dir), ".", func(path string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() {
				return err
			}
			data, err := os.ReadFile(filepath.Join(h.dir, path))
			p.files[path] = &fstest.MapFile{Data: data, Mode: 0o600}
			return err
		})
		must.OK(t, err)
	})
	dir := filepath.Join(t.TempDir(), "played")
	must.OK(t, os.CopyFS(dir, p.files))
	h := newHarnessIn(t, dir, o, looseState)
	h.ahead.Store(3600_000)
	h.acked = maps.Clone(p.acked)
	return h
}

func (h *harness) path(id string) string { return filepath.Join(h.dir, id) }

// mark makes a node's data directory the one GENESIS names.
func (h *harness) mark(id string) {
	h.t.Helper()
	v, _ := h.cluster.Verifier(id)
	must.OK(h.t, chain.WriteInstance(h.path(id), [16]byte(v.Instance)))
}

func (h *harness) config(id string) Config {
	h.t.Helper()
	l := testkit.Listen(h.t)
	var c Config
	dial := func(ctx context.Context, addr string) (net.Conn, error) {
		return h.dial(ctx, addr, c.tuning.legacyBuild)
	}
	c = Config{
		Dir: h.path(id), ID: id, Genesis: h.genesis, Cluster: h.cluster,
		RecordKey: fsmtest.Signer("verifier/" + id), CosignKey: fsmtest.CosignKey("verifier/" + id),
		Listener: l, Dial: dial, Peers: peers{h, id}, Now: h.now, Log: h.log, Heartbeat: testHeartbeat,
	}
	c.Limits.Rate = -1                                            // tests write faster than people
	c.Limits.Free = func() (int64, error) { return 1 << 40, nil } // the temporary folder may be small
	if id == h.joined.ID {
		c.Join = &h.joined
	}
	if h.edit != nil {
		h.edit(&c)
	}
	var addr string
	if v, ok := h.cluster.Verifier(id); ok {
		addr = v.Raft
	} else if c.Join != nil {
		addr = c.Join.Raft
	}
	h.mu.Lock()
	h.addrs[addr], h.older[addr] = l.Addr().String(), c.tuning.legacyBuild
	h.mu.Unlock()
	return c
}

// dial stands in for TLS, which refuses a peer with the other Raft protocol.
func (h *harness) dial(ctx context.Context, addr string, older bool) (net.Conn, error) {
	h.mu.Lock()
	real, ok := h.addrs[addr], h.older[addr] == older
	h.mu.Unlock()
	if !ok {
		return nil, errors.New("no application protocol")
	}
	return new(net.Dialer).DialContext(ctx, "tcp", real)
}

// tryOpen opens a node without running it.
func (h *harness) tryOpen(id string, edits ...func(*Config)) (*Node, error) {
	h.t.Helper()
	cfg := h.config(id)
	for _, edit := range edits {
		edit(&cfg)
	}
	n, err := open(cfg, h.state)
	if err != nil {
		_ = cfg.Listener.Close()
	}
	return n, err
}

// open is tryOpen of a node that must open. It is closed when the test ends, if not before.
func (h *harness) open(id string) *Node {
	h.t.Helper()
	n, err := h.tryOpen(id)
	must.OK(h.t, err)
	h.t.Cleanup(func() { _ = n.Close() })
	return n
}

// with opens a node for the duration of f.
func (h *harness) with(id string, f func(*Node)) {
	h.t.Helper()
	n := h.open(id)
	f(n)
	must.OK(h.t, n.Close())
}

// start opens and runs nodes, all of them if none is named.
func (h *harness) start(ids ...string) {
	h.t.Helper()
	if ids == nil {
		ids = h.ids
	}
	for _, id := range ids {
		n, err := h.tryOpen(id)
		must.OK(h.t, err)
		ctx, cancel := context.WithCancel(context.Background())
		m := &member{Node: n, cancel: cancel, done: make(chan struct{})}
		h.mu.Lock()
		h.nodes[id] = m
		h.mu.Unlock()
		go func() {
			defer close(m.done)
			for m.err = n.Run(ctx); errors.Is(m.err, ErrUpgraded) || errors.Is(m.err, ErrReturnAgain); m.err = n.Run(ctx) {
				if m.err = ctx.Err(); m.err != nil {
					m.err = nil
					return
				}
				if n, m.err = h.tryOpen(id); m.err != nil {
					return
				}
				h.mu.Lock()
				m.Node = n
				h.mu.Unlock()
			}
		}()
	}
}

// end stops a node and returns Run's error.
func (h *harness) end(id string) error {
	h.t.Helper()
	h.mu.Lock()
	m := h.nodes[id]
	delete(h.nodes, id)
	h.mu.Unlock()
	if m == nil {
		return nil
	}
	m.cancel()
	<-m.done
	return m.err
}

// stop stops nodes and requires that they exit without an error.
func (h *harness) stop(ids ...string) {
	h.t.Helper()
	for _, id := range ids {
		if err := h.end(id); err != nil {
			h.t.Errorf("stop %s: %v", id, err)
		}
	}
}

func (h *harness) stopAll() { h.stop(h.ids...) }

func (h *harness) node(id string) *Node {
	h.mu.Lock()
	defer h.mu.Unlock()
	if m := h.nodes[id]; m != nil {
		return m.Node
	}
	return nil
}

// running lists the nodes that run.
func (h *harness) running() []string {
	return slices.DeleteFunc(slices.Clone(h.ids), func(id string) bool { return h.node(id) == nil })
}

// leader waits for a node that leads and has applied all earlier entries.
func (h *harness) leader() (leader string) {
	h.t.Helper()
	h.eventually("a leader", func() bool {
		return slices.ContainsFunc(h.running(), func(id string) bool {
			leader = id
			return h.node(id).Status().Raft == "Leader"
		})
	})
	return leader
}

// after returns the next verifier, wrapping around.
func (h *harness) after(id string) string { return h.ids[(slices.Index(h.ids, id)+1)%len(h.ids)] }

// eventually polls a condition; tests of raft have no clock of their own.
func (h *harness) eventually(what string, cond func() bool) {
	h.t.Helper()
	testkit.Eventually(h.t, what, cond)
}

// all waits until cond holds of these nodes, or of all that run if none is named.
func (h *harness) all(what string, cond func(*Node) bool, ids ...string) {
	h.t.Helper()
	if ids == nil {
		ids = h.running()
	}
	h.eventually(what, func() bool { return !slices.ContainsFunc(ids, func(id string) bool { return !cond(h.node(id)) }) })
}

// audit seals a cheap record; the loose state accepts one a day of each signer.
func (h *harness) audit(path string, day uint64, fill ...byte) []byte {
	h.t.Helper()
	a := &record.Audit{Day: day}
	copy(a.Digest[:], fill)
	return h.keys.Seal(path, a)
}

// roster returns a signed ROSTER that the first verifiers have approved.
func (h *harness) roster(by string, body record.RosterBody, approvals int) []byte {
	h.t.Helper()
	return h.keys.Seal(by, &record.Roster{Body: body, Approvals: h.keys.Approve(record.TypeRoster, body, h.keys.Verifiers[:approvals]...)})
}

// write submits gw-1's record of a day, and remembers its leaf for checkAcked.
func (h *harness) write(id string, day uint64) uint64 {
	h.t.Helper()
	h.acked[day] = h.submit(id, h.audit("gateway/gw-1", day))
	return h.acked[day]
}

// writeDays calls write for the days before to, and returns the last leaf.
func (h *harness) writeDays(id string, from, to uint64) (last uint64) {
	h.t.Helper()
	for day := from; day < to; day++ {
		last = h.write(id, day)
	}
	return last
}

// submit sends a leaf until it is acknowledged.
func (h *harness) submit(id string, leaf []byte) uint64 {
	h.t.Helper()
	index, err := h.node(id).Submit(testkit.Within(h.t, testkit.Patience), leaf)
	if err != nil {
		h.t.Fatalf("submit at %s: %v", id, err)
	}
	return index
}

// cosigned waits until these nodes, or all running ones, have a quorum-cosigned
// checkpoint over size.
func (h *harness) cosigned(size uint64, ids ...string) {
	h.t.Helper()
	h.all(fmt.Sprintf("checkpoint over %d leaves", size), func(n *Node) bool { return n.Status().Cosigned >= size }, ids...)
}

// checkAcked waits until these nodes, or all that run, agree and hold every acknowledged
// leaf where it was.
func (h *harness) checkAcked(ids ...string) {
	h.t.Helper()
	if ids == nil {
		ids = h.running()
	}
	for day, index := range h.acked {
		want := h.audit("gateway/gw-1", day)
		h.all("all leaves", func(n *Node) bool { return n.Size() > index }, ids...)
		for _, id := range ids {
			if leaf, err := h.node(id).Leaf(index); err != nil || !bytes.Equal(leaf, want) {
				h.t.Errorf("%s: leaf %d is not what was acknowledged: %v", id, index, err)
			}
		}
	}
	h.all("equal roots", func(n *Node) bool { return n.Status().Root == h.node(ids[0]).Status().Root }, ids...)
}

// reader is a copy that follows some of the nodes.
func (h *harness) reader(file string, build ledger.StateFactory, ids ...string) *chain.Follower {
	h.t.Helper()
	cfg := chain.FollowerConfig{Genesis: h.genesis, Cluster: h.cluster, File: file, Log: h.log, NewState: build}
	for _, id := range ids {
		cfg.Sources = append(cfg.Sources, nodeSource{h, id})
	}
	f, err := chain.NewFollower(cfg)
	must.OK(h.t, err)
	h.t.Cleanup(func() { _ = f.Close() })
	return f
}

// lastIndex is where a node's raft log ends.
func (h *harness) lastIndex(id string) uint64 {
	h.t.Helper()
	index, err := h.node(id).store.LastIndex()
	must.OK(h.t, err)
	return index
}

// entry is one of a node's raft log.
func (h *harness) entry(id string, index uint64) (l raft.Log) {
	h.t.Helper()
	must.OK(h.t, h.node(id).store.GetLog(index, &l))
	return l
}

// voters are those of GENESIS.
func (n *Node) voters() raft.Configuration {
	return raft.Configuration{Servers: serversOf(n.replica.Genesis[0].Verifiers)}
}

// looseState is the real state machine, except that it accepts AUDIT and
// EVIDENCE records from any signer. They are small and independent, and need no
// key generation.
func looseState(cluster *config.Cluster) (*fsm.State, ledger.StepFunc) {
	seen := map[record.Hash]uint64{}
	hash := map[record.Hash]record.Hash{}
	return fsm.NewReplay(cluster), func(s *fsm.State, index uint64, e record.Envelope) (fsm.Result, error) {
		if e.Type != record.TypeAudit && e.Type != record.TypeEvidence {
			return s.StepRecord(index, e)
		}
		key, leaf := e.IdemKey(), e.Raw
		if old, ok := seen[key]; ok {
			if hash[key] != record.LeafHash(leaf) {
				return fsm.Result{}, &fsm.Refusal{Code: fsm.Conflict}
			}
			return fsm.Result{Index: old, Duplicate: true}, nil
		}
		pub, _ := cluster.RecordKey(e.Signer)
		if err := e.Verify(s.Origin(), ed25519.PublicKey(pub)); err != nil {
			return fsm.Result{}, &fsm.Refusal{Code: fsm.BadSignature, Text: err.Error()}
		}
		seen[key], hash[key] = index, record.LeafHash(leaf)
		return fsm.Result{Index: index, Leaf: leaf, Type: e.Type}, nil
	}
}
