//go:build e2e && linux

package update

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"statnet/roles/node/health"
	"statnet/test/harness"
	"statnet/test/must"
	"statnet/test/testkit"
)

// computer lists the verifiers and servers of the ward's computer.
var computer = []string{"v1", "v2", "v3", "v4", "s1", "s2", "s3"}

// ward is a ward of statnet up with a backup, two gateways, a doctor and a watch for findings.
// p-0001 on gw-1 is healthy. On gw-2, p-0002 has had pauses of up to 6 s, and p-0003 wears the stock strap 1.
type ward struct {
	*rolling
	hasProofs       bool
	nas, passphrase string
	operator        string // node.yaml of op-1, which a restore moves
	officer         []string
	end             time.Time // of the window that every query has
	sums            map[string]any
	windows         int // that the test's goroutine has asked about
}

// startWard creates a ward with the older build. Its computer's nodes then run as separate
// services, so that each can be updated by itself.
func startWard(t *testing.T, old string, hasProofs bool) *ward {
	home := t.TempDir()
	c := harness.NewCluster(t, filepath.Join(home, "cluster"), old)
	c.Fleet.LogDir = home
	w := &ward{rolling: &rolling{Cluster: c, old: old, gateways: []string{"gw-1", "gw-2"}}, hasProofs: hasProofs,
		nas: t.TempDir(), operator: c.File("op-1"), officer: c.Signed()}
	if hasProofs {
		c.Reading = 20 * time.Minute // for the ceremony and the first commitments
	}
	testkit.Write(t, filepath.Join(home, "ward.yaml"), "version: 1\nname: home.example\nhost: 127.0.0.1\nqueriers: [{id: dr-a}, {id: watch}]\n")
	must.OK(t, c.Fleet.Spawn("up", "up", "--dir", home, "--base-port", fmt.Sprint(harness.FreeBase(t)), fmt.Sprint("--proofs=", hasProofs), "--backup-to", w.nas))
	w.passphrase = regexp.MustCompile(`passphrase: (\S+)\n`).FindStringSubmatch(w.awaitLog("up", "\nready: "))[1]

	const patch = "  - {id: %s, patient: %s, source: {kind: synth, live: true, %s}}\n"
	w.enrol("gw-1", "p-0001", fmt.Sprintf(patch, "a", "p-0001", "seed: 1, history: 30m"))
	w.enrol("gw-2", "p-0002", fmt.Sprintf(patch, "b", "p-0002", "seed: 2, history: 45m, rhythm: sss")+fmt.Sprintf(patch, "strap-1", "strap-1", "seed: 3"))
	for _, querier := range []string{"dr-a", "watch"} {
		w.sign(old, "policy", "grant", querier, "--patient", "p-0001", "--patient", "p-0002", "--stat", "course,variance", "--budget", "2000")
	}
	w.watchGateways(w.gateways)
	c.Start(w.gateways...)
	for _, gw := range w.gateways {
		w.older(gw, "backup", filepath.Join(t.TempDir(), gw+".age"))
	}
	w.lendStrap(old, "p-0003")
	_, w.end = harness.Latest(time.Hour)
	if hasProofs {
		c.AwaitCommitments(w.end, w.gateways...)
	}

	c.Fleet.Stop("up")
	c.Start(computer...)
	must.OK(t, c.Fleet.Spawn("issuer", "issuer", "--config", w.operator))
	w.sums = w.answer(old).Sums
	return w
}

// enrol adds a gateway of the older build with one patient and the given entries of patches.
func (w *ward) enrol(id, patient, patches string) {
	token := strings.TrimSpace(w.older("op-1", "token", "create", "--id", id, "--patients", patient))
	w.succeeds(w.old, "enroll", token, "--dir", filepath.Join(w.Dir, id))
	w.sign(w.old, "roster", "approve", id)
	settings, _, _ := strings.Cut(string(testkit.Read(w.T, w.File(id))), "patches: []")
	testkit.Write(w.T, w.File(id), settings+"patches:\n"+patches)
}

// succeeds repeats a command of a build until its exit code is 0, and returns its output.
func (w *ward) succeeds(build string, args ...string) (stdout string) {
	w.T.Helper()
	w.WaitFor(func() error {
		out, errs, code := harness.RunAs(w.T, build, args...)
		if stdout = out; code == 2 {
			w.T.Fatalf("%s %q is mistyped:\n%s", build, args, errs)
		}
		if code != 0 {
			return fmt.Errorf("%s %q = %d\n%s%s", build, args, code, out, errs)
		}
		return nil
	})
	return stdout
}

// sign has the operator and the officer make a change.
func (w *ward) sign(build string, args ...string) {
	w.T.Helper()
	w.succeeds(build, slices.Concat(args, w.officer, []string{"--config", w.operator})...)
}

