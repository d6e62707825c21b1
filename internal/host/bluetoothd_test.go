package host

import (
	"os"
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
