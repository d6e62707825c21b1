package ceremony

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"statnet/config"
	"statnet/crypto/zk/ceremony"
	"statnet/internal/cli"
	"statnet/roles/node"
	"statnet/roles/node/contributor"
	"statnet/roles/node/provision"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/test/wardtest"
)

// run is `statnet ceremony ARGS`.
func run(t *testing.T, args ...string) (stdout, stderr string, err error) {
	t.Helper()
	return wardtest.Type(t.Context(), Command(), args...)
}

func write(t *testing.T, servers int) *provision.Written {
	t.Helper()
	return wardtest.Write(t, provision.Spec{Gateways: 1, Servers: servers, Verifiers: 1, Patients: 1})
}

// TestFirstRound checks that turns follow the order of the roster, and that every command names the
// next one.
func TestFirstRound(t *testing.T) {
	if testing.Short() {
		t.Skip("computes a round of a trusted setup")
	}
	w, other, larger := write(t, 1), write(t, 1), write(t, 2)
	dir := filepath.Join(t.TempDir(), "keys")
	cluster := filepath.Join(w.Dir, "cluster.yaml")
	at := func(id string) string { return filepath.Join(w.Dir, id, "node.yaml") }
	turn := func(id, path string) string {
		return fmt.Sprintf("next: statnet ceremony contribute %s --config %s/node.yaml    (on %s)\n", dir, id, path)
	}
	for _, tt := range []struct {
		args     []string
		code     cli.Code
		out, err string // err: in the error, or on standard error
	}{
		{[]string{"contribute", dir, "--config", at("s1")}, cli.Usage, "", "no ceremony has begun there"},
		{[]string{"begin", dir}, cli.Usage, "", "--cluster: required"},
		{[]string{"begin", dir, "--cluster", "absent.yaml"}, cli.Usage, "", "absent.yaml"},
		{[]string{"begin", dir, "--cluster", cluster}, cli.OK, turn("s1", "server/s1"), "next turn: server/s1 (commit)\n"},
		{[]string{"begin", dir, "--cluster", cluster}, cli.Usage, "", "is not empty, must be absent or empty"},
		{[]string{"contribute", dir, "--config", at("v1")}, cli.Usage, "", "the next turn (commit) is that of server/s1, not of verifier/v1"},
		{[]string{"contribute", dir, "--config", at("gw-1")}, cli.Usage, "", "role is gateway"},
		{[]string{"contribute", dir, "--config", at("s1")}, cli.OK, turn("v1", "verifier/v1"), "server/s1: commitment to a nonce done\n"},
		{[]string{"seal", dir}, cli.Usage, "", "verifier/v1 has not had its turn (commit)"},
		{[]string{"finish", dir, "--config", at("s1")}, cli.Usage, "", "verifier/v1 has not had its turn (commit)"},
		{[]string{"verify", dir, "--cluster", cluster}, cli.Usage, "", "verifier/v1 has not had its turn"},
		{[]string{"verify", dir, "--cluster", filepath.Join(other.Dir, "cluster.yaml")}, cli.VerificationFailed, "", "contributor 1 is server/s1, cluster.yaml says server/s1 with another key"},
		{[]string{"verify", dir, "--cluster", filepath.Join(larger.Dir, "cluster.yaml")}, cli.VerificationFailed, "", "it is of 2 contributors of ward.example, cluster.yaml has 3"},
		{[]string{"contribute", dir, "--config", at("v1")}, cli.OK, turn("s1", "server/s1"), "next turn: server/s1 (phase1)\n"},
		{[]string{"install", dir, w.Dir}, cli.Usage, "", "holds no finished keys"},
	} {
		out, progress, err := run(t, tt.args...)
		said := progress
		if err != nil {
			said = err.Error()
		}
		if cli.CodeOf(err) != tt.code || out != tt.out || !strings.Contains(said, tt.err) {
			t.Errorf("%v: %q, %q, %v, want exit code %d, %q and %q", tt.args, out, progress, err, tt.code, tt.out, tt.err)
		}
	}
	if info, err := os.Stat(filepath.Join(w.Dir, "s1", "data", contributor.NonceFile)); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the nonce of s1: %v, %v, want a file of mode 0600 in its data_dir", info, err)
	}
	testkit.Write(t, filepath.Join(dir, "transcript.json"), `{"head": {}}`)
	for _, args := range [][]string{{"seal", dir}, {"contribute", dir, "--config", at("s1")}, {"verify", dir, "--cluster", cluster}} {
		if out, _, err := run(t, args...); cli.CodeOf(err) != cli.VerificationFailed || out != "" {
			t.Errorf("%v with another transcript: %q, %v, want exit code 5", args, out, err)
		}
	}
}

