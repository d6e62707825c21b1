package gateway

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	berrors "go.etcd.io/bbolt/errors"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/ecg"
	"statnet/internal/disk"
	"statnet/roles/gateway/intake"
	"statnet/roles/node"
	"statnet/roles/operator/provision"
	"statnet/store"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/test/wardtest"
)

// lastBeat waits in the buffer when a gateway is stopped.
func lastBeat(t *testing.T, w *gatewayUnderTest) {
	t.Helper()
	at := int64(firstEpoch+5) * microsPerEpoch
	must.OK(t, w.Buffer.Add(store.Batch{patient: {Beats: []ecg.Beat{{At: at, RR: 800}}}}))
}

// stopsCleanly requires that a running gateway stores its last heartbeat when it stops.
func stopsCleanly(t *testing.T, w *gatewayUnderTest, stop func() error) {
	t.Helper()
	synctest.Wait()
	lastBeat(t, w)
	if err := stop(); err != nil {
		t.Errorf("Run after cancel = %v, want nil", err)
	}
	if b, _, err := w.Store.LastBeat(patient); err != nil || b.At != (firstEpoch+5)*microsPerEpoch {
		t.Errorf("the last heartbeat was not stored on the way out: %v", err)
	}
}

// TestRunAnswersAndStopsCleanly also checks that a task repeated while the answer is being built
// causes no second encryption.
func TestRunAnswersAndStopsCleanly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newGatewayUnderTest(t)
		release := make(chan struct{})
		w.keys.encrypt = func([]uint16) ([]byte, error) { <-release; return []byte("ciphertext"), nil }
		stop := w.run(t)
		<-w.ready
		for range 2 {
			w.link.tasks <- w.task()
			synctest.Wait()
		}
		close(release)
		w.link.tasks <- Task{QueryID: [32]byte{7}, Ticket: []byte("forged")}
		synctest.Wait()
		if a := w.given(); a == nil || a.Outcome != record.Answered || w.keys.count() != 1 || w.logs.Count("not answered") != 1 {
			t.Fatalf("answer = %+v after %d encryptions, want an answer, 1, and a line about the forged ticket", a, w.keys.count())
		}
		if w.logs.Count("p-0001") > 0 {
			t.Error("the log names a patient")
		}
		stopsCleanly(t, w, stop)
	})
}

// TestShutdownSaysThatHeartbeatsWereLost checks that the cancellation of the other goroutines
// does not hide a failed last flush.
func TestShutdownSaysThatHeartbeatsWereLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newGatewayUnderTest(t)
		stop := w.run(t)
		synctest.Wait()
		lastBeat(t, w)
		w.Store.Close()
		if err := stop(); !errors.Is(err, berrors.ErrDatabaseNotOpen) {
			t.Errorf("Run = %v, want %v", err, berrors.ErrDatabaseNotOpen)
		}
	})
}

// tooOld is a ledger whose protocol version is newer than this build.
type tooOld struct{ Ledger }

// Run implements Ledger.
func (tooOld) Run(context.Context) error { return fsm.ErrNewer }

// Until implements Ledger.
func (tooOld) Until(context.Context, func(*fsm.State) bool) error { return fsm.ErrNewer }

// TestTooOldForTheLedger checks that an outdated gateway loses no heartbeat.
func TestTooOldForTheLedger(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newGatewayUnderTest(t)
		w.Ledger = tooOld{w.Ledger}
		stopsCleanly(t, w, w.run(t))
	})
}

func TestNewRefuses(t *testing.T) {
	w := newGatewayUnderTest(t)
	synth := config.Source{Kind: config.SourceSynth, RateHz: 250, Live: true}
	patches := func(patients ...string) func(*Config) {
		return func(c *Config) {
			for i, p := range patients {
				c.Patches = append(c.Patches, config.Patch{ID: string(rune('a' + i)), Patient: p, Source: synth})
			}
		}
	}
	many := func(n int) func(*Config) {
		return func(c *Config) {
			c.Cluster = withPatients(provenLedger(t, 1).Cluster, n)
			c.Live = func() *config.Cluster { return c.Cluster }
		}
	}
	for name, tt := range map[string]struct {
		change func(*Config)
		want   string
	}{
		"a gateway that is not in the cluster": {func(c *Config) { c.ID = "gw-9" }, "not in the roster"},
		"a patient of another gateway":         {patches("p-0003"), ""}, // its patch waits
		"two patches on one patient":           {patches("p-0001", "p-0001"), "patch b"},
		"more patients than a SAMPLE holds":    {many(record.MaxSamples + 1), "201 patients, one SAMPLE holds at most 200"},
		"as many as it holds":                  {many(record.MaxSamples), ""},
	} {
		cfg := w.Config
		tt.change(&cfg)
		if _, err := New(cfg, w.Parts); (err == nil) != (tt.want == "") || err != nil && !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: New = %v, want %q", name, err, tt.want)
		}
	}
}

