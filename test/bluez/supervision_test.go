//go:build e2e && linux

package bluez

import (
	"testing"
	"time"

	"statnet/test/level"
	"statnet/test/must"
)

// TestSupervisionTimeout checks that a new gateway with BlueZ's own main.conf keeps a silent link
// for 10 s. The first link depends on patch pair alone, and the second on the watchdog.
func TestSupervisionTimeout(t *testing.T) {
	m := newMachineWithPairedStrap(t)
	startGateway := func(when string) {
		shell(t, "rm -f /var/lib/statnet/radio.json; systemctl start statnet-gateway")
		got := m.linkTimeout(t)
		t.Logf("%s, the link's timeout is %v", when, got)
		must.Equal(t, got, 10*time.Second)
	}
	shell(t, "systemctl show --property After statnet-gateway | grep statnet-watchdog.service")
	startGateway("after a pairing before the watchdog's first start")
	shell(t, "systemctl stop statnet-gateway")
	m.replugAdapter(t) // as at a boot, the kernel forgets the adapter's settings
	startGateway("at the first link after a boot")
	must.Equal(t, shell(t, "journalctl --output cat --unit statnet-watchdog | grep 'supervision timeout cannot' || true"), "")
}

// TestGatewayRecordsWithoutTheWatchdog checks that the gateway stops waiting for the timeout.
func TestGatewayRecordsWithoutTheWatchdog(t *testing.T) {
	level.SkipUnlessLong(t, "minutes of emulation")
	m := newMachineWithPairedStrap(t)
	m.replugAdapter(t)
	shell(t, "systemctl mask --runtime statnet-watchdog; systemctl start statnet-gateway")
	t.Cleanup(func() { shell(t, "systemctl unmask --runtime statnet-watchdog") })
	first.awaitEncryptedBeats(t)
	must.Equal(t, m.linkTimeout(t), 420*time.Millisecond)
}

// newMachineWithPairedStrap returns a machine whose gateway is installed, and has never started.
func newMachineWithPairedStrap(t *testing.T) *machine {
	t.Helper()
	m := newMachine(t)
	m.installBuild(t)
	m.startBluetooth(t)
	s := m.newStrap(t, 0x11, model{}) // the kernel keeps a timeout under the address that was paired
	m.pair(t, s)
	installGateway(t, first.entry(s, ", paired: true"))
	return m
}

// linkTimeout waits for the gateway's only link, and returns its supervision timeout.
func (m *machine) linkTimeout(t *testing.T) (timeout time.Duration) {
	t.Helper()
	first.awaitStatus(t, "is connected", func(s linkStatus) bool { return s.Up })
	m.air.locked(func() {
		for _, e := range m.adapter.links {
			timeout = e.link.timeout()
		}
	})
	return timeout
}
