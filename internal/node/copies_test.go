package node_test

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"statnet/chain"
	"statnet/crypto/pki"
	"statnet/internal/cli"
	"statnet/internal/provision"
	"statnet/test/must"
	"statnet/test/testkit"
)

func copiesIn(t *testing.T, dir string) (names []string) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "*.db"))
	must.OK(t, err)
	for _, file := range files {
		names = append(names, filepath.Base(file))
	}
	return names
}

// TestAServiceJoinsIntoItsOwnCopy interrupts nodes whose key cluster.yaml does not list.
func TestAServiceJoinsIntoItsOwnCopy(t *testing.T) {
	t.Parallel()
	w := write(t, provision.Spec{BasePort: 1})
	for id, want := range map[string]string{"v1": "join.db", "gw-1": "ledger.db", "op-1": "issuer-ledger.db"} {
		f := read(t, w, id)
		other, err := pki.GenerateKey(f.Node.Path())
		must.OK(t, err)
		f.Node.Keys.RecordKeyFile = filepath.Join(testkit.PrivateDir(t), "record.key")
		must.OK(t, other.WriteFile(f.Node.Keys.RecordKeyFile))
		interrupted, cancel := context.WithCancel(t.Context())
		cancel()
		_, err = f.Enrolled(interrupted, 0)
		must.Is(t, err, context.Canceled)
		must.Equal(t, copiesIn(t, f.Node.DataDir), []string{want})
	}
}

// TestACommandLeavesTheCopyOfAService reads beside a gateway that runs, and as a verifier that does not.
func TestACommandLeavesTheCopyOfAService(t *testing.T) {
	t.Parallel()
	w := write(t, provision.Spec{BasePort: 1})
	service, err := open(t, w, "gw-1").Follower()
	must.OK(t, err)
	defer service.Close()
	for id, want := range map[string][]string{"v1": {"commands.db"}, "gw-1": {"commands.db", "ledger.db"}} {
		n := open(t, w, id)
		interrupted, cancel := context.WithCancel(t.Context())
		cancel()
		must.Is(t, n.Read(interrupted, func(*chain.Follower) error { return nil }), context.Canceled)
		must.Equal(t, copiesIn(t, n.Config.DataDir), want)
	}
}

func TestATemporaryCopyLiesInTheDataDirectory(t *testing.T) {
	n := open(t, write(t, provision.Spec{BasePort: 1}), "op-1")
	must.OK(t, os.Mkdir(filepath.Join(n.Config.DataDir, "ledger.db.lock"), 0o700)) // so the stored copy cannot be used
	t.Setenv("TMPDIR", filepath.Join(t.TempDir(), "missing"))
	err := n.Read(t.Context(), func(*chain.Follower) error { return nil })
	must.Equal(t, cli.CodeOf(err), cli.Unavailable) // it has a copy, and lacks only verifiers
}
