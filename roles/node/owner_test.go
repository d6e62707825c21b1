//go:build unix

package node_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"statnet/crypto/pki"
	"statnet/test/testkit"

	"statnet/chain"
	"statnet/roles/operator/provision"
	"statnet/test/must"
)

// TestACommandWithSudoKeepsTheOwner checks that the service can read the files that such a command
// writes.
func TestACommandWithSudoKeepsTheOwner(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can give files away")
	}
	f := read(t, write(t, provision.Spec{}), "v1")
	must.OK(t, os.Chown(f.Node.DataDir, 4711, 4711))
	n, err := f.Open(t, nil)
	must.OK(t, err)
	file := filepath.Join(f.Node.DataDir, "ledger.db")
	must.OK(t, errors.Join(os.WriteFile(file, nil, 0o600), n.Close()))
	info, err := os.Stat(file)
	must.OK(t, err)
	if got := info.Sys().(*syscall.Stat_t).Uid; got != 4711 {
		t.Errorf("%s belongs to %d, want the owner of its folder", file, got)
	}
}

// TestACertificateThatCannotBeReadIsReported checks that the failure is reported and the previous
// certificate is used.
func TestACertificateThatCannotBeReadIsReported(t *testing.T) {
	f := read(t, write(t, provision.Spec{}), "gw-1")
	file := filepath.Join(f.Node.DataDir, pki.RenewedFile)
	must.OK(t, errors.Join(os.MkdirAll(f.Node.DataDir, 0o700), os.WriteFile(file, []byte("torn"), 0o600)))
	var said testkit.Log
	_, err := f.Open(t, &said)
	must.OK(t, err)
	if !strings.Contains(said.String(), "the renewed certificate cannot be read") || !strings.Contains(said.String(), file) {
		t.Errorf("the log has %q", said.String())
	}
}

// TestAKilledCommandWithSudoKeepsTheOwner looks at the files while the command still reads.
func TestAKilledCommandWithSudoKeepsTheOwner(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can give files away")
	}
	n := open(t, write(t, provision.Spec{}), "op-1")
	must.OK(t, os.Chown(n.Config.DataDir, 4711, 4711))
	must.OK(t, n.ReadStored(t.Context(), func(context.Context, *chain.Follower) error {
		for _, name := range []string{"ledger.db", "ledger.db.lock"} {
			info, err := os.Stat(filepath.Join(n.Config.DataDir, name))
			must.OK(t, err)
			must.Equal(t, info.Sys().(*syscall.Stat_t).Uid, 4711)
		}
		return nil
	}))
}
