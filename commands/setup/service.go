package setup

import (
	"bytes"
	_ "embed" // for the drop-in
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	"statnet/config"
	"statnet/internal/disk"
	"statnet/roles/node/nodeconfig"
)

// rawHCIDropIn is what the gateway's unit needs in addition for raw HCI.
//
//go:embed raw-hci.conf
var rawHCIDropIn []byte

// radioLock is the drop-in's RuntimeDirectory. bluetoothd does not start while it exists.
const radioLock = "/run/statnet-radio"

// gatewayService is the systemd service of a machine's gateway.
type gatewayService struct {
	root   string       // where /etc and /run are; "" outside tests
	reload func() error // makes systemd read its units again
}

// systemService returns the service of this machine.
func systemService() *gatewayService {
	return &gatewayService{reload: func() error {
		if _, err := os.Stat("/run/systemd/system"); errors.Is(err, fs.ErrNotExist) {
			return nil // systemd does not run, and reads the drop-in when it boots
		}
		return systemctl("daemon-reload")
	}}
}

// apply writes the drop-in if nodeFile describes a gateway that uses raw HCI, and removes it
// otherwise. It reports whether the drop-in exists afterwards. It restarts nothing.
func (s *gatewayService) apply(nodeFile string) (raw bool, err error) {
	text, err := os.ReadFile(nodeFile)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return false, err
	}
	if usesRawHCI(nodeFile, text) {
		return true, s.writeDropIn()
	}
	return false, s.removeDropIn()
}

func (s *gatewayService) writeDropIn() error {
	file := s.root + nodeconfig.RawHCIDropIn
	if old, err := os.ReadFile(file); err == nil && bytes.Equal(old, rawHCIDropIn) {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	if err := disk.WriteFile(file, rawHCIDropIn); err != nil {
		return err
	}
	if err := os.Chmod(file, 0o644); err != nil {
		return err
	}
	return s.reload()
}

func (s *gatewayService) removeDropIn() error {
	file := s.root + nodeconfig.RawHCIDropIn
	if err := os.Remove(file); errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	_ = os.Remove(filepath.Dir(file)) // it stays if the operator has drop-ins there
	// After the reload systemd no longer knows that the running gateway owns the lock, and would
	// leave it behind until the next boot.
	return errors.Join(os.RemoveAll(s.root+radioLock), s.reload())
}

var (
	gatewayLine = regexp.MustCompile(`(?m)^[^#\n]*\brole["']?:\s*["']?gateway\b`)
	kernelLine  = regexp.MustCompile(`(?m)^[^#\n]*\bstack["']?:\s*["']?kernel\b`)
)

// usesRawHCI reports whether the text of a node.yaml describes a gateway that uses raw HCI.
// A file with a mistake is searched for the two keys instead: a package update must not fail
// because of it, and the gateway must record again once the mistake is corrected.
func usesRawHCI(name string, text []byte) bool {
	if n, err := config.ParseNode(name, text); err == nil {
		return n.Role == config.RoleGateway && !n.Radio.Kernel()
	}
	text = config.Text(text)
	return gatewayLine.Match(text) && !kernelLine.Match(text)
}

// systemctl runs that program. Its error includes the program's output.
func systemctl(args ...string) error {
	out, err := exec.Command("systemctl", args...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("%w: %s", err, strings.Join(strings.Fields(string(out)), " "))
	}
	return nil
}
