package years

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/cookiejar"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spf13/cobra"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/commands/dashboard"
	"statnet/commands/notify"
	"statnet/config"
	"statnet/crypto/he"
	"statnet/crypto/pki"
	"statnet/internal/cli"
	"statnet/roles/node"
	"statnet/roles/operator/provision"
	"statnet/roles/querier"
	"statnet/roles/querier/explain"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/program"
	"statnet/test/queriertest"
	"statnet/test/testkit"
	"statnet/test/wardtest"
	"statnet/wire"
)

// TestFirstQueryWaitsForTheLedger queries from a copy that is 30 days, and some admissions, behind. Each
// call for leaves takes 5 s of virtual time.
func TestFirstQueryWaitsForTheLedger(t *testing.T) {
	level.SkipUnlessLong(t, "simulates and reads a month")
	synctest.Test(t, func(t *testing.T) {
		h := newHome(newLedger(t))
		h.liveUntil(30)
		c := queriertest.New(h.Ledger)
		c.Say = func(call string) error {
			if call == "Entries" {
				<-time.After(5 * time.Second)
			}
			return nil
		}
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		c.OnQuery = func(record.Hash) { cancel() }
		f := c.Follower(t)
		params, err := he.New(he.Std4096())
		must.OK(t, err)
		q := &querier.Querier{ID: "dr-a", Dir: t.TempDir(), Cluster: h.Cluster, Origin: h.State.Origin(), Policy: f.Policy(1), Signer: fsmtest.Signer(fsmtest.Doctor),
			Ledger: f, Verifiers: c, ServerUp: c.ServerUp, HE: params, Now: c.Now, Log: slog.New(slog.DiscardHandler)}
		from, to := querier.WindowEndingNow(time.Hour, c.Now())
		_, err = q.Run(ctx, querier.Request{Spec: stat.Spec{Statistic: stat.Trend, Signal: stat.RR}, From: from, To: to, Timeout: time.Minute})
		if len(c.Taken) == 0 {
			var said strings.Builder
			code := cli.Report(&said, explain.Error(err))
			t.Errorf("exit %d after %d of %d records:\n%s", code, f.Size(), len(h.Leaves), &said)
		}
	})
}

// TestLateDoctorJoins runs the program as a doctor whom the newest ROSTER has enrolled. Each call for leaves
// is delayed, so that a month takes longer than a command's limit on any machine.
func TestLateDoctorJoins(t *testing.T) {
	level.SkipUnlessLong(t, "builds the program, and reads a month slowly")
	binary := filepath.Join(t.TempDir(), "statnet")
	must.OK(t, program.Build("statnet", "", binary))
	w := newLateWard(t, "querier/dr-new", 30)
	w.serve(t, func(uint64) { <-time.After(600 * time.Millisecond) })
	for attempt, want := range []int{len(w.Leaves) - 1, 0} {
		_, said, code := program.Run(5*time.Minute, binary, "ledger", "log", "--config", w.file)
		if code != 0 {
			t.Fatalf("attempt %d: exit %d\n%s", attempt+1, code, said)
		}
		t.Logf("attempt %d said:\n%s", attempt+1, said)
		must.Equal(t, int(w.sent.Swap(0)), want)
		must.ContainsIf(t, said, fmt.Sprint("of=", len(w.Leaves)), want > 0)
		must.Lacks(t, said, "not enrolled")
	}
}

// TestAnInterruptedJoinResumes stops a new gateway's service during its second call for leaves.
func TestAnInterruptedJoinResumes(t *testing.T) {
	w := newLateWard(t, "gateway/gw-5", 0)
	w.Page = 5
	first, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	var again atomic.Bool
	resumed := make(chan struct{})
	w.serve(t, func(from uint64) {
		if from == 1 && again.Load() {
			t.Error("the first leaves are fetched again")
		}
		if from > 1 {
			interrupt()
			<-resumed
		}
	})
	_, err := w.start(first, t)
	must.Is(t, err, context.Canceled)
	again.Store(true)
	close(resumed)

	n, err := w.start(t.Context(), t)
	must.OK(t, err)
	defer n.Close()
	f, err := n.Follower()
	must.OK(t, err)
	defer f.Close()
	must.Equal(t, f.Fetched(), f.Size()-6) // a copy that was opened again would have fetched nothing
	testkit.Go(t, f.Run)
	w.Change(func(l *fsmtest.Ledger) { l.Cut(2000) })
	must.OK(t, f.WaitForCheckpoint(t.Context(), uint64(len(w.Leaves))+1))
}

