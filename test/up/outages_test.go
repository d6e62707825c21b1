//go:build e2e && linux

package up

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"statnet/roles/node/health"
	"statnet/test/harness"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// everyPatient names the patients, because their cohort does not reach back before their admission.
const everyPatient = "--patient=p-0001,p-0002,p-0003"

// TestAnyOneServerOrVerifierMayStop runs a ward's nodes as separate processes, with a gateway at each server. It
// stops each server and each verifier in turn, and logs how soon results are whole again.
func TestAnyOneServerOrVerifierMayStop(t *testing.T) {
	level.SkipUnlessLong(t, "makes proof keys, and waits for the end of an epoch")
	w, nas, gateways := newHomeWard(t), t.TempDir(), []string{"gw-1", "gw-2", "gw-3"}
	window, end := harness.Latest(10 * time.Minute)
	w.startApart(t, nas, gateways)
	w.AwaitCommitments(end, gateways...)
	w.awaitWhole(t, "all nodes run", window)
	push := newPushService(t)
	for _, id := range []string{"op-1", "dr-a"} {
		must.OK(t, w.Fleet.Spawn("notify-"+id, "notify", "--config", w.File(id), "--url-file", push.urlFile(t, "/"+id), "--alive-url-file", push.urlFile(t, "/"+id+"/alive")))
		w.WaitFor(func() error { return push.has("/"+id+"/alive", "") })
	}

	for _, id := range []string{"s1", "s2", "s3", "v1", "v2", "v3", "v4"} {
		w.Fleet.Stop(id)
		w.awaitWhole(t, id+" has exited", window)
		w.Start(id)
		w.awaitStatus(func(s health.Cluster) bool { return s.Healthy() })
	}
	w.Frozen("s2", func() { w.awaitWhole(t, "s2 is frozen", window) })
	w.awaitStatus(func(s health.Cluster) bool { return s.Healthy() })

	w.Kill("s1")
	last := time.Now().Add(time.Minute).Truncate(harness.Epoch).Add(harness.Epoch)
	w.AwaitQueryable(last, gateways...)
	w.WaitFor(func() error { return hasDepositsSince(t, nas, last, gateways) })
	out, _ := harness.Succeeds(t, append([]string{"query", "--config", w.File("dr-a"), "--stat", "variance", "--reverify", everyPatient}, harness.Between(end, last)...)...)
	if want := fmt.Sprintf("all %d proofs verified again", len(gateways)*int(last.Sub(end)/harness.Epoch)); !strings.Contains(out, want) {
		t.Errorf("an epoch is lost; want %q in:\n%s", want, out)
	}
	out, _ = harness.Ends(t, 7, "s1", "status", "--config", w.File("op-1"), "--output", "json")
	for _, n := range harness.Decode[health.Cluster](t, out).Nodes {
		if (n.Health == "ok") == (n.Path == "server/s1") {
			t.Errorf("while s1 is stopped, %s is %s", n.Path, n.Health)
		}
	}
	must.Equal(t, strings.Contains(w.operate("ledger", "log"), "EVIDENCE"), false)
	push.mu.Lock()
	defer push.mu.Unlock()
	for _, post := range push.posts {
		if strings.Contains(post, "not watched") || strings.Contains(post, "gw-") {
			t.Errorf("a notice was sent: %s", post)
		}
	}
}

// startApart creates a ward with proofs and a backup, and starts its nodes without up. Each gateway has one patient.
func (w *homeWard) startApart(t *testing.T, nas string, gateways []string) {
	w.describe("127.0.0.1")
	w.up("--base-port", fmt.Sprint(w.base), "--proofs=true")
	w.backUpTo(nas)
	for i, id := range gateways {
		w.enrol(id, []string{"--patients", harness.PatientID(i)})
		w.operate(append([]string{"roster", "approve", id, "--doctor", "dr-a"}, w.officer()...)...)
		settings, _, _ := strings.Cut(string(testkit.Read(t, w.File(id))), "patches: []")
		testkit.Write(t, w.File(id), settings+fmt.Sprintf("patches: [{id: patch-1, patient: %s, source: {kind: synth, seed: %d, history: 30m, live: true}}]\n", harness.PatientID(i), i+1))
	}
	w.Fleet.Stop(w.process())
	must.OK(t, w.Fleet.Spawn("op-1", "issuer", "--config", w.File("op-1")))
	w.Reading = 5 * time.Minute // each gateway checks the proof keys
	w.Start(append([]string{"v1", "v2", "v3", "v4", "s1", "s2", "s3"}, gateways...)...)
	for _, id := range gateways {
		harness.Succeeds(t, "backup", filepath.Join(t.TempDir(), id+".age"), "--config", w.File(id))
	}
	w.awaitBackup()
}

// awaitWhole repeats a variance and then a trend until each is whole and verified.
func (w *homeWard) awaitWhole(t *testing.T, since string, window []string) {
	t.Helper()
	began := time.Now()
	for _, statistic := range []string{"variance", "course"} {
		w.WaitFor(func() error {
			out, errs, code := harness.Run(t, append([]string{"query", "--config", w.File("dr-a"), "--output", "json", "--stat", statistic, everyPatient}, window...)...)
			if code != 0 {
				return fmt.Errorf("%s: %s = %d\n%s", since, statistic, code, errs)
			}
			a := harness.Parse(t, out)
			must.Equal(t, []any{a.Verification.Status, a.Gateways.Included}, []any{"verified", 3})
			return nil
		})
		t.Logf("%s: the %s is whole after %s", since, statistic, time.Since(began).Round(time.Second))
	}
}

// hasDepositsSince returns an error unless the backup has a newer file of each gateway.
func hasDepositsSince(t *testing.T, nas string, since time.Time, gateways []string) error {
	for _, id := range gateways {
		newer, err := exec.CommandContext(t.Context(), "find", nas, "-path", "*/deposits/"+id+"*", "-type", "f", "-newermt", fmt.Sprint("@", since.Unix())).Output()
		if must.OK(t, err); len(newer) == 0 {
			return fmt.Errorf("%s has made no deposit since %s", id, since)
		}
	}
	return nil
}
