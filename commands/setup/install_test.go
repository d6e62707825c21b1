package setup

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node/nodeconfig"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestInstall checks that the installed node is complete, that its keys stay private, that a
// verifier keeps its instance id, and that no node is overwritten or duplicated.
func TestInstall(t *testing.T) {
	ward := write(t)
	to := newDisk(t)
	cmd := &cobra.Command{}
	n, err := install(cmd.Flags(), filepath.Join(ward, "v1"), to)
	if err != nil || n.Path() != "verifier/v1" {
		t.Fatal(n, err)
	}
	there, err := config.ReadNode(filepath.Join(to.dir, "node.yaml"))
	if err != nil || there.DataDir != to.data {
		t.Errorf("data_dir is %s, %v; want %s", there.DataDir, err, to.data)
	}
	public, err := os.Stat(filepath.Join(ward, "v1", "cluster.yaml")) // its mode follows the umask
	must.OK(t, err)
	for name, want := range map[string]fs.FileMode{"record.key": 0o600, "cosign.key": 0o600, "cluster.yaml": public.Mode().Perm()} {
		if info, err := os.Stat(filepath.Join(to.dir, name)); err != nil || info.Mode().Perm() != want {
			t.Errorf("%s: %v, %v; want mode %v", name, info, err, want)
		}
	}
	if out, _, err := run(t, "config", "validate", filepath.Join(to.dir, "node.yaml")); err != nil {
		t.Errorf("validate: %s, %v", out, err)
	}
	// The original folder must refuse to start while the node is installed.
	from := filepath.Join(ward, "v1", "node.yaml")
	for _, tt := range []struct{ file, says string }{{from, "is in " + to.dir}, {filepath.Join(to.dir, "node.yaml"), ""}, {filepath.Join(ward, "gw-1", "node.yaml"), ""}} {
		if _, err := nodeconfig.LoadFile(tt.file, cmd.Flags(), config.RoleVerifier, config.RoleGateway); cli.CodeOf(err) != cli.Usage && tt.says != "" || err != nil && (tt.says == "" || !strings.Contains(err.Error(), tt.says)) {
			t.Errorf("start with %s: %v, want %q", tt.file, err, tt.says)
		}
	}
	if _, err := install(cmd.Flags(), filepath.Join(ward, "v1"), target{dir: to.dir + "-2", data: to.data + "-2"}); cli.CodeOf(err) != cli.Usage {
		t.Errorf("a second verifier with the same keys: %v", err)
	}
	if entries, err := os.ReadDir(to.data); err != nil || len(entries) == 0 {
		t.Errorf("the data directory has %v, %v; want the instance", entries, err)
	}
	if _, err := os.Stat(filepath.Join(to.dir, "data")); err == nil {
		t.Error("data are in two places")
	}
	if _, err := install(cmd.Flags(), filepath.Join(ward, "dr-a"), to); cli.CodeOf(err) != cli.Usage || !strings.Contains(err.Error(), "verifier/v1 is already installed there") {
		t.Errorf("a second node: %v", err)
	}
	hasRun(t, filepath.Join(ward, "gw-1"), "gateway.db", "")
	to.dir += "-2"
	if _, err := install(cmd.Flags(), filepath.Join(write(t), "v1"), to); cli.CodeOf(err) != cli.Usage || !strings.Contains(err.Error(), "holds the data of another verifier") {
		t.Errorf("a verifier into what another has left: %v", err)
	}
	if _, err := install(cmd.Flags(), filepath.Join(ward, "gw-1"), to); err == nil || !strings.Contains(err.Error(), "must not be duplicated") {
		t.Errorf("a gateway that has run: %v", err)
	}
}

