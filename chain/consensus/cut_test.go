package consensus

import (
	"bytes"
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"statnet/chain/fsm"
	"statnet/chain/internal/ledger"
	"statnet/chain/internal/ledgertest"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

func TestCutClock(t *testing.T) {
	const now = 1_000_000
	tests := []struct {
		name  string
		clock cutClock
		view  cutView
		want  int64
	}{
		{"no CUT yet", cutClock{}, cutView{}, now},
		{"nothing to do", cutClock{}, cutView{last: 5}, now + 300_000},
		{"an event with the CUT", cutClock{}, cutView{last: 5, wants: true, busy: true}, now + 20},
		{"an event 20 ms after the CUT", cutClock{last: 5, cutAt: now - 20}, cutView{last: 5, wants: true, busy: true}, now},
		{"an event 15 ms after the CUT", cutClock{last: 5, cutAt: now - 15}, cutView{last: 5, wants: true, busy: true}, now + 5},
		{"a lone record with the CUT", cutClock{last: 4, cutAt: now - 40}, cutView{last: 5, alone: true}, now},
		{"a lone record with two CUTs in 30 ms", cutClock{last: 4, cutAt: now - 30}, cutView{last: 5, alone: true}, now + 10},
		{"a lone record with two CUTs at once", cutClock{last: 4, cutAt: now}, cutView{last: 5, alone: true}, now + 20},
		{"a start after an outage", cutClock{}, cutView{last: 5, late: true}, now + 20},
		{"leaves", cutClock{}, cutView{last: 5, busy: true}, now + 1000},
		{"leaves for 900 ms", cutClock{last: 5, cutAt: now - 2000, busyAt: now - 900}, cutView{last: 5, busy: true}, now + 100},
		{"an attempt failed just now", cutClock{last: 5, cutAt: now - 500, triedAt: now}, cutView{last: 5, wants: true}, now + 200},
		{"the clock was set back an hour", cutClock{last: 5, cutAt: now + 3_600_000, triedAt: now + 3_600_000}, cutView{last: 5, wants: true}, now + 200},
		{"another node's CUT resets all", cutClock{last: 4, cutAt: now - 500, triedAt: now}, cutView{last: 5}, now + 300_000},
	}
	for _, tt := range tests {
		if got := tt.clock.nextDue(tt.view, now); got != tt.want {
			t.Errorf("%s: due at now%+d ms, want now%+d", tt.name, got-now, tt.want-now)
		}
	}
}

// TestClaim checks that a clock reading is given only for the newest CUT, and
// that a node signs only one CUT after it. A second one with other claims would
// be evidence of equivocation.
func TestClaim(t *testing.T) {
	t.Parallel()
	h := started(t, fsmtest.Options{}, nil)
	h.cosigned(2)
	n := h.node("v1")
	last := n.cutView().last
	data, err := n.Claim(context.Background(), last)
	must.OK(t, err)
	c, err := record.ParseClaim(data)
	if err != nil || c.Verify(n.replica.Origin, last, []byte(n.replica.Genesis[0].Verifiers[0].RecordKey[:])) != nil {
		t.Errorf("claim does not verify: %v", err)
	}
	first, err := n.loadOrSealCut(t.Context(), last, clocksWait)
	must.OK(t, err)
	if again, err := n.loadOrSealCut(t.Context(), last, clocksWait); err != nil || string(again) != string(first) {
		t.Errorf("second CUT after leaf %d differs from the first (%v)", last, err)
	}
	h.write("v1", 1) // brings another CUT within a second
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	must.OK(t, n.Until(ctx, func(s *fsm.State) bool { return s.LastCut() > last }))
	_, err = n.Claim(ctx, last)
	must.Is(t, err, ErrLaterCut)
	cancel()
	if _, err := n.Claim(ctx, last+1000); !errors.Is(err, context.Canceled) {
		t.Errorf("claim for a CUT to come: %v, want to wait for it", err)
	}
}

// slowClocks delays clock readings as a busy machine does.
type slowClocks struct {
	Peers
	by time.Duration
}

// ClaimTime implements Peers.
func (s slowClocks) ClaimTime(ctx context.Context, id string, previous uint64) ([]byte, error) {
	select {
	case <-time.After(s.by):
		return s.Peers.ClaimTime(ctx, id, previous)
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// TestSlowClocks checks that ledger time still advances, though late, when every verifier is slow.
func TestSlowClocks(t *testing.T) {
	level.SkipIfQuick(t)
	t.Parallel()
	h := started(t, fsmtest.Options{}, func(c *Config) { c.Peers = slowClocks{c.Peers, refreshWait + 100*time.Millisecond} })
	h.cosigned(2)
}

// TestOneCutForAll checks that records that wait for fresh ledger time share one CUT.
func TestOneCutForAll(t *testing.T) {
	level.SkipIfQuick(t)
	t.Parallel()
	h := started(t, fsmtest.Options{}, nil)
	index := h.write("v2", 1)
	h.cosigned(index + 1)
	leader := h.node(h.leader())
	before := len(leavesOf(t, leader))
	h.ahead.Store(60_000) // less than the idle interval
	l := fsmtest.NewCluster(t, h.cluster)
	l.Keygen()
	var got int
	h.eventually("CUT", func() bool { // on a busy machine the clocks may come too late for the first 20
		var records sync.WaitGroup
		for i := range uint64(20) {
			q := *l.QueryRecord()
			q.Nonce[0] = byte(i)
			leaf := l.Seal("querier/dr-a", &q)
			records.Go(func() {
				if _, err := leader.Submit(t.Context(), leaf); err == nil {
					t.Error("a QUERY without a key was accepted: this test would count it")
				}
			})
		}
		records.Wait()
		got = len(leavesOf(t, leader)) - before
		return got > 0
	})
	if got != 1 {
		t.Errorf("%d CUTs for 20 records at once, want 1", got)
	}
}

// heldConn is a Raft connection that calls hold before each write.
type heldConn struct {
	net.Conn
	hold func(data []byte)
}

func (c heldConn) Write(data []byte) (int, error) {
	c.hold(data)
	return c.Conn.Write(data)
}

// TestACutDoesNotWaitForItsRecord keeps a QUERY from the followers. The leader must store its CUT and
// append it behind the QUERY, but may apply neither.
func TestACutDoesNotWaitForItsRecord(t *testing.T) {
	level.SkipIfQuick(t)
	t.Parallel()
	nonce := [16]byte([]byte("a nonce to watch"))
	held, release := context.WithCancel(t.Context())
	defer release()
	h := started(t, fsmtest.Options{}, func(c *Config) {
		dial := c.Dial
		c.Dial = func(ctx context.Context, address string) (net.Conn, error) {
			conn, err := dial(ctx, address)
			return heldConn{conn, func(data []byte) {
				if bytes.Contains(data, nonce[:]) {
					<-held.Done()
				}
			}}, err
		}
	})
	first := h.keygenAndAsk("v1")
	h.cosigned(first.index + 2)
	id := h.leader()
	leader := h.node(id)
	h.eventually("the first query's results", func() bool { return leader.pending.Load() == 0 })
	first.record.Nonce = nonce
	query := h.keys.Seal("querier/dr-a", &first.record)
	var submit sync.WaitGroup
	defer submit.Wait()
	defer release()
	submit.Go(func() { _, _ = leader.Submit(held, query) })
	var cut []byte
	h.eventually("a CUT behind the QUERY", func() bool {
		last := h.lastIndex(id)
		if cut = h.entry(id, last).Data; bytes.HasSuffix(h.entry(id, last-1).Data, query) && len(cut) > 0 {
			return true
		}
		cut = nil
		return leader.raftIfLeader() == nil
	})
	if cut == nil {
		t.Skip("a busy machine has caused an election")
	}
	stored, err := leader.replica.ReadValue(ledger.BucketState, "cut")
	must.OK(t, err)
	must.Equal(t, stored, cut[32:])
	leader.View(func(s *fsm.State) { must.Equal(t, len(s.OpenQueries()), 1) })
}

// TestALostNoteFormsAgain cuts the power of all verifiers after readers have got a note that none has stored.
func TestALostNoteFormsAgain(t *testing.T) {
	level.SkipIfQuick(t)
	t.Parallel()
	h := started(t, fsmtest.Options{}, func(*Config) {})
	first := h.keygenAndAsk("v1")
	h.cosigned(first.index + 2)
	older := h.node("v1").Checkpoint()
	served := h.ask("v1", first.record).index + 2
	h.cosigned(served)
	h.stopAll()
	for _, id := range h.ids {
		h.with(id, func(n *Node) { must.OK(t, n.replica.WriteValue(ledger.BucketNote, "newest", older)) })
	}
	h.start(h.ids...)
	h.cosigned(served)
}

// TestOnlyAnAcceptedRecordOfAQueryForeseesACut checks that a querier cannot cause CUTs with refused records.
func TestOnlyAnAcceptedRecordOfAQueryForeseesACut(t *testing.T) {
	t.Parallel()
	l, id := ledgertest.Asking(t, 1)
	n := still(t, l)
	late := l.QueryRecord()
	late.NotAfter = 1
	must.Equal(t, n.foreseesCut(l.Seal("querier/dr-a", l.QueryRecord())), true)
	must.Equal(t, n.foreseesCut(l.Seal("verifier/v1", l.TallyRecord(id))), true)
	must.Equal(t, n.foreseesCut(l.Seal("querier/dr-a", late)), false)
	must.Equal(t, n.foreseesCut(l.Seal("verifier/v1", l.CutRecord())), false)
}

// TestCutIsSignedWithoutCommitTimeout checks that followers sign the newest CUT although no record
// follows it and Raft's commit timeout never expires.
func TestCutIsSignedWithoutCommitTimeout(t *testing.T) {
	t.Parallel()
	h := started(t, fsmtest.Options{}, func(c *Config) { c.tuning.commit = time.Hour })
	var term uint64
	h.eventually("a co-signed checkpoint over all leaves", func() bool {
		id := h.leader()
		s := h.node(id).Status()
		if s.Term != term { // an election on a busy machine may have dropped the barrier
			term = s.Term
			h.write(id, term)
			return false
		}
		return s.Cosigned == s.Size
	})
}

// TestOnlyALedgerWithBarriersHasTheLongCommitTimeout checks that an idle ledger rests, and that the
// Raft of the upgrade to protocol version 5 still tells its followers of a commit soon.
func TestOnlyALedgerWithBarriersHasTheLongCommitTimeout(t *testing.T) {
	t.Parallel()
	for protocol, want := range map[int]time.Duration{fsm.Version: defaultHeartbeat, fsm.TallyVersion: defaultHeartbeat, fsm.BatchVersion: raft.DefaultConfig().CommitTimeout} {
		h := newHarness(t, fsmtest.Options{Protocol: protocol}, looseState)
		h.with("v1", func(n *Node) {
			n.cfg.Heartbeat = defaultHeartbeat
			must.Equal(t, n.raftConfig().CommitTimeout, want)
		})
	}
}

// TestAPendingChangeOfVerifiersDoesNotHoldUpTheUpgrade checks that only a ledger that awaits its
// upgrade is filled up to the change's size.
func TestAPendingChangeOfVerifiersDoesNotHoldUpTheUpgrade(t *testing.T) {
	level.SkipIfQuick(t)
	t.Parallel()
	for protocol, isFilled := range map[int]bool{fsm.Version: false, fsm.Version - 1: true} {
		h := started(t, fsmtest.Options{Protocol: protocol}, nil)
		size := h.node(h.leader()).Size() + 20
		h.submit("v1", h.replace("v4", ledgertest.Newcomer(5), 1, func(b *record.RosterBody) { b.Effective = &size }))
		if isFilled {
			h.eventually("the change's size", func() bool { return h.node("v1").Size() >= size })
		}
		h.node("v1").View(func(s *fsm.State) { must.Equal(t, delaysUpgrade(s), false) })
	}
}

// TestObserve checks that a record that advances a query requests a CUT, that
// the CUT clears the request, and that every CUT is queued for signing.
func TestObserve(t *testing.T) {
	t.Parallel()
	l, _ := ledgertest.Asking(t, 1)
	n := still(t, l)
	for _, tt := range []struct {
		res   fsm.Result
		wants bool
		jobs  int
	}{
		{fsm.Result{Index: 5, Type: record.TypeAudit}, false, 0},
		{fsm.Result{Index: 6, Type: record.TypeQuery, WantsCut: true}, true, 0},
		{fsm.Result{Index: 7, Type: record.TypeAudit}, true, 0},
		{fsm.Result{Index: 8, Type: record.TypeCut, WantsCut: true}, true, 1},
		{fsm.Result{Index: 9, Type: record.TypeCut}, false, 2},
	} {
		n.observeLeaf(tt.res)
		if n.wantsCut != tt.wants || len(n.toSign) != tt.jobs {
			t.Errorf("after leaf %d: wants a CUT %t, %d to sign; want %t, %d", tt.res.Index, n.wantsCut, len(n.toSign), tt.wants, tt.jobs)
		}
	}
	if last := n.toSign[1]; last.size != 10 || last.root != n.replica.Tree.Root() {
		t.Errorf("to sign: size %d, want 10 and the tree's root", last.size)
	}
}

// TestWrongClocks sets one verifier's clock wrong by an hour or a year, in
// either direction. Ledger time must stay between the honest clocks and never
// go back, at the leader and at a follower.
func TestWrongClocks(t *testing.T) {
	if testing.Short() {
		t.Skip("starts a cluster for each clock")
	}
	t.Parallel()
	const year = 365 * 24 * time.Hour
	var off atomic.Int64 // of v1, nanoseconds
	h := started(t, fsmtest.Options{}, func(c *Config) {
		if c.ID == "v1" {
			now := c.Now
			c.Now = func() time.Time { return now().Add(time.Duration(off.Load())) }
		}
	})
	day, last := uint64(0), int64(0)
	for _, wrong := range []time.Duration{time.Hour, -time.Hour, year, -year, 0} {
		off.Store(int64(wrong))
		before := h.now()
		day++
		index := h.write("v2", day)
		h.cosigned(index + 1) // there is a CUT behind it, with clocks read after before
		for _, id := range h.ids {
			at := h.node(id).LedgerTime()
			if ledger := time.UnixMilli(at); ledger.Before(before.Add(-2*time.Second)) || ledger.After(h.now().Add(time.Millisecond)) {
				t.Errorf("clock of v1 off by %v: ledger time at %s is %v, honest clocks were between %v and %v", wrong, id, ledger, before, h.now())
			}
			if at < last {
				t.Errorf("clock of v1 off by %v: ledger time went back by %d ms", wrong, last-at)
			}
			last = max(last, at)
		}
	}
}
