package control

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"syscall"
)

// maxAddress is the longest path that fits into sockaddr_un.
const maxAddress = 107

// withAddress calls use with an address of the socket in dir. A path that is too long is
// shortened through a descriptor of dir.
func withAddress(dir string, use func(address string) error) error {
	file, err := filepath.Abs(filepath.Join(dir, SocketFile)) // a leading @ would name an abstract socket, which has no mode
	if err != nil {
		return err
	}
	if len(file) <= maxAddress {
		return use(file)
	}
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	defer d.Close()
	return use(fmt.Sprintf("/proc/self/fd/%d/%s", d.Fd(), SocketFile))
}

// listenPrivately sets the mode before bind, so the file never has a wider one.
func listenPrivately(dir string) (listener *net.UnixListener, err error) {
	config := net.ListenConfig{Control: func(_, _ string, c syscall.RawConn) (err error) {
		failed := c.Control(func(fd uintptr) { err = syscall.Fchmod(int(fd), 0o600) })
		return errors.Join(failed, err)
	}}
	err = withAddress(dir, func(address string) error {
		l, err := config.Listen(context.Background(), "unix", address)
		listener, _ = l.(*net.UnixListener)
		return err
	})
	return listener, err
}

func dial(ctx context.Context, dir string) (conn net.Conn, err error) {
	err = withAddress(dir, func(address string) error {
		conn, err = new(net.Dialer).DialContext(ctx, "unix", address)
		return err
	})
	return conn, err
}
