//go:build e2e

package e2e

import (
	"encoding/json"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"statnet/roles/node/fleet"
	"statnet/roles/node/health"
	"statnet/roles/querier"
	"statnet/roles/querier/report"
	"statnet/stat"
	"statnet/test/must"
	"statnet/test/program"
	"statnet/test/testkit"
)

// binary is the program under test.
var binary string

func TestMain(m *testing.M) { os.Exit(program.Main(m, &binary)) }

// run executes statnet and returns its output and exit code.
func run(t testing.TB, args ...string) (stdout, stderr string, code int) {
	t.Helper()
	return runAs(t, binary, args...)
}

// runAs is run of another build.
func runAs(t testing.TB, binary string, args ...string) (stdout, stderr string, code int) {
	t.Helper()
	stdout, stderr, code = program.Run(4*time.Minute, binary, args...)
	if code == program.NotRun {
		t.Fatalf("statnet %s: %s", strings.Join(args, " "), stderr)
	}
	return stdout, stderr, code
}

// ends runs statnet and requires the exit code want and the text says on standard error.
func ends(t testing.TB, want int, says string, args ...string) (stdout, stderr string) {
	t.Helper()
	stdout, stderr, code := run(t, args...)
	if code != want || !strings.Contains(stderr, says) {
		t.Fatalf("statnet %s = %d, want %d and %q\n%s%s", strings.Join(args, " "), code, want, says, stdout, stderr)
	}
	return stdout, stderr
}

// succeeds runs statnet and requires exit code 0.
func succeeds(t testing.TB, args ...string) (stdout, stderr string) {
	t.Helper()
	return ends(t, 0, "", args...)
}

// decode parses a command's JSON output.
func decode[T any](t testing.TB, text string) (value T) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), &value); err != nil {
		t.Fatalf("output is not JSON: %v\n%s", err, text)
	}
	return value
}

// answer is the part of a query's JSON that these tests look at.
type answer struct {
	Schema string          `json:"schema"`
	Value  json.RawMessage `json:"value"`
	Beats  json.RawMessage `json:"beats"`
	Sums   map[string]any  `json:"sums"`
	Also   []struct {
		Label string  `json:"label"`
		Value float64 `json:"value"`
	} `json:"also"`
	Gateways struct {
		Asked, Included int
		Excluded        []struct{ ID, Reason string }
	} `json:"providers"`
	Verification struct {
		Status, Proofs, Keys string
		Reverified           bool
	} `json:"verification"`
	Partial *report.Shortfall `json:"partial"`
}

func parse(t *testing.T, stdout string) answer {
	t.Helper()
	a := decode[answer](t, stdout)
	mode := a.Verification.Proofs + " " + a.Verification.Status
	if a.Schema != "statnet.query.v1" || mode != "none checked" && mode != "full verified" {
		t.Errorf("schema, proofs, status = %q, %q, %q", a.Schema, a.Verification.Proofs, a.Verification.Status)
	}
	return a
}

func (a answer) sum(t *testing.T, name string) int64 {
	t.Helper()
	v, ok := a.Sums[name].(float64)
	if !ok {
		t.Fatalf("sums have no %q: %v", name, a.Sums)
	}
	return int64(v)
}

// of wants an answer to be of so many gateways and patients.
func (a answer) of(t *testing.T, gateways int, patients int64) {
	t.Helper()
	if a.Gateways.Included != gateways || a.sum(t, "patients") != patients {
		t.Errorf("included, patients = %d, %d, want %d, %d", a.Gateways.Included, a.sum(t, "patients"), gateways, patients)
	}
}

// cluster is a deployed cluster, one process per node.
type cluster struct {
	t     testing.TB
	dir   string
	fleet *fleet.Fleet

	figures []string // where gateways show theirs, see watchGateways

	reading time.Duration // that a wait may take longer, because the nodes read an old ledger
}

// newCluster is one whose files are in dir, or will be before it is started. Its nodes run a build.
func newCluster(t testing.TB, dir, build string) *cluster {
	c := &cluster{t: t, dir: dir, fleet: &fleet.Fleet{Binary: build, LogDir: dir}}
	t.Cleanup(c.stop)
	return c
}

// deploy writes a cluster with `statnet init` on ports that are free now.
func deploy(t *testing.T, args ...string) *cluster {
	t.Helper()
	return deployAs(t, binary, args...)
}

func deployAs(t *testing.T, build string, args ...string) *cluster {
	t.Helper()
	c := newCluster(t, filepath.Join(t.TempDir(), "ward"), build)
	args = append([]string{"init", c.dir, "--history", "1h", "--base-port", fmt.Sprint(freeBase(t))}, args...)
	if out, errs, code := runAs(t, build, args...); code != 0 {
		t.Fatalf("init = %d\n%s%s", code, out, errs)
	}
	return c
}

// clusters counts those of a run: no two have the same ports.
var clusters atomic.Int64