// TestAStalledJoinBlamesTheVerifiers has verifiers that deliver five leaves and no more.
func TestAStalledJoinBlamesTheVerifiers(t *testing.T) {
	level.SkipUnlessLong(t, "waits for a read to stall")
	w := newLateWard(t, "querier/dr-new", 0)
	w.Page = 5
	w.serve(t, func(from uint64) {
		if from > 1 {
			<-t.Context().Done()
		}
	})
	_, _, err := wardtest.Type(t.Context(), notify.Command(), "--config", w.file)
	queriertest.CheckError(t, err, cli.Unavailable, "read the ledger")
}

// TestALateWatchRestartsWhileTheWardIsDown has a watch without any right, which ends once it has joined.
func TestALateWatchRestartsWhileTheWardIsDown(t *testing.T) {
	w := newLateWard(t, "querier/dr-new", 0)
	stop := w.serve(t, func(uint64) {})
	_, _, withWard := wardtest.Type(t.Context(), notify.Command(), "--config", w.file)
	must.Lacks(t, fmt.Sprint(withWard), "not enrolled")
	must.Equal(t, w.copies(t), []string{"notify.db"})
	must.Equal(t, int(w.sent.Load()), len(w.Leaves)-1)
	stop()
	_, _, alone := wardtest.Type(t.Context(), notify.Command(), "--config", w.file)
	must.Equal(t, fmt.Sprint(alone), fmt.Sprint(withWard))
}

// TestALateDashboardShowsItsProgress holds back all leaves after the first ten, until a page has shown that.
func TestALateDashboardShowsItsProgress(t *testing.T) {
	if testing.Short() {
		t.Skip("simulates a day")
	}
	w := newLateWard(t, "querier/dr-new", 1)
	held := make(chan struct{})
	release := sync.OnceFunc(func() { close(held) })
	defer release()
	w.Page = 10
	w.serve(t, func(from uint64) {
		if from > 1 {
			<-held
		}
	})
	var out testkit.Log
	cmd := dashboard.Command()
	cmd.PreRun = func(cmd *cobra.Command, _ []string) { cmd.SetOut(&out) }
	stop := testkit.Go(t, func(ctx context.Context) error {
		_, _, err := wardtest.Type(ctx, cmd, "--config", w.file, "--browser=false")
		return err
	})
	testkit.Eventually(t, "the dashboard prints its address", func() bool { return out.Count("\n") > 0 })
	jar, err := cookiejar.New(nil)
	must.OK(t, err)
	get := func(address string) (page string, shown *http.Request) {
		answer, err := (&http.Client{Jar: jar}).Get(address)
		must.OK(t, err)
		defer answer.Body.Close()
		text, err := io.ReadAll(answer.Body)
		must.OK(t, err)
		return string(text), answer.Request
	}
	_, home := get(strings.Fields(out.String())[1])
	says := func(text string) func() bool {
		return func() bool { page, _ := get(home.URL.String()); return strings.Contains(page, text) }
	}
	testkit.Eventually(t, "the page shows the progress", says(fmt.Sprintf("11 of %d records", len(w.Leaves))))
	release()
	testkit.Eventually(t, "the page Query appears", says("<title>Query"))
	must.OK(t, stop())
	must.Equal(t, w.copies(t), []string{"dashboard.db"})
}

// lateWard is a home whose last ROSTER enrols a node. Fake verifiers serve its ledger on real sockets.
type lateWard struct {
	*served
	Leaves    [][]byte // as served at first
	files     *provision.Written
	file      string // node.yaml of the late node
	listeners []net.Listener
}

func newLateWard(t *testing.T, path string, days int) *lateWard {
	t.Helper()
	w, id := &lateWard{}, filepath.Base(path)
	addresses := wardtest.Addresses(t, 3, 4)
	for i := range addresses.Verifiers {
		w.listeners = append(w.listeners, testkit.Listen(t))
		addresses.Verifiers[i] = w.listeners[i].Addr().String()
	}
	w.files = wardtest.Write(t, provision.Spec{Patients: beds, Gateways: 5, Queriers: []string{"dr-a", "dr-b", "dr-new"}, Addresses: addresses,
		Proofs: provision.Proofs{Manifest: fsmtest.Digest("manifest"), File: "manifest.json"}, Adjust: useTestKeys})
	w.file = wardtest.File(w.files, id)
	dir := filepath.Dir(w.file)
	text := bytes.ReplaceAll(testkit.Read(t, dir, "cluster.yaml"), []byte(id), []byte(id+"-old")) // the node keeps its certificate, but is no founder
	cluster, err := config.ParseCluster("cluster.yaml", text)
	must.OK(t, err)
	for i, c := range cluster.Gateways { // fsmtest derives a key from its node's path
		text = bytes.ReplaceAll(text, []byte(fmt.Sprint(c.RecordKey)), []byte(fmt.Sprint(testKey(config.RoleGateway, cluster.Gateways[i].ID))))
	}
	cluster, err = config.ParseCluster("cluster.yaml", text)
	must.OK(t, err)
	founded := time.Date(2025, 3, 3, 0, 0, 0, 0, time.UTC)
	genesis, err := record.Seal("", fsmtest.Signer("operator/op-1"), fsm.Genesis(cluster, uint64(founded.UnixMilli())))
	must.OK(t, err)
	testkit.Write(t, filepath.Join(dir, "cluster.yaml"), text)
	testkit.Write(t, filepath.Join(dir, provision.GenesisFile), genesis)
	key, err := pki.LoadRecordKey(filepath.Join(dir, "record.key"), path)
	must.OK(t, err)

	l := fsmtest.Continue(t, cluster, [][]byte{genesis})
	l.Cut(0)
	h := newHome(l)
	h.liveUntil(days)
	h.Must("operator/op-1", h.Roster(record.RosterBody{Kind: record.RosterMembers, Added: []record.Member{{Path: path, Key: [32]byte(key.Public())}}}))
	h.Cut(20)
	w.served, w.Leaves = &served{Verifiers: h.Serve()}, h.Leaves
	return w
}

