package hcidev

import (
	"errors"
	"fmt"
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Requests of <bluetooth/hci.h>.
const (
	hciDevUp       = 0x400448c9
	hciDevDown     = 0x400448ca
	hciGetDevInfo  = 0x800448d3
	hciGetAuthInfo = 0x800448d7
)

// devInfo is struct hci_dev_info.
type devInfo struct {
	id      uint16
	_       [8]byte
	address [6]byte // in reverse order
	flags   uint32  // bit 0 is HCI_UP
	_       [44]byte
	events  uint32 // stat.evt_rx
	_       [24]byte
}

func withSocket(f func(fd int) error) error {
	fd, err := unix.Socket(unix.AF_BLUETOOTH, unix.SOCK_RAW|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, unix.BTPROTO_HCI)
	if err != nil {
		return fmt.Errorf("open an HCI socket: %w", err)
	}
	return errors.Join(f(fd), unix.Close(fd))
}

func ioctl[T any](fd int, request uintptr, argument *T) error {
	if _, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(fd), request, uintptr(unsafe.Pointer(argument))); errno != 0 {
		return errno
	}
	return nil
}

func (d Device) info() (info, error) {
	raw := devInfo{id: uint16(d)}
	err := withSocket(func(fd int) error { return ioctl(fd, hciGetDevInfo, &raw) })
	slices.Reverse(raw.address[:])
	return info{address: raw.address, up: raw.flags&1 != 0, events: raw.events}, err
}

// ping sends Read Local Version Information. It fails for an adapter that is down, and for one that a
// program has taken by raw HCI, whose events the kernel does not count.
func (d Device) ping() error {
	return withSocket(func(fd int) error {
		if err := unix.Bind(fd, &unix.SockaddrHCI{Dev: uint16(d), Channel: unix.HCI_CHANNEL_RAW}); err != nil {
			return err
		}
		// Any request on a bound socket reveals a taken adapter. This one changes nothing.
		if err := ioctl(fd, hciGetAuthInfo, new([8]byte)); errors.Is(err, unix.EBUSY) {
			return err
		}
		_, err := unix.Write(fd, []byte{0x01, 0x01, 0x10, 0})
		return err
	})
}

// reset takes the adapter down and up. The kernel ends all links, reopens the transport, sends HCI Reset
// and initialises the controller. HCIDEVRESET would omit the initialisation.
func (d Device) reset() error {
	return withSocket(func(fd int) error {
		down := unix.IoctlSetInt(fd, hciDevDown, int(d)) // a driver's shutdown may time out, but the adapter goes down
		up := unix.IoctlSetInt(fd, hciDevUp, int(d))
		if errors.Is(up, unix.EALREADY) {
			return down // if nil, bluetoothd was faster
		}
		return up
	})
}
