package doctor

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"statnet/ecg/ble"
	"statnet/ecg/ble/hcidev"
	"statnet/roles/gateway/intake/bluetooth"
	"statnet/roles/node/nodeconfig"
)

// checkBluetooth checks the radio without using it, because a running gateway may hold it.
func (d *Doctor) checkBluetooth(ctx context.Context) []Line {
	lines := []Line{d.checkProfiles(), d.checkAdapter(), d.checkRfkill()}
	if d.system {
		lines = append(lines, d.checkDropIn())
	}
	if d.Node.Radio.Kernel() {
		lines = append(lines, d.checkKernelStack(ctx)...)
	} else {
		lines = append(lines, d.checkCapabilities(), d.checkBluetoothd())
	}
	return append(lines, d.checkPatches()...)
}

// isStreaming reports whether the running gateway has a usable link to a patch.
func (d *Doctor) isStreaming() bool {
	r, ok, _ := bluetooth.ReadReport(d.Node.DataDir) // checkPatches reports the error
	return ok && d.now().Sub(r.At) <= 2*bluetooth.ReportEvery &&
		slices.ContainsFunc(r.Patches, func(p bluetooth.PatchReport) bool { return p.Up && !p.Unusable })
}

// checkDropIn checks that the gateway's service has the drop-in for raw HCI if and only if it needs
// it.
func (d *Doctor) checkDropIn() Line {
	const apply = "sudo statnet config apply && sudo systemctl restart statnet-gateway"
	_, err := os.Stat(d.root + nodeconfig.RawHCIDropIn)
	present, kernel := err == nil, d.Node.Radio.Kernel()
	switch {
	case kernel && present:
		return Line{Fail, "service", "radio.stack is kernel, but the drop-in for raw HCI stops bluetoothd", apply}
	case kernel:
		return Line{OK, "service", "runs beside bluetoothd, without the drop-in for raw HCI", ""}
	case present:
		return Line{OK, "service", "has the drop-in for raw HCI", ""}
	}
	line := Line{Fail, "service", "lacks the drop-in that grants the capabilities for raw HCI", apply}
	if d.isStreaming() { // under the operator's own unit, or until the next restart
		line.Level = Warn
	}
	return line
}

// checkPatches returns the state of each patch as the running gateway reports it, or nothing if
// there is no report.
func (d *Doctor) checkPatches() (lines []Line) {
	r, ok, err := bluetooth.ReadReport(d.Node.DataDir)
	if err != nil {
		return []Line{{Warn, "patches", oneLine(err), "restart the gateway"}}
	}
	if !ok {
		return nil
	}
	if age := d.now().Sub(r.At); age > 2*bluetooth.ReportEvery {
		return []Line{{Warn, "patches", "the gateway has not reported since " + r.At.Format(time.RFC3339), "check that it is running: systemctl status statnet-gateway"}}
	}
	for _, p := range r.Patches {
		line := Line{OK, "patch " + d.nameEntry(p.ID), p.State, ""}
		if p.Up && p.Encrypted {
			line.Found += ", encrypted"
		} else if p.Up {
			line.Found += ", not encrypted"
		}
		switch {
		case p.Unusable && strings.Contains(p.State, "patch pair"):
			line.Level, line.Next = Fail, "pair it with sudo statnet patch pair ADDRESS; node.yaml needs radio.stack: kernel and paired: true"
		case p.Unusable:
			line.Level, line.Next = Fail, "is its profile right? stop the gateway, then statnet patch test "+p.ID
		case !p.Up:
			line.Level, line.Next = Warn, "is it worn, charged and in range?"
		}
		lines = append(lines, line)
	}
	return lines
}

