package host

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"statnet/test/must"
)

func TestMachine(t *testing.T) {
	one, other := t.TempDir(), t.TempDir()
	if a, b := Machine(one), Machine(one); !bytes.Equal(a, b) || len(a) != 32 {
		t.Errorf("%x, then %x; want the same 32 bytes", a, b)
	}
	if bytes.Equal(Machine(one), Machine(other)) {
		t.Error("two directories have one value")
	}
}

// sysfs is a directory laid out like /sys.
type sysfs struct {
	t    *testing.T
	root string
}

func (s sysfs) write(name, text string) {
	s.t.Helper()
	file := filepath.Join(s.root, name)
	must.OK(s.t, os.MkdirAll(filepath.Dir(file), 0o700))
	must.OK(s.t, os.WriteFile(file, []byte(text+"\n"), 0o600))
}

// plug adds an interface; bus is "" for a virtual one.
func (s sysfs) plug(name, address, assignType, index, bus string) {
	s.t.Helper()
	dir := "class/net/" + name + "/"
	s.write(dir+"address", address)
	s.write(dir+"addr_assign_type", assignType)
	s.write(dir+"ifindex", index)
	if bus == "" {
		return
	}
	s.write("devices/"+bus+"/uevent", "")
	must.OK(s.t, os.Symlink(filepath.Join(s.root, "devices", bus), filepath.Join(s.root, dir, "device")))
}

// TestIdentifyPrefersWhatLasts adds to one machine step by step. Only something more durable may
// change its identity.
func TestIdentifyPrefersWhatLasts(t *testing.T) {
	s := sysfs{t, t.TempDir()}
	for _, step := range []struct {
		name string
		add  func()
		want string
	}{
		{"no sysfs", func() {}, ""},
		{"loopback", func() { s.plug("lo", "00:00:00:00:00:00", "0", "1", "") }, ""},
		{"an IP tunnel", func() { s.plug("sit0", "00:00:00:00", "0", "2", "") }, ""},
		{"a container's interface", func() { s.plug("eth0", "f2:00:00:00:00:09", "1", "9", "") }, "card f2:00:00:00:00:09"},
		{"a later bridge", func() { s.plug("br0", "02:00:00:00:00:01", "3", "10", "") }, "card f2:00:00:00:00:09"},
		{"a USB card", func() { s.plug("enx1", "00:e0:4c:00:00:01", "0", "11", "pci0/usb1/1-1") }, "card 00:e0:4c:00:00:01"},
		{"built-in Wi-Fi that scans", func() {
			s.plug("wlan0", "6a:11:22:33:44:55", "3", "12", "platform/mmc1")
			s.write("class/net/wlan0/phy80211/macaddress", "b8:27:eb:00:00:02")
		}, "card b8:27:eb:00:00:02"},
		{"another USB card", func() { s.plug("enx2", "00:00:4c:00:00:02", "0", "13", "pci0/usb1/1-2") }, "card b8:27:eb:00:00:02"},
		{"a serial number of zeros", func() { s.write("firmware/devicetree/base/serial-number", "0000000000000000\x00") }, "card b8:27:eb:00:00:02"},
		{"a serial number", func() { s.write("firmware/devicetree/base/serial-number", "10000000a3b2c1d0\x00") }, "serial 10000000a3b2c1d0"},
	} {
		step.add()
		got, err := identify(s.root)
		if got != step.want || (err != nil) != (step.want == "") {
			t.Errorf("with %s: identify = %q, %v; want %q", step.name, got, err, step.want)
		}
		if err != nil && !strings.Contains(err.Error(), "no serial number and no network card") {
			t.Errorf("with %s: error %q does not name the cause", step.name, err)
		}
	}
}
