package bluez

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"statnet/ecg/ble"
)

const (
	btSecurity = 4 // socket option of <bluetooth/bluetooth.h>: one byte of level, one of key size
	attChannel = 4

	// maxEarly is more packets than a socket's receive buffer holds.
	maxEarly = 4096
)

// dialChannel connects to a patch. With encrypt it returns only an encrypted channel.
func dialChannel(ctx context.Context, from, to ble.Address, random, encrypt bool) (*Channel, error) {
	fd, err := unix.Socket(unix.AF_BLUETOOTH, unix.SOCK_SEQPACKET|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, unix.BTPROTO_L2CAP)
	if err != nil {
		return nil, fmt.Errorf("open an L2CAP socket: %w", err)
	}
	if err := startConnecting(fd, from, to, random, encrypt); err != nil {
		_ = unix.Close(fd)
		return nil, classify(err, encrypt)
	}
	c := &Channel{os.NewFile(uintptr(fd), "L2CAP")}
	if err = c.awaitConnection(ctx); err == nil && encrypt {
		err = awaitEncryption(ctx, c.security)
	}
	if err != nil {
		_ = c.Close()
		return nil, classify(err, encrypt)
	}
	return c, nil
}

func startConnecting(fd int, from, to ble.Address, random, encrypt bool) error {
	if err := unix.Bind(fd, &unix.SockaddrL2{CID: attChannel, Addr: from, AddrType: unix.BDADDR_LE_PUBLIC}); err != nil {
		return fmt.Errorf("bind an L2CAP socket: %v", err)
	}
	if encrypt {
		if err := unix.SetsockoptString(fd, unix.SOL_BLUETOOTH, btSecurity, string([]byte{securityMedium, 0})); err != nil {
			return fmt.Errorf("request encryption: %v", err)
		}
	}
	peer := &unix.SockaddrL2{CID: attChannel, Addr: to, AddrType: unix.BDADDR_LE_PUBLIC}
	if random {
		peer.AddrType = unix.BDADDR_LE_RANDOM
	}
	if err := unix.Connect(fd, peer); !errors.Is(err, unix.EINPROGRESS) {
		return err
	}
	return nil
}

// classify translates the error numbers that the kernel makes of HCI status codes (bt_to_errno).
func classify(err error, encrypt bool) error {
	var errno unix.Errno
	errors.As(err, &errno)
	switch {
	// These mean authentication failure, key missing, and terminated by the local host. The last is the
	// usual one: the kernel disconnects when encryption fails, and the controller reports only that.
	case encrypt && (errno == unix.EACCES || errno == unix.EBADE || errno == unix.ECONNABORTED):
		return ErrKeyRefused
	case errno == unix.EBUSY:
		return ErrBusy
	// ENOSYS stands for every status without a number, such as "connection failed to be established".
	case errno == unix.ETIMEDOUT || errno == unix.ECONNREFUSED || errno == unix.ENOSYS:
		return ErrNotReached
	}
	return err
}

// awaitConnection waits until the socket is writable, has failed, or ctx ends.
func (c *Channel) awaitConnection(ctx context.Context) error {
	raw, err := c.SyscallConn()
	if err != nil {
		return err
	}
	stop := context.AfterFunc(ctx, func() { _ = c.SetWriteDeadline(time.Unix(1, 0)) })
	var failed error
	err = raw.Write(func(fd uintptr) (done bool) {
		done, failed = pollSocket(int(fd))
		return done || failed != nil
	})
	if !stop() {
		return ctx.Err()
	}
	return cmp.Or(failed, err)
}

// pollSocket reports whether a socket is connected, or why it has failed.
func pollSocket(fd int) (connected bool, err error) {
	p := []unix.PollFd{{Fd: int32(fd), Events: unix.POLLOUT}}
	for err = unix.EINTR; errors.Is(err, unix.EINTR); {
		_, err = unix.Poll(p, 0)
	}
	if err != nil || p[0].Revents&(unix.POLLERR|unix.POLLHUP) == 0 {
		return p[0].Revents&unix.POLLOUT != 0, err
	}
	if errno, _ := unix.GetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_ERROR); errno != 0 {
		return false, unix.Errno(errno)
	}
	return false, unix.ECONNRESET
}

// security returns the link's current security level and key size.
func (c *Channel) security() (level, keySize int, err error) {
	err = c.control(func(fd int) error {
		option, err := unix.GetsockoptString(fd, unix.SOL_BLUETOOTH, btSecurity) // ends at a zero byte
		var b [2]byte
		copy(b[:], option)
		level, keySize = int(b[0]), int(b[1])
		// Checked second: for a link that has ended, the kernel reports the level that was requested.
		_, failed := pollSocket(fd)
		return cmp.Or(failed, err)
	})
	return level, keySize, err
}

// Discard empties the receive queue without waiting, and returns the opcode of each packet in it.
func (c *Channel) Discard() (opcodes []byte, err error) {
	err = c.control(func(fd int) error {
		for range maxEarly {
			var opcode [1]byte // the rest of a packet is dropped
			n, err := unix.Read(fd, opcode[:])
			if errors.Is(err, unix.EAGAIN) {
				return nil
			}
			if err != nil {
				return err
			}
			opcodes = append(opcodes, opcode[:n]...)
		}
		return errors.New("the patch floods or has closed the channel")
	})
	return opcodes, err
}

func (c *Channel) control(f func(fd int) error) error {
	raw, err := c.SyscallConn()
	if err != nil {
		return err
	}
	var failed error
	err = raw.Control(func(fd uintptr) { failed = f(int(fd)) })
	return cmp.Or(failed, err)
}