func (d *Doctor) checkProfiles() Line {
	all, err := bluetooth.Profiles(d.Node.Radio.Profiles)
	if err != nil {
		return Line{Fail, "profiles", oneLine(err), "correct the file; statnet patch list"}
	}
	for _, p := range d.Node.Patches {
		if _, ok := bluetooth.Find(all, p.Profile); p.Radio() && !ok {
			return Line{Fail, "profiles", fmt.Sprintf("patch %s: profile %q is unknown", p.ID, p.Profile), "statnet patch list names the profiles"}
		}
	}
	return Line{OK, "profiles", fmt.Sprintf("%d known, including those of %d patches", len(all), d.countRadioPatches()), ""}
}

// listAdapters returns the names (hciN) of this machine's adapters.
func (d *Doctor) listAdapters() []string {
	found, _ := filepath.Glob(d.root + "/sys/class/bluetooth/hci*")
	var out []string
	for _, f := range found {
		if name := filepath.Base(f); !strings.Contains(name, ":") { // hci0:64 is a connection
			out = append(out, name)
		}
	}
	return out
}

func (d *Doctor) checkAdapter() Line {
	if _, err := os.Stat(d.root + "/sys/class/bluetooth"); err != nil {
		return Line{Fail, "adapter", "no Bluetooth in this kernel", "modprobe bluetooth; without hardware try statnet demo --radio"}
	}
	all, want := d.listAdapters(), hcidev.Resolve(d.Node.Radio.Adapter)
	switch {
	case len(all) == 0:
		return Line{Fail, "adapter", "none", "plug one in; on a Raspberry Pi check that dtoverlay=disable-bt is not set"}
	case want == "":
		return Line{OK, "adapter", "found " + strings.Join(all, ", "), ""}
	case slices.Contains(all, want):
		return Line{OK, "adapter", want, ""}
	}
	return Line{Fail, "adapter", fmt.Sprintf("no %s; found %s", want, strings.Join(all, ", ")), "radio.adapter: " + all[0]}
}

// checkRfkill checks that no adapter is blocked. The kernel's state files contain "1" if one is.
func (d *Doctor) checkRfkill() Line {
	for _, name := range d.listAdapters() {
		if want := hcidev.Resolve(d.Node.Radio.Adapter); want != "" && name != want {
			continue
		}
		base := d.root + "/sys/class/bluetooth/" + name + "/rfkill*/"
		if anyFileContains(base+"hard", "1") {
			return Line{Fail, "rfkill", name + " is switched off by hardware", "use the switch or key of the machine"}
		}
		if anyFileContains(base+"soft", "1") {
			return Line{Fail, "rfkill", name + " is switched off (soft-blocked)", "sudo rfkill unblock bluetooth"}
		}
	}
	return Line{OK, "rfkill", "no adapter is switched off", ""}
}

// anyFileContains reports whether a file that matches pattern consists of text.
func anyFileContains(pattern, text string) bool {
	files, _ := filepath.Glob(pattern)
	return slices.ContainsFunc(files, func(f string) bool {
		b, err := os.ReadFile(f)
		return err == nil && strings.TrimSpace(string(b)) == text
	})
}

func (d *Doctor) checkCapabilities() Line {
	if bluetooth.Held() != nil {
		return Line{OK, "capabilities", "this process has CAP_NET_ADMIN and CAP_NET_RAW; the gateway's own unit decides for the gateway", ""}
	}
	return Line{Warn, "capabilities", "this process lacks CAP_NET_ADMIN or CAP_NET_RAW; " + ble.CauseNotOpenable.String() + " without them",
		"fine if the gateway's service has the drop-in for raw HCI; else setcap cap_net_admin,cap_net_raw+ep on the binary"}
}

// checkBluetoothd looks for the daemon, which competes with raw HCI for the adapter.
func (d *Doctor) checkBluetoothd() Line {
	if anyFileContains(d.root+"/proc/[0-9]*/comm", "bluetoothd") {
		if d.isStreaming() {
			return Line{OK, "bluetoothd", "runs, but the gateway has its adapter: a patch streams", ""}
		}
		return Line{Fail, "bluetoothd", "runs and holds the adapter", "systemctl disable --now bluetooth, or share the adapter with radio.stack: kernel"}
	}
	return Line{OK, "bluetoothd", "does not run", ""}
}
