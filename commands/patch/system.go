package patch

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"statnet/internal/cli"
)

// System describes the machine of a trial, for a bug report. What is unknown is omitted.
type System struct {
	Statnet  string `json:"statnet"`
	Platform string `json:"platform"`
	Model    string `json:"model,omitempty"` // of a board, such as a Raspberry Pi
	Kernel   string `json:"kernel,omitempty"`
	BlueZ    string `json:"bluez,omitempty"`
	Adapter  string `json:"adapter,omitempty"`
	Hardware string `json:"adapter_hardware,omitempty"` // the kernel's modalias: bus, vendor and product
}

// readSystem reads the files of Linux below root.
func readSystem(root, adapter string) System {
	read := func(path ...string) string {
		b, _ := os.ReadFile(filepath.Join(root, filepath.Join(path...)))
		return printable(strings.Trim(string(b), "\x00\n "))
	}
	s := System{Statnet: cli.Version(), Platform: runtime.GOOS + "/" + runtime.GOARCH,
		Model: read("proc/device-tree/model"), Kernel: read("proc/sys/kernel/osrelease")}
	if _, err := os.Stat(filepath.Join(root, "sys/class/bluetooth", adapter)); err == nil {
		s.Adapter, s.Hardware = adapter, read("sys/class/bluetooth", adapter, "device/modalias")
	}
	return s
}