func TestHelpOmitsTheSingleSteps(t *testing.T) {
	var listed []string
	for _, c := range Command().Commands() {
		if c.IsAvailableCommand() {
			listed = append(listed, c.Name())
		}
	}
	must.Equal(t, listed, []string{"insecure", "install", "run", "verify"})
}

// TestInstallTestKeys checks that test keys are marked as such, and can be installed only before
// the first start.
func TestInstallTestKeys(t *testing.T) {
	keys, _ := fsmtest.InsecureKeys(t)
	w := write(t, 1)
	out, _, err := run(t, "insecure", keys) // keeps the existing keys
	manifest, warning, _ := strings.Cut(out, "\n")
	if err != nil || !strings.HasPrefix(manifest, "manifest ") || warning != node.InsecureProofs+"\n" {
		t.Fatalf("insecure = %q, %v", out, err)
	}
	if out, _, err := run(t, "install", keys, w.Dir); err != nil || out != manifest+"\n" {
		t.Fatalf("install = %q, %v, want %q", out, err, manifest)
	}
	cluster, err := config.ReadCluster(filepath.Join(w.Dir, "cluster.yaml"))
	if err != nil || "manifest "+cluster.Proofs.Manifest.String() != manifest {
		t.Errorf("cluster.yaml names %s, %v, want %s", cluster.Proofs.Manifest, err, manifest)
	}
	if n, err := config.ReadNode(filepath.Join(w.Dir, "v1", "node.yaml")); err != nil || !n.Proofs.Insecure {
		t.Errorf("node.yaml of v1: %+v, %v, want that it says that the keys are insecure", n.Proofs, err)
	}
	if _, _, err := run(t, "install", keys, w.Dir); cli.CodeOf(err) != cli.Usage || !strings.Contains(err.Error(), "names proof keys already") {
		t.Errorf("install again: %v", err)
	}
	started := write(t, 1)
	must.OK(t, os.MkdirAll(filepath.Join(started.Dir, "v1", "data"), 0o700))
	testkit.Write(t, filepath.Join(started.Dir, "v1", "data", "ledger.db"), "")
	if _, _, err := run(t, "install", keys, started.Dir); cli.CodeOf(err) != cli.Usage || !strings.Contains(err.Error(), "verifier/v1 has been started") {
		t.Errorf("install into a cluster that was started: %v", err)
	}
}

// TestExplain distinguishes a failed verification from a turn that is not due yet.
func TestExplain(t *testing.T) {
	plain := errors.New("disk is full")
	for _, tt := range []struct {
		err  error
		code cli.Code
	}{{nil, cli.OK}, {plain, cli.Unexpected}, {fmt.Errorf("seal: %w", ceremony.ErrTranscript), cli.VerificationFailed}} {
		if got := explain("keys", nil, tt.err); cli.CodeOf(got) != tt.code {
			t.Errorf("explain(%v) = %v, want exit code %d", tt.err, got, tt.code)
		}
	}
	dir := t.TempDir()
	testkit.Write(t, filepath.Join(dir, "manifest.json"), "{}")
	if _, _, err := run(t, "seal", filepath.Join(dir, "manifest.json")); err == nil {
		t.Error("a file is sealed like a folder")
	}
	if keys, _, err := findKeys(dir); cli.CodeOf(err) != cli.Usage || keys != dir {
		t.Errorf("a manifest without keys: %v in %s, want exit code 2", err, keys)
	}
}
