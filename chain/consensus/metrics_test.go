package consensus

import (
	"bytes"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/level"
)

// TestMetrics reads the figures of a cluster of which one verifier is down.
func TestMetrics(t *testing.T) {
	level.SkipIfQuick(t)
	t.Parallel()
	h := newHarness(t, fsmtest.Options{}, looseState)
	h.edit = func(c *Config) { c.Limits.Free = func() (int64, error) { return 1 << 40, nil } }
	h.start("v1", "v2", "v3")
	h.write("v1", 1)
	h.cosigned(h.node("v1").Status().Size)
	h.eventually("three clocks", func() bool { return len(h.node("v1").Metrics().Clocks) == 3 })
	m := h.node("v1").Metrics()
	if m.Voters != 4 || !slices.Equal(m.Missing, []string{"v4"}) || m.DiskFree != 1<<40 || m.Conflicts != 0 || m.Restoring {
		t.Errorf("metrics = %+v, want 4 voters, v4 missing", m)
	}
	if m.CosignedAge < 0 || m.CosignedAge > time.Minute {
		t.Errorf("cosigned %s ago", m.CosignedAge)
	}
	for id, d := range m.Clocks {
		if d > time.Second || d < -time.Minute {
			t.Errorf("clock of %s is off by %s", id, d)
		}
	}
	if m := h.open("v4").Metrics(); m.CosignedAge != -1 || m.Voters != 0 {
		t.Errorf("before the first checkpoint: %+v", m)
	}
}

// TestLeafMetrics checks that EVIDENCE records count conflicts and that CUTs update
// the verifiers' clocks.
func TestLeafMetrics(t *testing.T) {
	t.Parallel()
	l := fsmtest.New(t, fsmtest.Options{})
	var w leafMetrics
	for _, kind := range []uint8{record.EvidenceTwoRecords, record.EvidenceVerdict} {
		w.observe(fsm.Result{Type: record.TypeEvidence, Leaf: l.Seal("verifier/v1", &record.Evidence{Kind: kind, Accused: "verifier/v2", First: []byte{1}, Second: []byte{2}})}, time.Time{})
	}
	if w.conflicts != 1 {
		t.Errorf("conflicts = %d, want 1", w.conflicts)
	}
	cut := l.Leaves[l.Cut(1000)]
	w.observe(fsm.Result{Type: record.TypeCut, Leaf: cut}, time.UnixMilli(int64(l.NowMS)).Add(3*time.Second))
	want := map[string]time.Duration{"verifier/v1": -3 * time.Second, "verifier/v2": -3 * time.Second, "verifier/v3": -3 * time.Second}
	if !maps.Equal(w.clocks, want) {
		t.Errorf("clocks %v, want %v", w.clocks, want)
	}
}

// TestRaftLog checks that a peer that is down logs one line a minute and a clean stop logs none.
// Errors have the key "err", as in every other line.
func TestRaftLog(t *testing.T) {
	var out bytes.Buffer
	now := time.Unix(1795000000, 0)
	log := slog.New(slog.NewTextHandler(&out, nil))
	l := raftLogger(log, func() time.Time { return now })
	down := func(peer string) {
		l.Error("failed to make requestVote RPC", "target", peer, "error", "connection refused")
	}
	for range 90 {
		now = now.Add(time.Second)
		down("v2")
		down("v3")
		l.Info("entering follower state")
		l.Error("failed to decode incoming command", "error", "read tcp: use of closed network connection")
	}
	l.Warn("failed to get previous log", "previous-index", uint64(9), "last-index", uint64(4), "error", "log not found")
	l.Error("failed to finalize snapshot", "error", fmt.Errorf("refuse snapshot: %w", errFetching))
	l.Error("failed to take snapshot", "error", raft.ErrNothingNewToSnapshot)
	if got := strings.Count(out.String(), "\n"); got != 4 || strings.Contains(out.String(), "ERROR") {
		t.Errorf("%d lines in 90 s, want two a peer, none of them ERROR:\n%s", got, out.String())
	}
	if got := strings.Count(out.String(), ` err="connection refused"`); got != 4 || strings.Contains(out.String(), "error=") {
		t.Errorf("%d lines with err=, want 4 and none with error=:\n%s", got, out.String())
	}
	l.Warn("failed to get previous log", "previous-index", uint64(3), "last-index", uint64(4), "error", "log not found")
	if got := strings.Count(out.String(), "\n"); got != 5 {
		t.Errorf("%d lines, want 5: a missing entry is logged\n%s", got, out.String())
	}
	if got, want := slogArgs([]any{"error", 1, "peer"}), []any{"err", 1, "peer", ""}; !slices.Equal(got, want) {
		t.Errorf("arguments %v, want %v", got, want)
	}
}
