//go:build e2e

package harness

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"statnet/roles/node/health"
	"statnet/roles/operator/fleet"
	"statnet/roles/querier"
	"statnet/test/must"
	"statnet/test/testkit"
)

// Cluster is a deployed cluster, one process per node.
type Cluster struct {
	T     testing.TB
	Dir   string
	Fleet *fleet.Fleet

	// Reading is added to every wait, for nodes that must first read an old ledger or long recordings.
	Reading time.Duration
}

// NewCluster is one whose files are in dir, or will be before it is started. Its nodes run a build.
func NewCluster(t testing.TB, dir, build string) *Cluster {
	c := &Cluster{T: t, Dir: dir, Fleet: &fleet.Fleet{Binary: build, LogDir: dir}}
	t.Cleanup(c.Stop)
	return c
}

// Deploy writes a cluster without proofs with `statnet init`, on ports that are free now.
func Deploy(t *testing.T, args ...string) *Cluster {
	t.Helper()
	return DeployAs(t, Binary, append([]string{"--proofs=false"}, args...)...)
}

// DeployAs is [Deploy] with another build, and with that build's default for proofs.
func DeployAs(t *testing.T, build string, args ...string) *Cluster {
	t.Helper()
	c := NewCluster(t, filepath.Join(t.TempDir(), "ward"), build)
	args = append([]string{"init", c.Dir, "--history", "1h", "--base-port", fmt.Sprint(FreeBase(t))}, args...)
	if out, errs, code := RunAs(t, build, args...); code != 0 {
		t.Fatalf("init = %d\n%s%s", code, out, errs)
	}
	return c
}

// File returns the path of a node's settings.
func (c *Cluster) File(node string) string { return filepath.Join(c.Dir, node, "node.yaml") }

// Log returns the path of a node's log.
func (c *Cluster) Log(node string) string { return filepath.Join(c.Dir, node+".log") }

// Start runs nodes and waits until each says that it is ready.
func (c *Cluster) Start(nodes ...string) {
	c.T.Helper()
	ctx := testkit.Within(c.T, testkit.Patience+c.Reading)
	var all errgroup.Group
	for _, n := range nodes {
		all.Go(func() error { return c.Fleet.Start(ctx, n, Role(n), "--config", c.File(n), "--log-level", "debug") })
	}
	must.OK(c.T, all.Wait())
}

// Role returns the subcommand that runs the node with this id.
func Role(node string) string {
	switch node[0] {
	case 'v':
		return "verifier"
	case 's':
		return "server"
	}
	return "gateway"
}

// Kill ends a node as a power cut would.
func (c *Cluster) Kill(nodes ...string) {
	c.T.Helper()
	for _, n := range nodes {
		c.signal(n, os.Kill)
	}
	c.Fleet.Stop(nodes...)
}

// Replace starts nodes again with another build.
func (c *Cluster) Replace(build string, nodes ...string) {
	c.T.Helper()
	c.Fleet.Binary = build
	for _, n := range nodes {
		c.Fleet.Stop(n)
		c.Start(n)
	}
}

// Frozen suspends a node while f runs. Its connections stay open but are unresponsive.
func (c *Cluster) Frozen(node string, f func()) {
	c.T.Helper()
	c.signal(node, syscall.SIGSTOP)
	defer c.signal(node, syscall.SIGCONT)
	f()
}

func (c *Cluster) signal(node string, s os.Signal) {
	c.T.Helper()
	must.OK(c.T, c.Fleet.Signal(node, s))
}

// Stop ends all nodes, and fails the test if one ignores SIGTERM.
func (c *Cluster) Stop() {
	asked := time.Now()
	if c.Fleet.Stop(); time.Since(asked) > fleet.Grace {
		c.T.Errorf("a node did not leave within %v of SIGTERM", fleet.Grace)
	}
}

// Signed adds to an operator's command the flags that put its change of the policy in force.
func (c *Cluster) Signed(args ...string) []string {
	return append(args, "--officer-key", filepath.Join(c.Dir, "officers", "dpo-1.key"), "--yes")
}

// committed returns the end of the newest epoch that verifiers have accepted of all the gateways.
func (c *Cluster) committed(gateways ...string) time.Time {
	c.T.Helper()
	out, _, _ := Run(c.T, "status", "--config", c.File("op-1"), "--output", "json")
	through := make([]time.Time, len(gateways))
	for _, n := range Decode[health.Cluster](c.T, out).Nodes {
		if i := slices.Index(gateways, strings.TrimPrefix(n.Path, "gateway/")); i >= 0 {
			through[i], _ = time.Parse(time.RFC3339, n.Committed) // "never" gives the zero time
		}
	}
	return slices.MinFunc(through, time.Time.Compare)
}

// AwaitCommitments waits until verifiers have accepted the gateways' epochs before end.
func (c *Cluster) AwaitCommitments(end time.Time, gateways ...string) {
	c.T.Helper()
	<-time.After(time.Until(end))
	c.WaitFor(func() error {
		if got := c.committed(gateways...); got.Before(end) {
			return fmt.Errorf("%v have committed through %v, want %v", gateways, got, end)
		}
		return nil
	})
}

// AwaitQueryable waits until a window with proofs may end at end.
func (c *Cluster) AwaitQueryable(end time.Time, gateways ...string) {
	c.T.Helper()
	<-time.After(time.Until(end.Add(querier.EpochDelay)))
	c.AwaitCommitments(end, gateways...)
}

// MaxWait is how long a test waits for an expected event in a cluster.
const MaxWait = 5 * time.Minute

// WaitFor tries something every second until it succeeds, or ends the test with its last error.
func (c *Cluster) WaitFor(try func() error) {
	c.T.Helper()
	for deadline := time.Now().Add(MaxWait + c.Reading); ; time.Sleep(time.Second) {
		err := try()
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			c.T.Fatal(err)
		}
	}
}

// Query asks as the default doctor, and ends as said. The answer is the zero one with codes that show none.
func (c *Cluster) Query(t *testing.T, want int, says string, args ...string) (a Answer) {
	t.Helper()
	out, _ := Ends(t, want, says, append([]string{"query", "--config", c.File("dr-a"), "--output", "json", "--timeout", "20s"}, args...)...)
	if want == 0 || want == 3 {
		return Parse(t, out)
	}
	if out != "" {
		t.Errorf("with exit code %d it printed %s", want, out)
	}
	return a
}