func TestOnlyANodeThatHasJoinedLaterAwaitsApproval(t *testing.T) {
	level.SkipIfQuick(t)
	for isLate, want := range map[bool]string{false: "statnet-gateway is running", true: "statnet-gateway is running, and joins the cluster as soon as it is approved"} {
		folder := filepath.Join(write(t), "gw-1")
		if isLate {
			other := testkit.Read(t, write(t), "gw-1", "record.key")
			must.OK(t, os.WriteFile(filepath.Join(folder, "record.key"), other, 0o600))
		}
		_, note, err := settle(&pflag.FlagSet{}, folder, newDisk(t), func(string) error { return nil })
		must.OK(t, err)
		must.Equal(t, note, want)
	}
}

// TestSettle checks that an enrolled node exists in one place only and that its service is started.
// If that fails, it can be started by hand.
func TestSettle(t *testing.T) {
	ward := write(t)
	for id, want := range map[string]struct{ service, note string }{
		"gw-1": {"statnet-gateway", "statnet-gateway is running"}, "v1": {"statnet-verifier", "sudo systemctl enable --now statnet-verifier"}, "dr-a": {"", ""},
	} {
		folder, started := filepath.Join(ward, id), ""
		to := newDisk(t)
		dir, note, err := settle(&pflag.FlagSet{}, folder, to, func(service string) error {
			started = service
			if id == "v1" {
				return errors.New("no systemd")
			}
			return nil
		})
		if err != nil || dir != to.dir || started != want.service || !strings.Contains(note, want.note) {
			t.Errorf("%s: in %s, started %q, %q, %v", id, dir, started, note, err)
		}
		if _, err := os.Stat(folder); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("%s is in two places: %v", id, err)
		}
		if _, err := os.Stat(filepath.Join(dir, "node.yaml")); err != nil {
			t.Error(err)
		}
	}
	folder := filepath.Join(ward, "s1") // nothing is lost with a place that is taken
	if dir, _, err := settle(&pflag.FlagSet{}, folder, target{dir: filepath.Join(ward, "op-1")}, nil); err == nil || dir != folder || !strings.Contains(err.Error(), "is in "+folder) {
		t.Errorf("%s, %v", dir, err)
	}
	if _, err := os.Stat(filepath.Join(folder, "node.yaml")); err != nil {
		t.Error(err)
	}
}

func TestACopyOfTheLedgerDoesNotPreventAnInstall(t *testing.T) {
	ward := write(t)
	for _, tt := range []struct {
		id, file  string
		isRefused bool
	}{{"gw-1", "commands.db", false}, {"s1", "ledger.db", false}, {"v1", "join.db", false}, {"v2", "ledger.db", true}} {
		folder := filepath.Join(ward, tt.id)
		hasRun(t, folder, tt.file, "")
		if _, err := install((&cobra.Command{}).Flags(), folder, newDisk(t)); (err != nil) != tt.isRefused {
			t.Errorf("%s with %s: %v, want a refusal: %t", tt.id, tt.file, err, tt.isRefused)
		}
	}
}

func TestRestoreStartsAnInstalledServiceExceptAGateways(t *testing.T) {
	issuer := &config.Node{Role: config.RoleOperator, Issuer: config.Issuer{Listen: ":7301"}}
	for _, c := range []struct {
		node                  *config.Node
		isService, hasSystemd bool
		want                  string
	}{
		{&config.Node{Role: config.RoleVerifier}, true, true, "statnet-verifier"},
		{&config.Node{Role: config.RoleServer}, true, true, "statnet-server"},
		{issuer, true, true, "statnet-issuer"},
		{&config.Node{Role: config.RoleGateway}, true, true, ""},
		{&config.Node{Role: config.RoleOperator}, true, true, ""},
		{&config.Node{Role: config.RoleVerifier}, false, true, ""},
		{&config.Node{Role: config.RoleVerifier}, true, false, ""},
	} {
		started := ""
		said := startRestored(c.node, target{isService: c.isService}, c.hasSystemd, func(service string) error {
			started = service
			return nil
		})
		must.Equal(t, started, c.want)
		must.ContainsIf(t, said, " is running", c.want != "")
	}
}
