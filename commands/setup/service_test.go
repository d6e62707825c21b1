package setup

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"statnet/config"
	"statnet/roles/node/nodeconfig"
	"statnet/test/must"
	"statnet/test/testkit"
)

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

func TestUsesRawHCI(t *testing.T) {
	const gateway = "version: 1\nrole: gateway\nid: gw-1\n"
	for name, tt := range map[string]struct {
		text string
		want bool
	}{
		"a released gateway":            {gateway, true},
		"hci by name":                   {gateway + "radio: {stack: hci}\n", true},
		"kernel":                        {gateway + "radio:\n  stack: kernel\n", false},
		"a server":                      {"version: 1\nrole: server\nid: s1\nlisten: 127.0.0.1:7000\n", false},
		"no file":                       {"", false},
		"a mistake in a released file":  {gateway + "wrong: [\n", true},
		"a mistake and a comment":       {gateway + "wrong: yes # stack: kernel\n", true},
		"a mistake beside kernel":       {gateway + "radio: {adapter: hci0, stack: 'kernel'}\nwrong: yes\n", false},
		"a mistake in a server's file":  {"role: server # not role: gateway\nwrong: yes\n", false},
		"a mistake in a file with CRLF": {"role: \"gateway\"\r\nwrong: yes\r\n", true},
	} {
		if got := usesRawHCI("node.yaml", []byte(tt.text)); got != tt.want {
			t.Errorf("%s: got %t, want %t", name, got, tt.want)
		}
	}
}

// TestDropInFollowsTheStack installs a folder of a released build, updates twice, and moves the
// gateway to the kernel stack while it holds the lock against bluetoothd.
func TestDropInFollowsTheStack(t *testing.T) {
	ward := filepath.Join(t.TempDir(), "ward")
	_, _, err := run(t, "init", ward, "--gateways", "1", "--patients", "1")
	must.OK(t, err)
	folder, reloads := filepath.Join(ward, "gw-1"), 0
	written := string(testkit.Read(t, filepath.Join(folder, "node.yaml")))
	const line = "radio: {stack: kernel}\n"
	if !strings.Contains(written, line) {
		t.Fatalf("init wrote\n%s\nwant %s", written, line)
	}
	testkit.Write(t, filepath.Join(folder, "node.yaml"), []byte(strings.Replace(written, line, "", 1)))
	to := newDisk(t)
	to.service = &gatewayService{root: t.TempDir(), reload: func() error { reloads++; return nil }}
	dropIn, lock, file := to.service.root+nodeconfig.RawHCIDropIn, to.service.root+radioLock, filepath.Join(to.dir, "node.yaml")
	if _, err := install(&pflag.FlagSet{}, folder, to); err != nil || !exists(dropIn) || reloads != 1 {
		t.Fatalf("install: %v, drop-in: %t, %d reloads; want the drop-in and one reload", err, exists(dropIn), reloads)
	}
	must.OK(t, os.MkdirAll(lock, 0o755))
	apply := func(when string, wantRaw bool, wantReloads int) {
		t.Helper()
		raw, err := to.service.apply(file)
		if err != nil || raw != wantRaw || exists(dropIn) != wantRaw || exists(lock) != wantRaw || reloads != wantReloads {
			t.Errorf("%s: raw %t, %v, drop-in %t, lock %t, %d reloads; want %t and %d reloads", when, raw, err, exists(dropIn), exists(lock), reloads, wantRaw, wantReloads)
		}
	}
	apply("an update", true, 1)
	testkit.Write(t, dropIn, []byte("# of another build\n"))
	apply("an update that changes the drop-in", true, 2)
	own := filepath.Join(filepath.Dir(dropIn), "override.conf")
	testkit.Write(t, own, []byte("[Service]\n"))
	testkit.Write(t, file, []byte(written))
	apply("the move to the kernel stack", false, 3)
	apply("the next update", false, 3)
	if !exists(own) {
		t.Error("the operator's own drop-in is gone")
	}
}

func TestUnblockAdapter(t *testing.T) {
	patches := []config.Patch{{Address: "c0:11:22:33:44:55"}}
	for name, tt := range map[string]struct {
		node          config.Node
		before, after string // the soft blocks of hci0, hci1, ...
		want          string
	}{
		"the only adapter":    {config.Node{Patches: patches}, "1", "0", "hci0"},
		"no Bluetooth patch":  {config.Node{Patches: []config.Patch{{ID: "synthetic"}}}, "1", "1", ""},
		"no adapter":          {config.Node{Patches: patches}, "", "", ""},
		"another one is free": {config.Node{Patches: patches}, "10", "10", ""},
		"all are blocked":     {config.Node{Patches: patches}, "11", "01", "hci0"},
		"the configured one":  {config.Node{Patches: patches, Radio: config.Radio{Adapter: "hci2"}}, "101", "100", "hci2"},
		"its own one is free": {config.Node{Patches: patches, Radio: config.Radio{Adapter: "hci1"}}, "10", "10", ""},
		"its own one is gone": {config.Node{Patches: patches, Radio: config.Radio{Adapter: "hci1"}}, "1", "1", ""},
	} {
		class := t.TempDir()
		var files []string
		for i, state := range tt.before {
			file := filepath.Join(class, "hci"+string(rune('0'+i)), "rfkill7", "soft")
			must.OK(t, os.MkdirAll(filepath.Dir(file), 0o755))
			testkit.Write(t, file, []byte(string(state)+"\n"))
			files = append(files, file)
		}
		got, err := unblockAdapter(class, &tt.node)
		after := ""
		for _, file := range files {
			after += string(testkit.Read(t, file)[:1])
		}
		if err != nil || got != tt.want || after != tt.after {
			t.Errorf("%s: unblocked %q, %v, blocks %q; want %q and %q", name, got, err, after, tt.want, tt.after)
		}
	}
}
