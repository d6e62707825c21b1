//go:build e2e && linux

package bluez

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/godbus/dbus/v5"
	"golang.org/x/sys/unix"

	"statnet/test/must"
)

const (
	systemBus = "unix:path=/run/dbus/system_bus_socket"
	patience  = 3 * time.Minute // on the guest's clock, which the host's load does not affect
)

var inGuest bool

func TestMain(m *testing.M) {
	arguments, _ := os.ReadFile("/proc/cmdline")
	inGuest = strings.Contains(string(arguments), "statnet.guest")
	os.Exit(m.Run())
}

// machine is the guest during one test: a gateway's computer with one adapter, and straps in range.
type machine struct {
	owner   *testing.T
	air     *air
	adapter *controller // hci0, the gateway's
}

// newMachine starts without statnet, bluetoothd and bonds, and removes them after the test. It
// records the traffic of the gateway's adapter with btmon.
func newMachine(t *testing.T) *machine {
	t.Helper()
	if !inGuest {
		t.Skip("this test changes the whole machine, so it runs only in the guest of make bluez")
	}
	// A gateway stores no beats until the kernel reports a synchronised clock.
	_, err := unix.Adjtimex(&unix.Timex{Modes: unix.ADJ_STATUS | unix.ADJ_MAXERROR})
	check(t, err)
	m := &machine{owner: t, air: newAir(t)}
	m.adapter = m.air.plug(t, 0x10)
	m.background(t, "btmon", "--index", m.adapter.name(), "--write", m.captureFile())
	await(t, "btmon has started", func() error { _, err := os.Stat(m.captureFile()); return err })
	began := time.Now()
	t.Cleanup(func() {
		if t.Failed() {
			t.Log("The journal ends with:\n" + shell(t, fmt.Sprintf("journalctl --since @%d --no-hostname --output short-precise | grep -v -e dbus-daemon -e again_in -e plugin -e sap-server -e profiles/ | tail -n 40", began.Unix())))
		}
		shell(t, "cp "+m.captureFile()+" /out")
		shell(t, `systemctl stop 'statnet-*' bluetooth; systemctl reset-failed; rm -rf /var/lib/bluetooth/* /etc/statnet /var/lib/statnet /tmp/ward`)
	})
	return m
}

func (m *machine) captureFile() string { return filepath.Join("/tmp", m.owner.Name()+".btsnoop") }

// background runs a program until stop is called or the machine's test ends.
func (m *machine) background(t *testing.T, command ...string) (stop func()) {
	t.Helper()
	cmd := exec.Command(command[0], command[1:]...)
	check(t, cmd.Start())
	stop = sync.OnceFunc(func() { cmd.Process.Signal(unix.SIGTERM); cmd.Wait() })
	m.owner.Cleanup(stop)
	return stop
}

// installBuild installs the program and the shipped units where the package puts them.
func (m *machine) installBuild(t *testing.T) {
	t.Helper()
	shell(t, `ln -f /rig/statnet /usr/bin; cp -r /rig/systemd/*.service* /usr/lib/systemd/system; systemd-sysusers /rig/systemd/statnet.sysusers
		install -d -m 0750 -g statnet /etc/statnet; systemctl daemon-reload`)
}

// startBluetooth starts Debian's bluetooth.service and waits until it has powered the gateway's adapter.
func (m *machine) startBluetooth(t *testing.T) {
	t.Helper()
	shell(t, "systemctl start bluetooth")
	await(t, "bluetoothd has powered "+m.adapter.name(), func() error { return m.adapterIs("Powered", true) })
}

// adapterIs compares a property of the gateway's adapter with the expected value.
func (m *machine) adapterIs(property string, want bool) error {
	bus, err := dbus.SystemBus()
	if err != nil {
		return err
	}
	got, err := bus.Object("org.bluez", dbus.ObjectPath("/org/bluez/"+m.adapter.name())).GetProperty("org.bluez.Adapter1." + property)
	if err != nil {
		return err
	}
	return unless(got.Value() == want, "%s of %s is %v, want %t", property, m.adapter.name(), got, want)
}

// block sets the adapter's rfkill soft block.
func (c *controller) block(t *testing.T) {
	t.Helper()
	switches, err := filepath.Glob("/sys/class/bluetooth/" + c.name() + "/rfkill*/soft")
	check(t, unless(len(switches) == 1, "%s has the switches %v: %v", c.name(), switches, err))
	check(t, os.WriteFile(switches[0], []byte("1"), 0))
}

// execute runs a program and returns its standard output. The error quotes both outputs.
func execute(command ...string) (stdout string, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	var stderr strings.Builder
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("%s: %w\n%s%s", strings.Join(command, " "), err, out, &stderr)
	}
	return string(out), err
}

// shell runs a script that must succeed.
func shell(t *testing.T, script string) string {
	t.Helper()
	out, err := execute("sh", "-ec", script)
	check(t, err)
	return strings.TrimSpace(out)
}

// statnet runs a command that must succeed, and decodes its JSON output.
func statnet[T any](t *testing.T, arguments ...string) (result T) {
	t.Helper()
	out, err := execute(append([]string{"statnet", "--output", "json"}, arguments...)...)
	check(t, err)
	if err := json.Unmarshal([]byte(out), &result); err != nil {
		t.Fatalf("statnet %s: %v\n%s", strings.Join(arguments, " "), err, out)
	}
	return result
}

// await polls until the condition returns no error, or fails the test with its last error.
func await(t *testing.T, what string, condition func() error) {
	t.Helper()
	began := time.Now()
	for pause := 100 * time.Millisecond; ; pause = min(2*pause, 2*time.Second) {
		err := condition()
		if err == nil {
			return
		}
		if time.Since(began) > patience {
			t.Fatalf("waited %v until %s: %v", patience, what, err)
		}
		time.Sleep(pause)
	}
}

// repeat calls f periodically until stop is called.
func repeat(period time.Duration, f func()) (stop func()) {
	quit, done := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(done)
		for tick := time.Tick(period); ; {
			select {
			case <-tick:
				f()
			case <-quit:
				return
			}
		}
	}()
	return sync.OnceFunc(func() { close(quit); <-done })
}

func check(t *testing.T, err error) {
	t.Helper()
	must.OK(t, err)
}

// unless returns an error unless ok is true.
func unless(ok bool, format string, arguments ...any) error {
	if ok {
		return nil
	}
	return fmt.Errorf(format, arguments...)
}