// awaitLog waits until the output of a process has a text, and returns it.
func (w *ward) awaitLog(process, text string) (output string) {
	w.T.Helper()
	w.WaitFor(func() error {
		if output = string(testkit.Read(w.T, w.Fleet.LogDir, process+".log")); !strings.Contains(output, text) {
			return fmt.Errorf("%s does not say %q:\n%s", process, text, output)
		}
		return nil
	})
	return output
}

// lendStrap admits a patient with the strap of gw-2, and waits until it has recorded a heartbeat for her.
func (w *ward) lendStrap(build, patient string) {
	w.T.Helper()
	w.awaitStrap(build, func(s health.PatchState) bool { return s.Patient == "strap-1" })
	w.sign(build, "patient", "admit", patient, "--gateway", "gw-2", "--strap", "1", "--doctor", "watch")
	w.awaitWearer(build, patient)
}

// awaitWearer waits until the strap has recorded a heartbeat for a patient.
func (w *ward) awaitWearer(build, patient string) {
	w.T.Helper()
	w.awaitStrap(build, func(s health.PatchState) bool { return s.Patient == patient && s.LastBeat.After(s.LentSince) })
}

func (w *ward) awaitStrap(build string, isWanted func(health.PatchState) bool) {
	w.T.Helper()
	w.WaitFor(func() error {
		out, errs, _ := harness.RunAs(w.T, build, "status", "--patches", "--output", "json", "--config", w.operator)
		for _, p := range harness.Decode[health.Patches](w.T, out).Patches {
			if p.Strap == 1 && isWanted(p.PatchState) {
				return nil
			}
		}
		return fmt.Errorf("the strap is not in the wanted state:\n%s%s", out, errs)
	})
}

// variance returns the arguments of a query whose window begins before the recordings. The policy
// limits the repeats of a query, so each number gives another window.
func (w *ward) variance(number int) []string {
	from := w.end.Add(-time.Hour - time.Duration(number)*harness.Epoch)
	timeout := map[bool]string{false: "10s", true: "90s"}[w.hasProofs]
	return append(harness.Between(from, w.end), "--stat", "variance", "--patient", "p-0001", "--output", "json", "--timeout", timeout)
}

// answer returns the doctor's complete result with a build.
func (w *ward) answer(build string) harness.Answer {
	w.T.Helper()
	w.windows++
	return harness.Decode[harness.Answer](w.T, w.succeeds(build, append([]string{"query", "--config", w.File("dr-a")}, w.variance(w.windows)...)...))
}

// status waits until the operator's status of a build has exit code 0, and returns it.
func (w *ward) status(build string) *health.Cluster {
	w.T.Helper()
	return harness.Decode[*health.Cluster](w.T, w.succeeds(build, "status", "--output", "json", "--config", w.operator))
}

// awaitNotice waits until a watch of a build reports the pauses. A watch reports a finding once, and its
// next round is minutes away, so it is restarted without its memory. It then keeps running.
func (w *ward) awaitNotice(build string) {
	w.T.Helper()
	w.Fleet.Stop("watch")
	must.OK(w.T, os.RemoveAll(filepath.Join(w.Dir, "watch", "data", "notify.json")))
	must.OK(w.T, os.RemoveAll(filepath.Join(w.Fleet.LogDir, "watch.log")))
	w.Fleet.Binary = build
	must.OK(w.T, w.Fleet.Spawn("watch", "notify", "--config", w.File("watch")))
	w.awaitLog("watch", "1 patient has a new")
}

// loseComputer destroys the ward's computer, once its backup is current.
func (w *ward) loseComputer() {
	w.T.Helper()
	w.WaitFor(func() error {
		if b := w.status(w.old).Backup; b.Health != "ok" || len(b.Without) > 0 {
			return fmt.Errorf("the backup is %+v", b)
		}
		return nil
	})
	w.Kill(append(computer, "issuer")...)
	for _, id := range append(computer, "op-1") {
		must.OK(w.T, os.RemoveAll(filepath.Join(w.Dir, id)))
	}
}

// restoreComputer has this build restore the backup on a new computer, and leaves it running.
func (w *ward) restoreComputer() {
	w.T.Helper()
	home := w.T.TempDir()
	log, err := os.Create(filepath.Join(w.Fleet.LogDir, "restore.log"))
	must.OK(w.T, err)
	defer log.Close()
	cmd := exec.Command(harness.Binary, "up", "--dir", home, "--restore", w.nas)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = strings.NewReader(w.passphrase+"\n"), log, log
	must.OK(w.T, cmd.Start())
	w.T.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM) // it may have ended
		_ = cmd.Wait()
	})
	must.Contains(w.T, w.awaitLog("restore", "\nready: "), "No record is lost.")
	w.operator = filepath.Join(home, "cluster", "op-1", "node.yaml")
}
