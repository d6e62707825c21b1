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
	"statnet/internal/node/nodeconfig"
	"statnet/roles/gateway/intake/bluetooth"
)

// bluetooth checks the radio without touching it: a gateway may be using it.
func (d *Doctor) bluetooth(ctx context.Context) []Line {
	lines := []Line{d.profiles(), d.adapter(), d.rfkill()}
	if d.system {
		lines = append(lines, d.dropIn())
	}
	if d.Node.Radio.Kernel() {
		lines = append(lines, d.kernelStack(ctx)...)
	} else {
		lines = append(lines, d.capabilities(), d.bluetoothd())
	}
	return append(lines, d.patches()...)
}

// streams reports whether the running gateway has a link to a patch that it can use.
func (d *Doctor) streams() bool {
	r, ok, _ := bluetooth.ReadReport(d.Node.DataDir) // patches reports the error
	return ok && d.now().Sub(r.At) <= 2*bluetooth.ReportEvery &&
		slices.ContainsFunc(r.Patches, func(p bluetooth.PatchReport) bool { return p.Up && !p.Unusable })
}

// dropIn checks that the gateway's service has the drop-in for raw HCI exactly if it needs it.
func (d *Doctor) dropIn() Line {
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
	if d.streams() { // under a unit of the operator's own, or until its next start
		line.Level = Warn
	}
	return line
}

// patches is what the running gateway says of each; nothing if none runs.
func (d *Doctor) patches() (lines []Line) {
	r, ok, err := bluetooth.ReadReport(d.Node.DataDir)
	if err != nil {
		return []Line{{Warn, "patches", oneLine(err), "restart the gateway"}}
	}
	if !ok {
		return nil
	}
	if age := d.now().Sub(r.At); age > 2*bluetooth.ReportEvery {
		return []Line{{Warn, "patches", "the gateway has said nothing since " + r.At.Format(time.RFC3339), "does it run? systemctl status statnet-gateway"}}
	}
	for _, p := range r.Patches {
		line := Line{OK, "patch " + p.ID, p.State, ""}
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

func (d *Doctor) profiles() Line {
	all, err := bluetooth.Profiles(d.Node.Radio.Profiles)
	if err != nil {
		return Line{Fail, "profiles", oneLine(err), "correct the file; statnet patch list"}
	}
	for _, p := range d.Node.Patches {
		if _, ok := bluetooth.Find(all, p.Profile); p.Radio() && !ok {
			return Line{Fail, "profiles", fmt.Sprintf("patch %s: profile %q is unknown", p.ID, p.Profile), "statnet patch list names the profiles"}
		}
	}
	return Line{OK, "profiles", fmt.Sprintf("%d known, those of %d patches among them", len(all), d.radioPatches()), ""}
}

// adapters lists hciN of this machine.
func (d *Doctor) adapters() []string {
	found, _ := filepath.Glob(d.root + "/sys/class/bluetooth/hci*")
	var out []string
	for _, f := range found {
		if name := filepath.Base(f); !strings.Contains(name, ":") { // hci0:64 is a connection
			out = append(out, name)
		}
	}
	return out
}

func (d *Doctor) adapter() Line {
	if _, err := os.Stat(d.root + "/sys/class/bluetooth"); err != nil {
		return Line{Fail, "adapter", "no Bluetooth in this kernel", "modprobe bluetooth; without hardware try statnet demo --radio"}
	}
	all, want := d.adapters(), d.Node.Radio.Adapter
	switch {
	case len(all) == 0:
		return Line{Fail, "adapter", "none", "plug one in; on a Raspberry Pi see that dtoverlay=disable-bt is not set"}
	case want == "":
		return Line{OK, "adapter", "found " + strings.Join(all, ", "), ""}
	case slices.Contains(all, want):
		return Line{OK, "adapter", want, ""}
	}
	return Line{Fail, "adapter", fmt.Sprintf("no %s; found %s", want, strings.Join(all, ", ")), "radio.adapter: " + all[0]}
}

// rfkill reads the kernel's switches: state files "1" mean blocked.
func (d *Doctor) rfkill() Line {
	for _, name := range d.adapters() {
		if want := d.Node.Radio.Adapter; want != "" && name != want {
			continue
		}
		base := d.root + "/sys/class/bluetooth/" + name + "/rfkill*/"
		if reads(base+"hard", "1") {
			return Line{Fail, "rfkill", name + " is switched off by hardware", "use the switch or key of the machine"}
		}
		if reads(base+"soft", "1") {
			return Line{Fail, "rfkill", name + " is switched off (soft-blocked)", "sudo rfkill unblock bluetooth"}
		}
	}
	return Line{OK, "rfkill", "no adapter is switched off", ""}
}

// reads reports whether one of the kernel's files that a pattern names has this text.
func reads(pattern, text string) bool {
	files, _ := filepath.Glob(pattern)
	return slices.ContainsFunc(files, func(f string) bool {
		b, err := os.ReadFile(f)
		return err == nil && strings.TrimSpace(string(b)) == text
	})
}

func (d *Doctor) capabilities() Line {
	if bluetooth.Held() != nil {
		return Line{OK, "capabilities", "this process has CAP_NET_ADMIN and CAP_NET_RAW; the gateway's own unit decides for the gateway", ""}
	}
	return Line{Warn, "capabilities", "this process has not both CAP_NET_ADMIN and CAP_NET_RAW; " + ble.CauseNotOpenable.String() + " without them",
		"fine if the gateway's service has the drop-in for raw HCI; else setcap cap_net_admin,cap_net_raw+ep on the binary"}
}

// bluetoothd looks for the daemon, which competes with raw HCI for the adapter.
func (d *Doctor) bluetoothd() Line {
	if reads(d.root+"/proc/[0-9]*/comm", "bluetoothd") {
		if d.streams() {
			return Line{OK, "bluetoothd", "runs, but the gateway has its adapter: a patch streams", ""}
		}
		return Line{Fail, "bluetoothd", "runs and holds the adapter", "systemctl disable --now bluetooth, or share the adapter with radio.stack: kernel"}
	}
	return Line{OK, "bluetoothd", "does not run", ""}
}
