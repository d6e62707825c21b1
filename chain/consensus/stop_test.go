package consensus

import (
	"errors"
	"fmt"
	"io"
	"os"
	"sync/atomic"
	"testing"

	"github.com/hashicorp/raft"

	"statnet/chain/internal/ledger"
	"statnet/chain/internal/ledgertest"
	"statnet/chain/raftstore"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// TestStopByItself checks that a node that halts reports why, to Run's caller
// and to all waiters, and accepts nothing more.
func TestStopByItself(t *testing.T) {
	t.Parallel()
	h := started(t, single, nil)
	h.write("v1", 1)
	n := h.node("v1")
	h.mu.Lock()
	m := h.nodes["v1"]
	h.mu.Unlock()
	n.halt(errDown)
	n.halt(errFetching) // the first one stays
	<-m.done
	if err := h.end("v1"); !errors.Is(err, errDown) {
		t.Errorf("Run = %v, want the reason", err)
	}
	if s := n.Status(); s.Halted != errDown.Error() || s.Diverged != "" || s.Raft != "Shutdown" {
		t.Errorf("status %+v, want halted and not diverged", s)
	}
	for what, err := range map[string]error{
		"wait for a checkpoint": ledgertest.ErrorOf(n.Wait(t.Context(), 1000)),
		"wait for evidence":     ledgertest.ErrorOf(n.NextEvidence(t.Context())),
		"claim time":            ledgertest.ErrorOf(n.Claim(t.Context(), 1)),
		"snapshot":              ledgertest.ErrorOf((*raftFSM)(n).Snapshot()),
		"apply":                 n.applyNext(&raft.Log{}),
	} {
		if !errors.Is(err, errDown) {
			t.Errorf("%s: %v, want the reason", what, err)
		}
	}
}

// TestRetryClosedConn checks that a call on a connection that the peer has closed is
// retried once for each connection that Raft may have pooled.
func TestRetryClosedConn(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name   string
		closed int // so many calls find their connection closed
		err    error
		calls  int
		want   error
	}{
		{"good", 0, nil, 1, nil},
		{"one was closed", 1, nil, 2, nil},
		{"all were closed", raftPool, nil, raftPool + 1, nil},
		{"the new one, too", raftPool + 1, nil, raftPool + 1, io.EOF},
		{"refused for another reason", 0, errDown, 1, errDown},
	} {
		calls := 0
		err := retryClosedConn(func() error {
			if calls++; calls <= tt.closed {
				return fmt.Errorf("read: %w", io.EOF)
			}
			return tt.err
		})
		if calls != tt.calls || !errors.Is(err, tt.want) {
			t.Errorf("%s: %d calls, %v; want %d, %v", tt.name, calls, err, tt.calls, tt.want)
		}
	}
}

// TestTermOfTheSnapshot checks that Raft finds the last entry of its newest
// snapshot, but no other compacted entry.
func TestTermOfTheSnapshot(t *testing.T) {
	t.Parallel()
	s, err := raftstore.Open(t.TempDir() + "/raft.db")
	must.OK(t, err)
	defer s.Close()
	must.OK(t, s.StoreLog(&raft.Log{Index: 1, Term: 1}))
	for _, tt := range []struct {
		newest *entryID
		index  uint64
		term   uint64 // 0: not found
	}{
		{nil, 1, 1}, {nil, 8, 0},
		{&entryID{8, 3}, 8, 3}, {&entryID{8, 3}, 7, 0}, {&entryID{8, 3}, 9, 0}, {&entryID{8, 3}, 1, 1},
	} {
		newest := new(atomic.Pointer[entryID])
		newest.Store(tt.newest)
		var l raft.Log
		err := logStore{s, newest}.GetLog(tt.index, &l)
		if l.Term != tt.term || errors.Is(err, raft.ErrLogNotFound) != (tt.term == 0) || err == nil && l.Index != tt.index {
			t.Errorf("entry %d with snapshot %v: %+v, %v; want term %d", tt.index, tt.newest, l, err, tt.term)
		}
	}
}

// TestDefaults checks the defaults of Config.
func TestDefaults(t *testing.T) {
	t.Parallel()
	h := newHarness(t, fsmtest.Options{}, ledger.RealState)
	cfg := h.config("v1")
	cfg.Heartbeat, cfg.Log, cfg.Limits, cfg.MaxBlobs = 0, nil, Limits{}, 0
	for _, incomplete := range []func(*Config){func(c *Config) { c.Listener = nil }, func(c *Config) { c.Dial = nil }} {
		c := cfg
		incomplete(&c)
		if _, err := Open(c); !errors.Is(err, errIncomplete) {
			t.Errorf("without an end of raft's connections: %v, want %v", err, errIncomplete)
		}
	}
	n, err := Open(cfg)
	must.OK(t, err)
	defer n.Close()
	free, err := n.cfg.Limits.Free()
	if n.cfg.Heartbeat != defaultHeartbeat || n.cfg.MaxBlobs != defaultMaxBlobs ||
		n.cfg.Limits.Rate != defaultRate || free <= 0 || err != nil {
		t.Errorf("%+v, %d bytes free, %v", n.cfg, free, err)
	}
}

// TestBootstrapCutShort checks that a first start that was interrupted between
// writing Raft's term and its first entry is resumed.
func TestBootstrapCutShort(t *testing.T) {
	t.Parallel()
	h := newHarness(t, single, looseState)
	h.with("v1", func(n *Node) {
		must.OK(t, n.store.SetUint64([]byte("CurrentTerm"), 1))
	})
	h.start()
	h.write("v1", 1)
}

// TestBootstrapWithoutSnapshots checks that no log is started if the snapshots
// cannot be listed, since the log may not be new.
func TestBootstrapWithoutSnapshots(t *testing.T) {
	t.Parallel()
	n := stillWithFiles(t, fsmtest.New(t, fsmtest.Options{}))
	must.OK(t, os.RemoveAll(n.file("snapshots")))
	err := n.bootstrap()
	if last, lastErr := n.store.LastIndex(); err == nil || last != 0 || lastErr != nil {
		t.Errorf("%v, last entry %d (%v); want an error and no entry", err, last, lastErr)
	}
}
