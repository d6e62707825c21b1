package host

import (
	"os"
	"strings"
)

// BootID returns the random id that Linux draws at every boot, or "" if the system has none. It is
// not copied with a disk.
func BootID() string {
	id, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(id))
}
