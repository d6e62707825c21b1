//go:build e2e && linux

package e2e

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"statnet/config"
	"statnet/roles/operator/fleet"
	"statnet/roles/operator/provision"
	"statnet/test/fsmtest"
	"statnet/test/harness"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// measuredGateway is a gateway of BenchmarkGatewayMemory.
type measuredGateway struct {
	id       string
	patients int
	limit    string // GOMEMLIMIT
	pid      int
	ready    int // peak patient memory until it was ready, MiB
}

// BenchmarkGatewayMemory prints the peak patient memory of gateway processes with 3 and with 16
// patients and four threads, as on a Raspberry Pi. Each loads and self-tests all its proving keys,
// proves three epochs of every patient, and answers two queries. There is one gateway of each size
// for every GOMEMLIMIT in the comma-separated $STATNET_BENCH_LIMITS.
func BenchmarkGatewayMemory(b *testing.B) {
	level.SkipUnlessLong(b, "two minutes of proofs")
	for b.Loop() {
		var all []*measuredGateway
		for limit := range strings.SplitSeq(cmp.Or(os.Getenv("STATNET_BENCH_LIMITS"), "off,200MiB"), ",") {
			for _, patients := range []int{3, 16} {
				all = append(all, &measuredGateway{id: fmt.Sprintf("gw-%d", len(all)+1), patients: patients, limit: limit})
			}
		}
		measureMemory(b, all)
	}
}

// measureMemory runs one cluster with these gateways and prints their figures.
func measureMemory(b *testing.B, all []*measuredGateway) {
	const history = 15 * time.Minute
	window, to := harness.Latest(history)
	c := harness.NewCluster(b, filepath.Join(b.TempDir(), "ward"), harness.Binary)
	defer c.Stop()
	written, err := provision.Write(c.Dir, memorySpec(b, all, to.Add(-history), history))
	must.OK(b, err)
	c.Start("v1", "v2", "v3", "s1", "s2", "s3")
	c.Fleet.Launch = func(name string, cmd *exec.Cmd) error {
		g := all[slices.IndexFunc(all, func(g *measuredGateway) bool { return g.id == name })]
		cmd.Env = append(cmd.Env, "GOMAXPROCS=4", "GOGC=100", "GOMEMLIMIT="+g.limit)
		if err := cmd.Start(); err != nil {
			return err
		}
		g.pid = cmd.Process.Pid
		return nil
	}
	var starting errgroup.Group
	ctx := testkit.Within(b, preparationTime)
	for _, n := range written.Of(config.RoleGateway) {
		starting.Go(func() error { return c.Fleet.Start(ctx, n.ID, config.RoleGateway, "--config", n.File) })
	}
	must.OK(b, starting.Wait())
	for _, g := range all {
		g.ready = peakMemory(b, g.pid)
	}
	for _, statistic := range []string{"summary", "variance"} {
		out, _ := harness.Succeeds(b, append([]string{"query", "--config", c.File("dr-a"), "--stat", statistic, "--timeout", "3m", "--output", "json"}, window...)...)
		if a := harness.Decode[harness.Answer](b, out); a.Verification.Proofs != "full" || a.Gateways.Included != len(all) {
			b.Fatalf("result = %s, want proven answers of %d gateways", out, len(all))
		}
	}
	used, err := c.Fleet.ProcessorTimes()
	must.OK(b, err)
	fmt.Printf("\n%8s %10s %18s %18s %8s\n", "patients", "GOMEMLIMIT", "peak until ready", "peak with queries", "CPU")
	for _, g := range all {
		fmt.Printf("%8d %10s %14d MiB %14d MiB %6.1f s\n", g.patients, g.limit, g.ready, peakMemory(b, g.pid), used[g.id].Seconds())
	}
}

// memorySpec is a cluster whose patients have a synthetic history that begins at start.
func memorySpec(b *testing.B, all []*measuredGateway, start time.Time, history time.Duration) provision.Spec {
	spec := provision.Spec{Servers: 3, Verifiers: 3, Proofs: asCeremonyKeys(b)}
	for _, g := range all {
		var patients []string
		for i := range g.patients {
			patients = append(patients, fmt.Sprintf("p-%d%02d", len(spec.PatientsOf)+1, i))
		}
		spec.PatientsOf = append(spec.PatientsOf, patients)
	}
	spec.Sources = func(gateway int, patient string) []config.Source {
		sources := provision.Synthetic(config.Duration(history))(gateway, patient)
		sources[0].Start, sources[0].Live = start, false
		return sources
	}
	var err error
	spec.Addresses, err = fleet.FreeAddresses(spec.Servers, spec.Verifiers)
	must.OK(b, err)
	return spec
}

// asCeremonyKeys copies the test keys under a manifest that names a ceremony as their origin. A
// gateway then loads and self-tests all its proving keys at its start, as it does in production.
func asCeremonyKeys(b *testing.B) provision.Proofs {
	cache, _ := fsmtest.InsecureKeys(b)
	file := filepath.Join(testkit.Copy(b, cache), "manifest.json")
	before, after, found := bytes.Cut(testkit.Read(b, file), []byte(`"insecure-setup"`))
	if !found {
		b.Fatalf("%s names no insecure set-up", file)
	}
	manifest := slices.Concat(before, []byte(`"ceremony"`), after)
	return provision.Proofs{Manifest: sha256.Sum256(manifest), File: testkit.Write(b, file, manifest)}
}

// peakMemory is the largest patient set that a process has had (VmHWM), in MiB.
func peakMemory(b *testing.B, pid int) int {
	_, rest, _ := strings.Cut(string(testkit.Read(b, fmt.Sprintf("/proc/%d/status", pid))), "VmHWM:")
	var kib int
	if _, err := fmt.Sscan(rest, &kib); err != nil {
		b.Fatalf("read VmHWM of process %d: %v", pid, err)
	}
	return kib >> 10
}
