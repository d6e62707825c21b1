package patient

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spf13/cobra"

	"statnet/chain/fsm"
	"statnet/commands/roster"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/gateway"
	"statnet/roles/node"
	"statnet/roles/operator/provision"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/test/wardtest"
)

// readFolder returns the files below a folder by name.
func readFolder(t *testing.T, dir string) map[string]string {
	t.Helper()
	files := map[string]string{}
	err := filepath.WalkDir(dir, func(path string, d os.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			files[strings.TrimPrefix(path, dir)] = string(testkit.Read(t, path))
		}
		return err
	})
	must.OK(t, err)
	return files
}

// serve runs gw-1 until the test ends, and returns when its control socket answers.
func serve(t *testing.T, w *provision.Written) {
	t.Helper()
	testkit.NeedLinux(t, "the control socket")
	cmd := &cobra.Command{Use: "gateway", RunE: func(cmd *cobra.Command, _ []string) error { // without the limits that the real one puts on its process
		n, _, err := node.Start(cmd.Context(), cmd.Flags(), config.RoleGateway)
		if err != nil {
			return err
		}
		defer n.Close()
		g, err := gateway.Open(n)
		if err != nil {
			return err
		}
		defer g.Close()
		if err := n.Maintain(nil); err != nil {
			return err
		}
		return g.Run(cmd.Context())
	}}
	testkit.Run(t, func(ctx context.Context) error {
		_, _, err := wardtest.Type(ctx, cmd, "--config", wardtest.File(w, "gw-1"))
		return err
	})
	testkit.Eventually(t, "the control socket answers", func() bool {
		_, err := gateway.RecordsAt(t.Context(), filepath.Join(w.Dir, "gw-1", "data")).Describe("p-0001")
		return err == nil
	})
}

// TestAMovedPatientOnARunningGateway checks that the old gateway exports the same files whether
// running or stopped, erases the records and the entry in node.yaml, and names the other gateway.
func TestAMovedPatientOnARunningGateway(t *testing.T) {
	level.SkipIfQuick(t)
	w := running(t)
	recordedIn(t, w, time.Now().Unix()/300-12, "p-0001", "p-0002") // too recent to be tidied away
	patients := &cobra.Command{Use: "patient"}
	patients.AddCommand(roster.PatientCommands()...)
	_, _, err := wardtest.Type(t.Context(), patients, "--config", wardtest.File(w, "op-1"), "move", "p-0002", "--gateway", "gw-2",
		"--officer-key", filepath.Join(w.Dir, "officers", "dpo-1.key"), "--yes")
	must.OK(t, err)
	_, err = run(t, w, "export", "p-0002", "--dir", "stopped")
	must.OK(t, err)
	serve(t, w)
	out, err := run(t, w, "export", "p-0002", "--dir", "running")
	if want := "still to do, unless it was done there: on gw-2, sudo statnet patient export p-0002"; err != nil || !strings.Contains(out, want) {
		t.Fatalf("export: %q, %v, want %q", out, err, want)
	}
	got, want := readFolder(t, "running"), readFolder(t, "stopped")
	must.Equal(t, len(want), 7)
	must.Equal(t, got, want)
	if rows := rowsOf(t, filepath.Join("running", gatewaysFile)); len(rows) != 3 || rows[1][0] != "gw-1" || rows[1][2] == "" || rows[1][2] != rows[2][1] || rows[2][4] != "no" {
		t.Errorf("%s: %q", gatewaysFile, rows)
	}

	if _, err := run(t, w, "erase", "p-0001", "--yes"); cli.CodeOf(err) != cli.Refused {
		t.Errorf("erase a patient whom the gateway holds: %v, want exit code 6", err)
	}
	for _, first := range []bool{true, false} {
		out, err := run(t, w, "erase", "p-0002", "--yes", "--output", "json")
		var erased Erased
		if err != nil || json.Unmarshal([]byte(out), &erased) != nil {
			t.Fatalf("erase: %q, %v", out, err)
		}
		if erased.Deleted != first || slices.Equal(erased.Patches, []string{"patch-2"}) != first || !slices.Equal(erased.ToDo, []string{"gw-2"}) {
			t.Errorf("first erasure %t: %+v", first, erased)
		}
	}
	if n, err := config.ReadNode(wardtest.File(w, "gw-1")); err != nil || len(n.Patches) > 0 {
		t.Errorf("node.yaml still has her patch, %v", err)
	}
	if _, err := run(t, w, "export", "p-0002"); cli.CodeOf(err) != cli.Usage {
		t.Errorf("export after the erasure: %v, want exit code 2", err)
	}
	if _, err := run(t, w, "export", "p-0001"); err != nil || len(rowsOf(t, filepath.Join("p-0001", "pauses.csv"))) != 2 {
		t.Errorf("export of the other patient: %v", err)
	}
}

