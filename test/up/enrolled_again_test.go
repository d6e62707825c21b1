//go:build e2e && linux

package up

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"statnet/test/harness"
	"statnet/test/must"
	"statnet/test/testkit"
)

// restoreOnNewCard runs `statnet restore` as an ordinary user, because root would install into /etc. It returns the new node.yaml.
func restoreOnNewCard(t testing.TB, file, passphrase string) string {
	t.Helper()
	card := t.TempDir()
	cmd := exec.CommandContext(t.Context(), harness.Binary, "restore", file)
	cmd.Env, cmd.Stdin = append(os.Environ(), "XDG_CONFIG_HOME="+card), strings.NewReader(passphrase+"\n")
	if os.Geteuid() == 0 {
		asUser := []syscall.SysProcIDMap{{ContainerID: 1000, HostID: 0, Size: 1}}
		cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWUSER, UidMappings: asUser, GidMappings: asUser}
	}
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		t.Skipf("root cannot enter a user namespace: %v", err)
	}
	if err != nil {
		t.Fatalf("restore: %v\n%s", err, out)
	}
	return filepath.Join(card, "statnet", "node.yaml")
}

// TestTheRecordingsReturnFromFormerDeposits enrols a gateway again after its card has died, and then takes the steps of
// "A gateway was enrolled again by mistake" in docs/troubleshooting.md.
func TestTheRecordingsReturnFromFormerDeposits(t *testing.T) {
	t.Parallel()
	w, window, want := startWardWithGateway(t)
	nas, file := t.TempDir(), filepath.Join(t.TempDir(), "gw-1.age")
	w.backUpTo(nas)
	// The past must come from the deposits, and not from the generator.
	testkit.Write(t, w.File("gw-1"), strings.ReplaceAll(string(testkit.Read(t, w.File("gw-1"))), "history: 1h, ", ""))
	out, _ := harness.Succeeds(t, "backup", file, "--config", w.File("gw-1"))
	passphrase := shownPassphrase.FindStringSubmatch(out)[1]
	w.awaitBackup()
	w.Kill("gw-1")
	must.OK(t, os.RemoveAll(filepath.Join(w.Dir, "gw-1")))

	token, _ := harness.Ends(t, 0, "sudo statnet restore FILE", "token", "create", "--id", "gw-1", "--patients", "p-0001,p-0002,p-0003", "--config", w.File("op-1"))
	w.enrolAs(harness.Binary, "gw-1", strings.TrimSpace(token))
	w.operate(append([]string{"roster", "approve", "gw-1", "--doctor", "dr-a"}, w.officer()...)...)
	w.Start("gw-1")
	w.operate(append([]string{"patient", "discharge", "p-0003"}, w.officer()...)...)
	w.awaitStatusText(harness.Binary, 0, "The backup lacks the recordings of gw-1")
	out, _ = harness.Succeeds(t, "patient", "erase", "p-0003", "--yes", "--config", w.File("gw-1"))
	named := regexp.MustCompile(`not erased: .* sudo rm -rf (\S+)`).FindStringSubmatch(out)
	if named == nil {
		t.Fatalf("erase does not name the former deposits:\n%s", out)
	}
	w.WaitFor(func() error { // the issuer has seen the new key
		_, err := os.Stat(filepath.Join(nas, named[1], "kept-for"))
		return err
	})

	w.Fleet.Stop("gw-1")
	former := regexp.MustCompile(`gateway/gw-1 had the record key (\w+)`).FindStringSubmatch(w.operate("roster", "show"))
	proposal := filepath.Join(t.TempDir(), "back.json")
	w.operate("roster", "propose", "--remove", "gateway/gw-1", "--add", "gateway/gw-1="+former[1], "--out", proposal)
	w.operate("roster", "approve", proposal, "--yes")
	restored := restoreOnNewCard(t, file, passphrase)
	must.OK(t, w.Fleet.Spawn("restored", "gateway", "--config", restored))
	must.Equal(t, w.sums(t, window).Sums, want)
	harness.Succeeds(t, "patient", "export", "p-0001", "--dir", filepath.Join(t.TempDir(), "export"), "--config", restored)
}
