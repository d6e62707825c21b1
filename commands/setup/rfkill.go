package setup

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"statnet/config"
	"statnet/ecg/ble/hcidev"
)

// UnblockAdapter lifts the rfkill soft block, as the gateway's service does before it starts. It is
// for a gateway that gets its first Bluetooth patch while it runs.
func UnblockAdapter(n *config.Node) error {
	adapter, err := unblockAdapter("/sys/class/bluetooth", n)
	if err != nil {
		return fmt.Errorf("unblock %s: %w", adapter, err)
	}
	return nil
}

// unblockAdapter lifts the rfkill soft block of the adapter that a gateway needs, and returns the
// adapter's name if it did. class is /sys/class/bluetooth.
//
// A block may be deliberate. It stays on a gateway without Bluetooth patches, and wherever the
// gateway can use another adapter: bonds belong to one adapter, so the choice must not change.
func unblockAdapter(class string, n *config.Node) (adapter string, err error) {
	if !slices.ContainsFunc(n.Patches, config.Patch.Radio) {
		return "", nil
	}
	entries, _ := os.ReadDir(class) // a kernel without Bluetooth has nothing to unblock
	want := hcidev.Resolve(n.Radio.Adapter)
	var file string
	for _, e := range entries {
		name := e.Name()
		if strings.Contains(name, ":") || want != "" && name != want { // hci0:64 is a connection
			continue
		}
		soft := softBlock(filepath.Join(class, name))
		if soft == "" {
			return "", nil
		}
		if file == "" {
			adapter, file = name, soft
		}
	}
	if file == "" {
		return "", nil
	}
	return adapter, os.WriteFile(file, []byte("0"), 0o644)
}

// softBlock returns the file of an adapter's soft block, or "" if the adapter is not blocked.
func softBlock(adapter string) string {
	files, _ := filepath.Glob(adapter + "/rfkill*/soft")
	for _, file := range files {
		if state, err := os.ReadFile(file); err == nil && strings.TrimSpace(string(state)) == "1" {
			return file
		}
	}
	return ""
}
