package setup

import (
	"os"
	"path/filepath"
	"testing"

	"statnet/config"
	"statnet/test/must"
	"statnet/test/testkit"
)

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
