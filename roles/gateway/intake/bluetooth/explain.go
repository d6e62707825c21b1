package bluetooth

import (
	"errors"
	"slices"
	"strings"

	"statnet/ecg/ble"
)

// Explain returns, for an operator, why the radio did not run and what to do next. It matches
// the kernel's error names in the child's text, because go-ble does not preserve error types.
func Explain(err error) (cause, next string) {
	var end *EndError
	if !errors.As(err, &end) {
		return err.Error(), "statnet doctor"
	}
	text := strings.ToLower(end.Text)
	has := func(words ...string) bool {
		return slices.ContainsFunc(words, func(w string) bool { return strings.Contains(text, w) })
	}
	switch {
	case end.Cause == ble.CauseConfiguration:
		return "the child refused its order: " + end.Text, "use the same statnet for parent and child; restart the gateway"
	case end.Cause != ble.CauseNotOpenable:
		return err.Error(), "statnet doctor"
	case has("bluetoothd is not running"):
		return end.Text, "sudo apt install bluez && sudo systemctl enable --now bluetooth; or, for raw HCI without bluetoothd, set radio.stack: hci in node.yaml"
	case has("is powered off"):
		return end.Text, "rfkill unblock bluetooth; bluetoothctl power on"
	case has("ebusy", "resource busy"):
		return "another program holds the adapter: " + end.Text, "stop the gateway to scan (systemctl stop statnet-gateway); if it is bluetoothd: systemctl stop bluetooth"
	case has("eafnosupport", "address family not supported"):
		return "no Bluetooth in this kernel: " + end.Text, "statnet demo --radio needs none; a Raspberry Pi's kernel has it: modprobe bluetooth"
	case has("eperm", "eacces", "not permitted", "permission denied"):
		return "not allowed to take the adapter: " + end.Text, "setcap cap_net_admin,cap_net_raw+ep on the statnet binary, or run it as root; for the service: sudo statnet config apply, then restart it"
	case has("erfkill", "rf-kill", "rfkill"):
		return "the radio is switched off: " + end.Text, "rfkill unblock bluetooth"
	case has("enodev", "no such device", "no devices available", "no such adapter"):
		return "there is no such adapter: " + end.Text, "plug one in, or name another with radio.adapter; ls /sys/class/bluetooth"
	}
	return "the adapter cannot be opened: " + end.Text, "statnet doctor"
}
