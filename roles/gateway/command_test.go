package gateway

import (
	"runtime"
	"runtime/debug"
	"testing"

	"statnet/internal/host"
)

func TestLimitMemory(t *testing.T) {
	const mib, unchanged = 1 << 20, 1 << 40
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(-1))
	for _, tt := range []struct {
		name, env string
		ram       uint64
		err       error
		want      int64
	}{
		{"a Raspberry Pi with 512 MB, less its GPU's share", "", 428 * mib, nil, 214 * mib},
		{"a larger machine", "", 8192 * mib, nil, 4096 * mib},
		{"a smaller one", "", 200 * mib, nil, 150 * mib},
		{"the operator's limit stays", "180MiB", 428 * mib, nil, unchanged},
		{"so does the choice of none", "off", 428 * mib, nil, unchanged},
		{"unknown RAM", "", 0, host.ErrUnknown, unchanged},
	} {
		t.Setenv("GOMEMLIMIT", tt.env)
		debug.SetMemoryLimit(unchanged)
		limitMemory(func() (uint64, error) { return tt.ram, tt.err })
		if got := debug.SetMemoryLimit(-1); got != tt.want {
			t.Errorf("%s: limit of %d MiB, want %d", tt.name, got/mib, tt.want/mib)
		}
	}
	if ram, err := host.Memory(); runtime.GOOS == "linux" && (err != nil || ram < 64*mib || ram > 1<<46) {
		t.Errorf("this machine has %d bytes of RAM, %v", ram, err)
	}
}