// serve starts the verifiers, which call before with the first index of each call for leaves.
func (w *lateWard) serve(t *testing.T, before func(from uint64)) (stop func()) {
	t.Helper()
	w.before = before
	var stops []func()
	for i, listener := range w.listeners {
		dir := filepath.Join(w.files.Dir, fmt.Sprint("v", i+1))
		creds, err := pki.LoadCredentials(filepath.Join(dir, "node.pem"), filepath.Join(dir, "node.key"), filepath.Join(dir, "root.pem"))
		must.OK(t, err)
		s := wire.NewServer(creds, nil, func(string) bool { return true }, wire.WithErrors(node.WireError))
		s.RegisterLedger(w.served)
		stops = append(stops, wardtest.Serve(t, s, listener))
	}
	return func() {
		for _, stop := range stops {
			stop()
		}
	}
}

// start opens the late node as its service does.
func (w *lateWard) start(ctx context.Context, t *testing.T) (*node.Node, error) {
	t.Helper()
	cfg, err := config.ReadNode(w.file)
	must.OK(t, err)
	cluster, err := config.ReadCluster(cfg.Cluster)
	must.OK(t, err)
	return node.OpenEnrolled(ctx, cfg, cluster, w.Leaves[0], slog.New(slog.DiscardHandler), 0)
}

// copies returns the names of the late node's copies of the ledger.
func (w *lateWard) copies(t *testing.T) (names []string) {
	t.Helper()
	cfg, err := config.ReadNode(w.file)
	must.OK(t, err)
	entries, err := os.ReadDir(cfg.DataDir)
	must.OK(t, err)
	for _, e := range entries {
		if filepath.Ext(e.Name()) == ".db" {
			names = append(names, e.Name())
		}
	}
	return names
}

func testKey(role, id string) config.Hex { return config.Hex(fsmtest.Signer(role + "/" + id).Public()) }

func useTestKeys(c *config.Cluster, _ map[string]*config.Node) {
	for i, v := range c.Verifiers {
		c.Verifiers[i].RecordKey = testKey(config.RoleVerifier, v.ID)
		c.Verifiers[i].CosignKey = config.Hex(fsmtest.CosignKey("verifier/" + v.ID).Public().(ed25519.PublicKey))
	}
	for i, s := range c.Servers {
		c.Servers[i].RecordKey = testKey(config.RoleServer, s.ID)
	}
	for i, q := range c.Queriers {
		c.Queriers[i].RecordKey = testKey(config.RoleQuerier, q.ID)
	}
	c.Operators[0].RecordKey, c.Officers[0].RecordKey = testKey("operator", "op-1"), testKey("officer", "dpo-1")
	c.Cohorts[0].ID = "ward-a"
	for i := range c.Policy {
		c.Policy[i].Cohorts = []string{"ward-a"}
	}
}

// served adapts the fake verifiers to the wire.
type served struct {
	*fsmtest.Verifiers
	before func(from uint64)
	sent   atomic.Int64 // leaves
}

func (*served) Committed(context.Context, [][]byte) (uint64, []wire.Committed, error) {
	return 0, nil, wire.NewError(wire.CodeNotFound, "no commitments")
}

func (*served) Plan(context.Context, []byte) ([]byte, error) {
	return nil, wire.NewError(wire.CodeNotFound, "no plan")
}

func (v *served) Entries(from uint64, most int) ([][]byte, error) {
	v.before(from)
	leaves, err := v.Verifiers.Entries(context.Background(), from, most)
	v.sent.Add(int64(len(leaves)))
	return leaves, err
}

func (v *served) Consistency(from, to uint64) ([][]byte, error) {
	return v.Verifiers.Consistency(context.Background(), from, to)
}
