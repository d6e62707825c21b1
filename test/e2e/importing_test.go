//go:build e2e

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"statnet/config"
	"statnet/roles/operator/provision"
	"statnet/test/harness"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestImportingGateway holds up gw-2's import with years of a flat ECG in a sparse file, and checks
// the output of status and query until the import ends.
func TestImportingGateway(t *testing.T) {
	t.Parallel()
	const size = 1 << 36 // bytes; the most that a signal file may have
	dir := t.TempDir()
	header := testkit.Write(t, filepath.Join(dir, "flat.hea"), fmt.Sprintf("flat 1 250 %d\nflat.dat 16\n", int64(size/2)))
	signal := testkit.Write(t, filepath.Join(dir, "flat.dat"), "")
	must.OK(t, os.Truncate(signal, size))
	c := provisioned(t, provision.Spec{
		Verifiers: 1, Servers: 1, PatientsOf: [][]string{{"p-0001", "p-0002", "p-0003"}, {"p-0004"}},
		Sources: func(gateway int, patient string) []config.Source {
			if patient == "p-0004" {
				return []config.Source{{Kind: config.SourceWFDB, File: header, Start: time.Now().Add(-time.Hour).Truncate(time.Second)}}
			}
			return provision.Synthetic(config.Duration(30*time.Minute))(gateway, patient)
		},
	})
	c.Start("v1", "s1", "gw-1")
	must.OK(t, c.Fleet.Spawn("gw-2", "gateway", "--config", c.File("gw-2")))
	awaitStatus := func(wantCode int, want string) {
		t.Helper()
		c.WaitFor(func() error {
			if out, errs, code := harness.Run(t, "status", "--config", c.File("dr-a")); code != wantCode || !strings.Contains(errs, want) {
				return fmt.Errorf("status = %d, want %d and %q\n%s%s", code, wantCode, want, out, errs)
			}
			return nil
		})
	}
	awaitStatus(7, "cause: gateway/gw-2 importing its history, 0 % done\n")

	ask := []string{"--stat", "mean", "--window", "1h"}
	c.Query(t, 3, "gw-2: declined_importing", ask...).Of(t, 1, 3)
	c.Query(t, 7, "gateways are still importing their history", append(ask, "--patient", "p-0004")...)

	// The gateway is still searching for QRS complexes. It now finds the file cut off, and gives it up.
	must.OK(t, os.Truncate(signal, 0))
	awaitStatus(7, "cause: gateway/gw-2 has no recordings")
	c.Query(t, 7, "have no heartbeats in this window", append(ask, "--patient", "p-0004")...)
}
