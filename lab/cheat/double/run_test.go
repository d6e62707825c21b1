package double

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"statnet/config"
	"statnet/crypto/zk"
	"statnet/internal/cli"
	"statnet/lab/cheat"
	"statnet/roles/node"
	"statnet/roles/operator/provision"
	"statnet/store"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/test/wardtest"
)

// TestRunEndsWithItsContext checks that each role starts from its files with its double, and releases
// its resources when its context ends.
func TestRunEndsWithItsContext(t *testing.T) {
	over, cancel := context.WithCancel(t.Context())
	cancel()
	var log strings.Builder
	for _, text := range []string{"gw-1=value", "s1=drop", "v1=approve-all"} {
		w := wardtest.Small(t, provision.Spec{Name: cheat.Cluster}).Written
		c, err := cheat.Parse(text, []string{"gw-1", "s1", "v1"})
		must.OK(t, err)
		cfg, err := config.ReadNode(w.Of(c.Kind.Role)[0].File)
		must.OK(t, err)
		if c.Kind.Role != "gateway" { // its own address, in the place of those that this test holds
			if err := Run(over, opened(t, cfg, w, &log), c.Kind, nil); err == nil || !strings.Contains(err.Error(), "address already in use") {
				t.Errorf("%s where its address is taken: %v", text, err)
			}
			cfg.Listen, cfg.RaftListen = "127.0.0.1:0", "127.0.0.1:0"
		}
		for range 2 { // twice: the first life has released its files
			err := Run(over, opened(t, cfg, w, &log), c.Kind, func() { t.Errorf("%s is ready without a network", text) })
			if err != nil {
				t.Errorf("%s: %v", text, err)
			}
		}
		if !strings.Contains(log.String(), `msg="this node cheats" role=`+c.Kind.Role+" cheat="+c.Kind.Name) {
			t.Errorf("%s does not say that it cheats:\n%s", text, log.String())
		}
		if c.Kind.Role == "gateway" {
			testkit.Write(t, filepath.Join(cfg.DataDir, "gateway.db"), "x")
			if err := Run(over, opened(t, cfg, w, &log), c.Kind, nil); !errors.Is(err, store.ErrDamaged) {
				t.Errorf("%s with a damaged store: %v", text, err)
			}
		}
		if c.Kind.Role == "server" {
			must.OK(t, os.Chmod(cfg.DataDir, 0o777)) // others could read the seeds
			if err := Run(over, opened(t, cfg, w, &log), c.Kind, nil); err == nil {
				t.Errorf("%s keeps its seeds where others can read them", text)
			}
		}
	}
	if err := Run(over, &node.Node{Log: slog.New(slog.DiscardHandler)}, cheat.Kind{Role: "querier"}, nil); err == nil || !strings.Contains(err.Error(), "a querier cannot cheat") {
		t.Errorf("a cheating querier: %v", err)
	}
}

func opened(t *testing.T, cfg *config.Node, w *provision.Written, log *strings.Builder) *node.Node {
	t.Helper()
	n, err := node.Open(cfg, w.Cluster, w.Genesis, slog.New(slog.NewTextHandler(log, nil)))
	must.OK(t, err)
	t.Cleanup(func() { _ = n.Close() })
	return n
}

// TestCheatsOnlyInDemonstrations checks that no double starts on another cluster or with real
// proving keys.
func TestCheatsOnlyInDemonstrations(t *testing.T) {
	over, cancel := context.WithCancel(t.Context()) // a node that starts nevertheless ends at once
	cancel()
	for _, tt := range []struct{ cluster, cheat, says string }{
		{"ward.example", "gw-1=value", "cluster ward.example is not demo.example"},
		{cheat.Cluster, "gw-1=value", "not test keys"},
		{cheat.Cluster, "s1=drop", "not a cheat of this node"},
		{cheat.Cluster, "gw-1=fork", "a gateway can cheat by value"},
	} {
		w := wardtest.Small(t, provision.Spec{Name: tt.cluster}).Written
		if _, _, err := wardtest.Type(over, Command(), tt.cheat, "--config", w.Of("gateway")[0].File); cli.CodeOf(err) != cli.Usage || !strings.Contains(err.Error(), tt.says) {
			t.Errorf("%s in %s: %v, want exit code 2 and %q", tt.cheat, tt.cluster, err, tt.says)
		}
	}
}

// TestInventedMinuteCounts checks that the rewritten past is a valid one, so that only its
// commitment is wrong.
func TestInventedMinuteCounts(t *testing.T) {
	old := zk.State{}
	for _, epoch := range []uint32{1, 5_900_000, 5_900_001, 5_900_100} {
		next, err := old.Apply(syntheticMinute(old, epoch, zk.System))
		if err != nil {
			t.Fatalf("epoch %d: %v", epoch, err)
		}
		if next.N != old.N+100 || next.S1 != old.S1+60_000 {
			t.Errorf("epoch %d adds %d intervals of %d ms, want 100 of 60000", epoch, next.N-old.N, next.S1-old.S1)
		}
		old = next
	}
}

// TestShortBeatIsRefusedByTheCircuitsRules also checks that the double counts the short interval.
func TestShortBeatIsRefusedByTheCircuitsRules(t *testing.T) {
	in := syntheticMinute(zk.State{}, 7, zk.System)
	state, err := zk.State{}.Apply(in)
	must.OK(t, err)
	lied := withShortBeat(state)
	if lied.N != state.N+1 || lied.S1 != state.S1+tooShort || lied.Commit() == state.Commit() {
		t.Error("the lie is not counted")
	}
	if lied.S2 != state.S2+tooShort*tooShort || lied.Bins[0] != state.Bins[0]+1 || lied.LastTS != state.LastTS+tooShort || lied.LastRR != tooShort {
		t.Error("the lie is not in every sum")
	}
	if got := commitments([]zk.State{{}, state}); got[0] != zk.GenesisCommitment() || got[1] != state.Commit() {
		t.Error("commitments are not those of enrolment and of the state")
	}
	in.Beats = append(in.Beats, zk.Beat{RR: tooShort})
	if _, err := (zk.State{}).Apply(in); !errors.Is(err, zk.ErrWitness) {
		t.Errorf("an interval of %d ms is counted: %v", tooShort, err)
	}
}