// withPatients is a cluster whose first gateway has n patients.
func withPatients(c *config.Cluster, n int) *config.Cluster {
	out := *c
	out.Gateways = slices.Clone(c.Gateways)
	out.Gateways[0].Patients = nil
	for i := range n {
		out.Gateways[0].Patients = append(out.Gateways[0].Patients, fmt.Sprintf("q-%04d", i))
	}
	return &out
}

// TestReadyWhenTheLinkIsUp checks that Ready is called once, and that a status line follows
// every five minutes.
func TestReadyWhenTheLinkIsUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newGatewayUnderTest(t)
		w.collector = fakeCollector{collector: w.collector, status: intake.Status{Patches: []intake.PatchStatus{{State: intake.Ended}, {State: intake.Failed}, {State: intake.Waiting}}}}
		w.link.down.Store(true)
		ready := 0
		w.Ready = func() { ready++ }
		stop := testkit.Go(t, w.reportStatus)
		pass(time.Hour)
		if ready != 0 || strings.Contains(w.logs.String(), "msg=ready") {
			t.Error("ready without a link")
		}
		w.link.down.Store(false)
		pass(maxPause)
		if ready != 1 || !strings.Contains(w.logs.String(), "msg=ready") {
			t.Errorf("said %d times that it is ready, want once", ready)
		}
		for want := range 3 {
			if got := w.logs.Count("running=0 ended=1 failed=1 waiting=1"); got != want {
				t.Errorf("%d lines about its health after %d times five minutes", got, want)
			}
			pass(5 * time.Minute)
		}
		if err := stop(); !errors.Is(err, context.Canceled) || ready != 1 {
			t.Errorf("ended with %v, ready %d times", err, ready)
		}
	})
}

// openNode opens the first gateway of a cluster that is only files.
func openNode(t *testing.T, log *slog.Logger) *node.Node {
	t.Helper()
	return wardtest.OpenWith(t, wardtest.Write(t, provision.Spec{Gateways: 1, Servers: 1, Verifiers: 1, Patients: 1, BasePort: 1}), "gw-1", log)
}

// TestOpen checks that a gateway holds its files until it is closed, and holds none if opening
// fails.
func TestOpen(t *testing.T) {
	level.SkipIfQuick(t)
	logs := &testkit.Log{}
	n := openNode(t, logs.Logger())
	g, err := Open(n)
	must.OK(t, err)
	if g.Link.Attached() || len(g.roster().Verifiers) != 1 || g.ledgerSatisfies(commitsEnabled) || g.home != "server/s1" {
		t.Errorf("link %t, %d verifiers, home %s; want no connection, 1, s1", g.Link.Attached(), len(g.roster().Verifiers), g.home)
	}
	if _, err := Open(n); !errors.Is(err, disk.ErrLocked) {
		t.Errorf("a second one: %v, want %v", err, disk.ErrLocked)
	}
	must.OK(t, g.Close())
	patches := n.Config.Patches
	n.Config.Patches = []config.Patch{{ID: "a", Patient: "p-9999", Source: config.Source{Kind: "usb"}}}
	for range 2 { // the first one's files are free again
		if _, err := Open(n); err == nil || !strings.Contains(err.Error(), "patch a: source: kind") {
			t.Errorf("with a patch of no known kind: %v", err)
		}
	}
	n.Config.Patches = patches
	id := n.Config.ID
	n.Config.ID = "gw-9"
	if _, err := Open(n); err == nil || !strings.Contains(err.Error(), "gw-9 is not in the roster") {
		t.Errorf("a gateway that nobody knows: %v", err)
	}
	n.Config.ID = id
	if g, err = Open(n); err != nil {
		t.Fatalf("after all that: %v", err)
	}
	if err := g.Close(); err != nil {
		t.Error(err)
	}
}
