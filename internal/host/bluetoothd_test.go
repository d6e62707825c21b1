package host

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"statnet/test/must"
)

func TestEitherRemainderOfRawHCIIsRemoved(t *testing.T) {
	for path, want := range map[string]bool{RawHCIDropIn: true, rawHCILock: true, "/etc/systemd/system/statnet-gateway.service.d/own.conf": false} {
		root := t.TempDir()
		must.OK(t, os.MkdirAll(root+path, 0o755))
		remedy := BluetoothdRemedy(BlocksBluetoothd(root))
		must.Equal(t, strings.Contains(remedy, RawHCIDropIn+" "+rawHCILock), want)
	}
}

func TestAUnitThatConflictsWithBluetoothdBlocksIt(t *testing.T) {
	root := t.TempDir()
	must.OK(t, os.MkdirAll(filepath.Dir(root+ownUnit), 0o755))
	for line, want := range map[string]bool{"Conflicts=bluetooth.service": true, "Wants=bluetooth.service": false} {
		must.OK(t, os.WriteFile(root+ownUnit, []byte("[Unit]\n"+line+"\n"), 0o644))
		must.Equal(t, BlocksBluetoothd(root), want)
	}
}
