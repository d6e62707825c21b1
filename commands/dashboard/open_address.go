package dashboard

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"

	"statnet/config"
	"statnet/internal/disk"
)

// addressFile is where a running dashboard keeps its one-time address for the icon. It is a held file (see
// [disk.WriteHeld]), because any user may listen on the port of a dashboard that has died.
type addressFile struct {
	path  string
	group int // whose members may read it; negative for none

	release   func() // nil before the first write
	hasFailed bool   // the last write
}

func ownAddressFile(n *config.Node) *addressFile {
	return &addressFile{path: filepath.Join(n.DataDir, "dashboard.address"), group: -1}
}

func (f *addressFile) write(address string) error {
	release, err := disk.WriteHeld(f.path, []byte(address), f.group)
	f.hasFailed = err != nil
	if err != nil {
		return err
	}
	if f.release != nil {
		f.release()
	}
	f.release = release
	return nil
}

// isOutdated reports whether the file has an address that was used. f may be nil.
func (f *addressFile) isOutdated() bool { return f != nil && f.hasFailed }

func (f *addressFile) remove() {
	_ = os.Remove(f.path) // the release suffices
	f.release()
}

var oneTimeAddress = regexp.MustCompile(`^http://127\.0\.0\.1:\d+/enter/[A-Z2-7]+$`)

// readAddress returns the address in a dashboard's file. The error is [fs.ErrNotExist] if that dashboard does not run.
func readAddress(path string) (string, error) {
	text, err := disk.ReadHeld(path)
	if err != nil {
		return "", err
	}
	if !oneTimeAddress.Match(text) {
		return "", fmt.Errorf("read %s: want the address of a dashboard on 127.0.0.1", path)
	}
	return string(text), nil
}

// withdrawingListener withdraws the dashboard's address before it gives up the port.
type withdrawingListener struct {
	net.Listener
	server *server
}

func (l withdrawingListener) Close() error {
	l.server.withdrawAddress()
	return l.Listener.Close()
}
