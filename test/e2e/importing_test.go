//go:build e2e

package e2e

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"statnet/config"
	"statnet/roles/node/provision"
	"statnet/test/harness"
	"statnet/test/must"
)

// TestImportingGateway holds up gw-2's import by giving it a named pipe as its file, and checks the
// output of status and query until the import ends.
func TestImportingGateway(t *testing.T) {
	t.Parallel()
	pipe := filepath.Join(t.TempDir(), "beats.csv")
	must.OK(t, syscall.Mkfifo(pipe, 0o600))
	c := provisioned(t, provision.Spec{
		Verifiers: 1, Servers: 1, PatientsOf: [][]string{{"p-0001", "p-0002", "p-0003"}, {"p-0004"}},
		Sources: func(gateway int, patient string) []config.Source {
			if patient == "p-0004" {
				return []config.Source{{Kind: config.SourceRR, File: pipe, Start: time.Now().Add(-time.Hour).Truncate(time.Second)}}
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

	// The gateway is blocked in opening the pipe. It now finds it empty and then gone, and gives the file up.
	writer, err := os.OpenFile(pipe, os.O_WRONLY, 0)
	if err == nil {
		err = errors.Join(os.Remove(pipe), writer.Close())
	}
	must.OK(t, err)
	awaitStatus(0, "")
	c.Query(t, 7, "have no heartbeats in this window", append(ask, "--patient", "p-0004")...)
}
