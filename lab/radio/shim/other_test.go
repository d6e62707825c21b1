//go:build !linux || !(amd64 || arm64 || arm)

package shim

import (
	"errors"
	"os/exec"
	"runtime"
	"strings"
	"testing"
)

// TestRefusedWithItsReason checks that Start explains its refusal. On linux/386, socket calls cannot
// be distinguished.
func TestRefusedWithItsReason(t *testing.T) {
	_, err := Start(exec.Command("true"), "", nil)
	for _, err := range []error{Available(), Exec(3, nil), err} {
		if !errors.Is(err, ErrUnavailable) || !strings.Contains(err.Error(), runtime.GOARCH) {
			t.Errorf("error %v, want ErrUnavailable that names %s", err, runtime.GOARCH)
		}
	}
}