// freeBase finds a base port for init whose range is unused: servers, verifiers and raft listen from
// base+1, base+101 and base+201. The range lies between the ports that package fleet gives to demos
// and the ephemeral ports.
func freeBase(t testing.TB) int {
	t.Helper()
	for {
		n := int(clusters.Add(1))
		base := 30_000 + 5*(n%20) + 300*(n/20)
		if base > 32_500 {
			t.Fatal("no free ports")
		}
		if !slices.ContainsFunc([]int{1, 2, 3, 101, 102, 103, 104, 201, 202, 203, 204}, func(offset int) bool {
			l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", base+offset))
			if err == nil {
				l.Close()
			}
			return err != nil
		}) {
			return base
		}
	}
}

func (c *cluster) file(node string) string { return filepath.Join(c.dir, node, "node.yaml") }
func (c *cluster) log(node string) string  { return filepath.Join(c.dir, node+".log") }

// start runs nodes and waits until each says that it is ready.
func (c *cluster) start(nodes ...string) {
	c.t.Helper()
	ctx := testkit.Within(c.t, testkit.Patience+c.reading)
	var all errgroup.Group
	for _, n := range nodes {
		all.Go(func() error { return c.fleet.Start(ctx, n, role(n), "--config", c.file(n), "--log-level", "debug") })
	}
	must.OK(c.t, all.Wait())
}

func role(node string) string {
	switch node[0] {
	case 'v':
		return "verifier"
	case 's':
		return "server"
	}
	return "gateway"
}

// kill ends a node as a power cut would.
func (c *cluster) kill(nodes ...string) {
	c.t.Helper()
	for _, n := range nodes {
		c.signal(n, os.Kill)
	}
	c.fleet.Stop(nodes...)
}

// frozen suspends a node while f runs. Its connections stay open but are unresponsive.
func (c *cluster) frozen(node string, f func()) {
	c.t.Helper()
	c.signal(node, syscall.SIGSTOP)
	defer c.signal(node, syscall.SIGCONT)
	f()
}

func (c *cluster) signal(node string, s os.Signal) {
	c.t.Helper()
	must.OK(c.t, c.fleet.Signal(node, s))
}

func (c *cluster) stop() {
	asked := time.Now()
	if c.fleet.Stop(); time.Since(asked) > fleet.Grace {
		c.t.Errorf("a node did not leave within %v of SIGTERM", fleet.Grace)
	}
}

// signed adds to an operator's command the flags that put its change of the policy in force.
func (c *cluster) signed(args ...string) []string {
	return append(args, "--officer-key", filepath.Join(c.dir, "officers", "dpo-1.key"), "--yes")
}

// committed returns the end of the newest epoch that verifiers have accepted of all the gateways.
func (c *cluster) committed(gateways ...string) time.Time {
	c.t.Helper()
	out, _, _ := run(c.t, "status", "--config", c.file("op-1"), "--output", "json")
	through := make([]time.Time, len(gateways))
	for _, n := range decode[health.Cluster](c.t, out).Nodes {
		if i := slices.Index(gateways, strings.TrimPrefix(n.Path, "gateway/")); i >= 0 {
			through[i], _ = time.Parse(time.RFC3339, n.Committed) // "never" gives the zero time
		}
	}
	return slices.MinFunc(through, time.Time.Compare)
}

// awaitCommitments waits until verifiers have accepted the gateways' epochs before end.
func (c *cluster) awaitCommitments(end time.Time, gateways ...string) {
	c.t.Helper()
	<-time.After(time.Until(end))
	c.waitFor(func() error {
		if got := c.committed(gateways...); got.Before(end) {
			return fmt.Errorf("%v have committed through %v, want %v", gateways, got, end)
		}
		return nil
	})
}

// awaitQueryable waits until a window with proofs may end at end.
func (c *cluster) awaitQueryable(end time.Time, gateways ...string) {
	c.t.Helper()
	<-time.After(time.Until(end.Add(querier.EpochDelay)))
	c.awaitCommitments(end, gateways...)
}

// patient is how long a test waits for an expected event in a cluster.
const patient = 5 * time.Minute

// waitFor tries something every second until it succeeds, or ends the test with its last error.
func (c *cluster) waitFor(try func() error) {
	c.t.Helper()
	for deadline := time.Now().Add(patient + c.reading); ; time.Sleep(time.Second) {
		err := try()
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			c.t.Fatal(err)
		}
	}
}

// latest is the window that --window means now, as flags that keep their meaning, and its end. That
// flag moves on every five minutes.
func latest(length time.Duration) (flags []string, to time.Time) {
	to = time.Now().Add(-querier.EpochDelay).Truncate(stat.EpochSeconds * time.Second).UTC()
	return []string{"--from", to.Add(-length).Format(time.RFC3339), "--to", to.Format(time.RFC3339)}, to
}

// query asks as the default doctor, and ends as said. The answer is the zero one with codes that show none.
func (c *cluster) query(t *testing.T, want int, says string, args ...string) (a answer) {
	t.Helper()
	out, _ := ends(t, want, says, append([]string{"query", "--config", c.file("dr-a"), "--output", "json", "--timeout", "20s"}, args...)...)
	if want == 0 || want == 3 {
		return parse(t, out)
	}
	if out != "" {
		t.Errorf("with exit code %d it printed %s", want, out)
	}
	return a
}