// TestAStoppedGatewayErasesAWholeStay checks that the former gateway marks the stay as erased to its end,
// which lies after the last heartbeat, and names the present gateway.
func TestAStoppedGatewayErasesAWholeStay(t *testing.T) {
	w := running(t)
	now := time.Now().Unix() / 300
	recordedIn(t, w, now-12, "p-0001")
	patients := &cobra.Command{Use: "patient"}
	patients.AddCommand(roster.PatientCommands()...)
	_, _, err := wardtest.Type(t.Context(), patients, "--config", wardtest.File(w, "op-1"), "move", "p-0001", "--gateway", "gw-2",
		"--officer-key", filepath.Join(w.Dir, "officers", "dpo-1.key"), "--yes")
	must.OK(t, err)
	out, err := run(t, w, "erase", "p-0001", "--yes")
	if want := "after the patient's discharge, on gw-2, sudo statnet patient erase p-0001 --yes"; err != nil || !strings.Contains(out, want) {
		t.Fatalf("erase: %q, %v, want %q", out, err, want)
	}
	st := opened(t, w)
	defer st.Close()
	absent, err := st.Absent("p-0001")
	must.OK(t, err)
	closed, err := st.ClosedThrough("p-0001")
	must.OK(t, err)
	if closed < now || absent.Erased < closed {
		t.Errorf("erased before epoch %d and closed before %d, want at least %d", absent.Erased, closed, now)
	}
}

// TestEraseWaitsAndSaysSo checks that erase reports once why it is waiting, and gives up after
// --wait.
func TestEraseWaitsAndSaysSo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for wait, want := range map[time.Duration]cli.Code{2 * time.Minute: cli.OK, time.Minute: cli.Unavailable} {
			decided := time.Now().Add(90 * time.Second)
			var said strings.Builder
			e := eraser{patient: "p-0001", wait: wait, progress: &said, gateway: &localGateway{running: true, erase: func(string) (gateway.Erasure, error) {
				if time.Now().Before(decided) {
					return gateway.Erasure{Pending: gateway.PendingSample}, nil
				}
				return gateway.Erasure{Found: true}, nil
			}}}
			erasure, err := e.eraseRecords(t.Context())
			if cli.CodeOf(err) != want || erasure.Found != (err == nil) || said.String() != "waiting up to "+wait.String()+": "+gateway.PendingSample+"\n" {
				t.Errorf("--wait %s: %+v, %v after %q, want exit code %d", wait, erasure, err, said.String(), want)
			}
		}
	})
}

// TestRetiredGatewaysAreNamed checks that an earlier machine with this gateway's id is listed as
// still to do.
func TestRetiredGatewaysAreNamed(t *testing.T) {
	at := func(day int) time.Time { return time.Date(2026, 11, day, 8, 0, 0, 0, time.UTC) }
	w := whereaboutsOf("p-0001", "gw-1", gateway.PatientInfo{Holdings: []fsm.Holding{
		{Gateway: "gw-3", To: at(1), Retired: fsm.GatewayRemoved},
		{Gateway: "gw-1", From: at(1), To: at(2), Retired: fsm.GatewayReplaced},
		{Gateway: "gw-1", From: at(2), To: at(3)},
		{Gateway: "gw-2", From: at(3)},
	}})
	const todo = ": still to do, unless it was done there: "
	want := []string{
		"gw-3 held p-0001 from the cluster's beginning to 2026-11-01 08:00 UTC" + todo + "wipe or destroy the disk of the removed machine of gw-3",
		"gw-1 held p-0001 from 2026-11-01 08:00 UTC to 2026-11-02 08:00 UTC" + todo + "wipe or destroy the disk of the replaced machine of gw-1",
		"gw-1 held p-0001 from 2026-11-02 08:00 UTC to 2026-11-03 08:00 UTC: this gateway",
		"gw-2 held p-0001 from 2026-11-03 08:00 UTC until now" + todo + "after the patient's discharge, on gw-2, sudo statnet patient erase p-0001 --yes",
	}
	if got := w.eraseSteps(); !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}
