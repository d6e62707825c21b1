package host

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
)

// Before 0.12 a gateway could take its adapter by raw HCI. Its drop-in stops bluetoothd whenever the
// gateway starts, and creates a directory that keeps bluetoothd from starting. The package removes
// both, but they stay where only the program was replaced. The units of 0.3 and earlier have such lines themselves.
const (
	RawHCIDropIn = "/etc/systemd/system/statnet-gateway.service.d/10-raw-hci.conf"
	rawHCILock   = "/run/statnet-radio"
	ownUnit      = "/etc/systemd/system/statnet-gateway.service" // where users of 0.1 have put it

	mendUnit = "sudo find /etc/systemd /lib/systemd -type f -name statnet-gateway.service -exec sed -i -e /statnet-radio/d -e /stop.bluetooth/d -e /^Conflicts=bluetooth/d {} +"
)

// BlocksBluetoothd reports whether that drop-in, its directory or such a unit may be present. root is where /etc
// and /run are, and "" outside tests.
func BlocksBluetoothd(root string) bool {
	_, dropIn := os.Stat(root + RawHCIDropIn)
	_, lock := os.Stat(root + rawHCILock)
	unit, _ := os.ReadFile(root + ownUnit) // most machines have none
	return !errors.Is(dropIn, fs.ErrNotExist) || !errors.Is(lock, fs.ErrNotExist) || bytes.Contains(unit, []byte("\nConflicts=bluetooth"))
}

// BluetoothdRemedy returns the commands that start bluetoothd, now and at every boot. A running
// gateway then connects by itself. The commands for a blocked machine also work on any other.
func BluetoothdRemedy(isBlocked bool) string {
	commands := "sudo apt install bluez && "
	if isBlocked {
		commands += "sudo rm -df " + RawHCIDropIn + " " + rawHCILock + " && " + mendUnit + " && sudo systemctl daemon-reload && "
	}
	return commands + "sudo systemctl unmask bluetooth && sudo systemctl enable --now bluetooth"
}
