//go:build unix

package node_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"statnet/test/testkit"

	"statnet/internal/node"
	"statnet/internal/provision"
)

// TestACommandWithSudoKeepsTheOwner: what it has written is the service's to read.
func TestACommandWithSudoKeepsTheOwner(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can give files away")
	}
	f := read(t, write(t, provision.Spec{}), "v1")
	if err := os.Chown(f.Node.DataDir, 4711, 4711); err != nil {
		t.Fatal(err)
	}
	n, err := f.Open(t, nil)
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(f.Node.DataDir, "ledger.db")
	if err := errors.Join(os.WriteFile(file, nil, 0o600), n.Close()); err != nil {
		t.Fatal(err)
	}
	info, err := os.Stat(file)
	if err != nil {
		t.Fatal(err)
	}
	if got := info.Sys().(*syscall.Stat_t).Uid; got != 4711 {
		t.Errorf("%s belongs to %d, want the owner of its folder", file, got)
	}
}

// TestACertificateThatCannotBeReadIsReported, and the one before is used.
func TestACertificateThatCannotBeReadIsReported(t *testing.T) {
	f := read(t, write(t, provision.Spec{}), "gw-1")
	file := filepath.Join(f.Node.DataDir, node.RenewedFile)
	if err := errors.Join(os.MkdirAll(f.Node.DataDir, 0o700), os.WriteFile(file, []byte("torn"), 0o600)); err != nil {
		t.Fatal(err)
	}
	var said testkit.Log
	if _, err := f.Open(t, &said); err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(said.String(), "the renewed certificate cannot be read") || !strings.Contains(said.String(), file) {
		t.Errorf("the log has %q", said.String())
	}
}
