// Package deploy checks the files in deploy/ against the program that they run.
package deploy

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/coreos/go-systemd/v22/unit"

	"statnet/commands"
	"statnet/config"
	"statnet/test/testkit"
)

// root is the module's. Each test goes there by itself: go test's cache does not see where
// TestMain goes, and would not notice a changed file.
const root = "../.."

// common is the drop-in that every statnet service has beside its own file.
const common = "deploy/systemd/statnet-.service.d/common.conf"

// units are the services in deploy, by file name, with the options of the file and of
// the drop-in.
func units(t *testing.T) map[string]map[string][]string {
	t.Helper()
	files, err := filepath.Glob("deploy/systemd/*.service")
	if err != nil || len(files) == 0 {
		t.Fatalf("deploy has no units: %v", err)
	}
	out := map[string]map[string][]string{}
	for _, file := range files {
		out[file] = map[string][]string{}
		for _, part := range []string{file, common} {
			options, err := unit.DeserializeOptions(bytes.NewReader(testkit.Read(t, part)))
			if err != nil {
				t.Fatalf("%s: %v", part, err)
			}
			for _, o := range options {
				out[file][o.Name] = append(out[file][o.Name], strings.Fields(o.Value)...)
			}
		}
	}
	return out
}

// TestUnitsRunACommand: what a unit starts is a command that exists, with flags
// that it has, as a user without a home.
func TestUnitsRunACommand(t *testing.T) {
	t.Chdir(root)
	roles := []string{}
	for file, o := range units(t) {
		start := o["ExecStart"]
		if len(start) < 2 || start[0] != "statnet" {
			t.Fatalf("%s: ExecStart=%v", file, start)
		}
		cmd, args, err := commands.Root().Find(start[1:])
		if err != nil || cmd.Name() != start[1] {
			t.Fatalf("%s: %v names no command: %v", file, start, err)
		}
		roles = append(roles, cmd.Name())
		if err := cmd.ParseFlags(args); err != nil {
			t.Errorf("%s: %v: %v", file, start, err)
		}
		for name, want := range map[string]string{"Type": "notify", "NoNewPrivileges": "yes", "ProtectSystem": "strict", "User": "statnet", "Restart": "always"} {
			if got := o[name]; !slices.Equal(got, []string{want}) {
				t.Errorf("%s: %s=%v, want %s", file, name, got, want)
			}
		}
		// Nothing else can be written, whatever data_dir node.yaml has.
		if want := "STATNET_DATA_DIR=/var/lib/" + strings.Join(o["StateDirectory"], ""); !slices.Equal(o["Environment"], []string{want}) {
			t.Errorf("%s: Environment=%v, want %s", file, o["Environment"], want)
		}
	}
	slices.Sort(roles)
	if want := []string{"gateway", "issuer", "server", "verifier"}; !slices.Equal(roles, want) {
		t.Errorf("services for %v, want %v", roles, want)
	}
}

// TestGatewayUnitAllowsTheRadio: exactly the two capabilities that the radio
// child needs once, the socket it opens, no rival, and the kernel's word on the
// clock.
func TestGatewayUnitAllowsTheRadio(t *testing.T) {
	t.Chdir(root)
	o := units(t)["deploy/systemd/statnet-gateway.service"]
	for name, want := range map[string][]string{
		"AmbientCapabilities":   {"CAP_NET_ADMIN", "CAP_NET_RAW"},
		"CapabilityBoundingSet": {"CAP_NET_ADMIN", "CAP_NET_RAW"},
	} {
		if !slices.Equal(o[name], want) {
			t.Errorf("%s=%v, want %v", name, o[name], want)
		}
	}
	for name, want := range map[string]string{"RestrictAddressFamilies": "AF_BLUETOOTH", "SystemCallFilter": "adjtimex"} {
		if !slices.Contains(o[name], want) {
			t.Errorf("%s=%v lacks %s", name, o[name], want)
		}
	}
	for _, name := range []string{"ProtectClock", "PrivateUsers", "PrivateNetwork"} {
		if o[name] != nil {
			t.Errorf("%s=%v takes away what a gateway needs", name, o[name])
		}
	}
	// bluetoothd waits while the gateway runs. Conflicts= would end the gateway when
	// bluetoothctl or an upgrade starts it.
	rival, err := os.ReadFile("deploy/systemd/bluetooth.service.d/statnet.conf")
	if want := "\nConditionPathExists=!/run/" + strings.Join(o["RuntimeDirectory"], "") + "\n"; err != nil || !strings.Contains(string(rival), want) || o["Conflicts"] != nil {
		t.Errorf("Conflicts=%v; bluetooth.service has %s, %v, want%s", o["Conflicts"], rival, err, want)
	}
	text := testkit.Read(t, "deploy/gateway.yaml")
	n, err := config.ParseNode("gateway.yaml", text)
	if err != nil {
		t.Fatal(err)
	}
	if want := "/var/lib/" + strings.Join(o["StateDirectory"], ""); n.DataDir != want {
		t.Errorf("data_dir of deploy/gateway.yaml is %s, the unit's StateDirectory %s", n.DataDir, want)
	}
}

// TestSystemdTakesTheUnits asks systemd itself, where there is one.
func TestSystemdTakesTheUnits(t *testing.T) {
	t.Chdir(root)
	analyze, err := exec.LookPath("systemd-analyze")
	if err != nil {
		t.Skip("no systemd-analyze here")
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	dropIn := testkit.Read(t, common)
	for file := range units(t) {
		text := testkit.Read(t, file)
		copied := filepath.Join(t.TempDir(), filepath.Base(file))
		whole := strings.ReplaceAll(string(text), "=statnet ", "="+self+" ") + "\n" + string(dropIn)
		testkit.Write(t, copied, []byte(whole))
		if out, err := exec.Command(analyze, "verify", "--man=no", copied).CombinedOutput(); err != nil || len(out) > 0 {
			t.Errorf("systemd-analyze verify %s: %v\n%s", file, err, out)
		}
	}
}
