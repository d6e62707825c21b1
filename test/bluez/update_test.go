//go:build e2e && linux

package bluez

import (
	"fmt"
	"os"
	"slices"
	"testing"
)

const rawHCICapabilities = 1<<12 | 1<<13 // CAP_NET_ADMIN and CAP_NET_RAW

// bluezFiles are those through which systemd and D-Bus know the package bluez.
var bluezFiles = []string{
	"/lib/systemd/system/bluetooth.service", "/etc/systemd/system/dbus-org.bluez.service", "/usr/share/dbus-1/system-services/org.bluez.service",
}

// TestUpdateWithoutBlueZ: a gateway from the previous release's package streams after the update.
func TestUpdateWithoutBlueZ(t *testing.T) {
	m := newMachineForUpdate(t, "systemd", "procps", "dbus")
	for _, file := range bluezFiles {
		check(t, os.Rename(file, file+".removed"))
		t.Cleanup(func() { check(t, os.Rename(file+".removed", file)) })
	}
	shell(t, "systemctl daemon-reload; ! systemctl cat bluetooth")
	m.installOldGateway(t)
	m.update(t)
}

// TestUpdateWithBlueZ is the same with bluez installed, which must stay away from the adapter.
func TestUpdateWithBlueZ(t *testing.T) {
	m := newMachineForUpdate(t, "systemd", "procps", "dbus", "bluez")
	m.startBluetooth(t)
	s, stopStraps := m.installOldGateway(t)
	m.update(t)
	shell(t, "systemctl start bluetooth; ! systemctl is-active bluetooth")
	first.awaitBeats(t)

	t.Log("The operator switches to the kernel path and pairs the strap.")
	s.stop()
	stopStraps()
	replaceInFile(t, nodeFile, `adapter: hci0`, "adapter: hci0, stack: kernel")
	shell(t, "statnet config apply; systemctl restart statnet-gateway; systemctl start bluetooth; test ! -e /run/statnet-radio")
	s.start(t, systemBus)
	first.awaitBeats(t)
	wantCapabilities(t, 0, "CapPrm", "CapBnd")
	shell(t, "systemctl stop statnet-gateway")
	m.pair(t, s)
	replaceInFile(t, nodeFile, `profile: polar-pmd}`, "profile: polar-pmd, paired: true}")
	shell(t, "systemctl start statnet-gateway")
	first.awaitEncryptedBeats(t)
}

// newMachineForUpdate returns one on which dpkg regards the named packages as installed.
func newMachineForUpdate(t *testing.T, installed ...string) *machine {
	t.Helper()
	if _, err := os.Stat("/rig/old.deb"); err != nil {
		t.Skip("this test needs the two packages that make bluez-all builds")
	}
	m := newMachine(t)
	var status []byte
	for _, name := range installed {
		status = fmt.Appendf(status, "Package: %s\nStatus: install ok installed\nVersion: 999\nArchitecture: all\nMaintainer: none\nDescription: none\n\n", name)
	}
	shell(t, "mkdir -p /var/lib/dpkg/info /var/lib/dpkg/updates /var/log")
	check(t, os.WriteFile("/var/lib/dpkg/status", status, 0o644))
	t.Cleanup(func() {
		shell(t, "dpkg --purge statnet; test ! -e /etc/systemd/system/statnet-gateway.service.d; ! systemctl is-active statnet-watchdog")
	})
	return m
}

// installOldGateway installs the old package and waits until it records a strap. Raw HCI stops
// bluetooth.service, so the strap gets a bluetoothd on a private bus, which the gateway cannot see.
func (m *machine) installOldGateway(t *testing.T) (s *strap, stopStraps func()) {
	t.Helper()
	shell(t, "dpkg --install /rig/old.deb")
	s = &strap{controller: m.air.plug(t, 0x11), model: model{open: true}}
	installGateway(t, first.entry(s, ""))
	replaceInFile(t, nodeFile, `(?m)^patches:`, "radio: {adapter: hci0}\npatches:") // or it would take the strap's
	shell(t, "systemctl start statnet-gateway")
	await(t, "the gateway has taken hci0", func() (err error) {
		m.air.locked(func() { err = unless(m.adapter.connectionRequest != nil, "it does not try to connect") })
		return err
	})

	const bus = "unix:path=/run/straps"
	check(t, os.WriteFile("/tmp/straps.conf", []byte("[Policy]\nAutoEnable=false\n"), 0o644))
	m.background(t, "dbus-daemon", "--session", "--address", bus)
	await(t, "the private bus listens", func() error { _, err := execute("busctl", "--address", bus, "status"); return err })
	stopStraps = m.background(t, "systemd-cat", "env", "DBUS_SYSTEM_BUS_ADDRESS="+bus, "/usr/libexec/bluetooth/bluetoothd", "--configfile", "/tmp/straps.conf")
	s.start(t, bus)
	t.Cleanup(func() { s.stop() })
	first.awaitBeats(t)
	return s, stopStraps
}

// update installs this build's package twice. The second installation stands for the next update,
// which starts from the state that this one leaves.
func (m *machine) update(t *testing.T) {
	t.Helper()
	old := shell(t, "statnet version")
	for range 2 {
		before, stored := gatewayProcesses(), first.stored(t).beats
		shell(t, "dpkg --install /rig/new.deb")
		await(t, "the gateway has restarted", func() error {
			now := gatewayProcesses()
			return unless(len(now) == 2 && !slices.Contains(before, now[0]), "its processes were %v and are %v", before, now)
		})
		beats := first.awaitBeats(t).beats
		check(t, unless(slices.Equal(beats[:len(stored)], stored), "the update has changed stored beats"))
		running := shell(t, fmt.Sprintf("/proc/%d/exe version", gatewayProcesses()[0]))
		check(t, unless(running != old && running == shell(t, "statnet version"), "the gateway still runs %s", running))
		wantCapabilities(t, rawHCICapabilities, "CapBnd")
		shell(t, "systemctl is-active statnet-watchdog; ! journalctl --quiet --grep reset _PID=$(systemctl show --value --property MainPID statnet-watchdog)")
		t.Logf("the store had %d beats before the update and has %d", len(stored), len(beats))
	}
}
