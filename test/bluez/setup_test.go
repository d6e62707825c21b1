//go:build e2e && linux

package bluez

import (
	"strings"
	"testing"

	"statnet/test/level"
)

// TestLegacyPairing: a strap without Secure Connections needs --legacy, and its line in node.yaml
// needs legacy_pairing.
func TestLegacyPairing(t *testing.T) {
	m := newMachine(t)
	m.installBuild(t)
	m.startBluetooth(t)
	s := m.newStrap(t, 0x11, model{legacy: true})

	_, err := execute("statnet", "patch", "pair", s.public.String())
	check(t, unless(err != nil && strings.Contains(err.Error(), "--legacy"), "patch pair returned %v, want a refusal that names --legacy", err))
	check(t, unless(!m.hasKey(s), "the refused pairing has left a key behind"))
	check(t, m.adapterIs("Pairable", false))
	t.Log(err)

	s.removeBond(t, m.adapter) // BlueZ refuses a second pairing while it has a key
	m.pair(t, s, "--legacy")
	installGateway(t, first.entry(s, ", paired: true, legacy_pairing: true"))
	shell(t, "systemctl start statnet-gateway")
	first.awaitEncryptedBeats(t).wantNoLoss(t)
}

// TestUnpairedStrap: a strap that needs no pairing streams without encryption, and the commands
// say so. A strap that needs it makes patch test recommend pairing.
func TestUnpairedStrap(t *testing.T) {
	level.SkipUnlessLong(t, "minutes of emulation")
	m := newMachine(t)
	m.installBuild(t)
	m.startBluetooth(t)
	open, guarded := m.newStrap(t, 0x11, model{open: true}), m.newStrap(t, 0x12, model{})
	testPatch(t, open, false)

	_, err := execute("statnet", "patch", "test", "--address", guarded.public.String(), "--profile", "polar-pmd", "--time", "10s")
	check(t, unless(err != nil && strings.Contains(err.Error(), "patch pair"), "patch test returned %v, want a failure that names patch pair", err))
	check(t, unless(!m.hasKey(guarded), "patch test has paired with the patch"))

	installGateway(t, first.entry(open, ""))
	shell(t, "systemctl start statnet-gateway")
	first.awaitBeats(t).wantNoLoss(t)
	first.awaitStatus(t, "is connected without encryption", func(s linkStatus) bool { return s.Up && !s.Encrypted })
}

// TestRecovery: a running gateway resumes after bluetoothd has restarted, and after its adapter was unplugged.
func TestRecovery(t *testing.T) {
	level.SkipUnlessLong(t, "minutes of emulation")
	m := newMachine(t)
	m.installBuild(t)
	m.startBluetooth(t)
	s := m.newStrap(t, 0x11, model{private: true})
	m.pair(t, s)
	installGateway(t, first.entry(s, ", paired: true"))
	shell(t, "systemctl start statnet-gateway")
	first.awaitEncryptedBeats(t)
	gateway := gatewayProcesses()[0]

	s.stop()
	shell(t, "systemctl stop bluetooth")
	first.awaitStatus(t, "is disconnected", func(s linkStatus) bool { return !s.Up })
	m.startBluetooth(t)
	s.start(t, systemBus)
	first.awaitEncryptedBeats(t)

	m.replugAdapter(t)
	first.awaitEncryptedBeats(t)
	check(t, unless(gatewayProcesses()[0] == gateway, "the gateway has restarted"))
}

// TestBlockedAdapter: the unit lifts an rfkill soft block, and doctor accepts the result.
func TestBlockedAdapter(t *testing.T) {
	level.SkipUnlessLong(t, "minutes of emulation")
	m := newMachine(t)
	m.installBuild(t)
	m.startBluetooth(t)
	s := m.newStrap(t, 0x11, model{})
	m.pair(t, s)
	installGateway(t, first.entry(s, ", paired: true"))
	replaceInFile(t, nodeFile, `(?m)^radio: .*`, "radio: {adapter: hci0}") // or the strap's adapter would do

	m.adapter.block(t)
	await(t, "the adapter is off", func() error { return m.adapterIs("Powered", false) })
	shell(t, "systemctl start statnet-gateway")
	first.awaitEncryptedBeats(t)

	report, _ := execute("statnet", "doctor", "--output", "csv") // it fails, because no server runs
	for _, name := range []string{"bluetoothd", "powered", "pairable", "bond patch-1", "patch patch-1"} {
		check(t, unless(strings.Contains(report, "OK,"+name+","), "want the check %q to be OK in:\n%s", name, report))
	}
	check(t, unless(strings.Contains(report, ", encrypted"), "want an encrypted link in:\n%s", report))
	t.Log("doctor:\n" + report)
}
