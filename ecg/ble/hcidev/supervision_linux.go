package hcidev

import (
	"encoding/binary"
	"fmt"
	"time"

	"golang.org/x/sys/unix"
)

// supervisionTimeout is how long a link outlasts its last packet, and equals the time for which a
// gateway waits for data. The kernel's 420 ms are too short when a body comes between patch and
// adapter.
const supervisionTimeout = 10 * time.Second

// Numbers of the kernel's management interface (BlueZ, doc/mgmt-api.txt).
const (
	noAdapter = 0xffff

	setDefaultSystemConfig = 0x004c
	timeoutParameter       = 0x001a
	timeoutUnit            = 10 * time.Millisecond

	eventCommandComplete = 0x0001
	eventCommandStatus   = 0x0002

	statusSuccess      = 0x00
	statusInvalidIndex = 0x11
)

// header begins every command and event of the management interface.
type header struct{ Code, Adapter, Length uint16 }

// parameter is one value of the command Set Default System Configuration.
type parameter struct {
	Type   uint16
	Length uint8
	Value  uint16
}

// SetSupervisionTimeout makes the adapter keep a new link for 10 s without a packet, unless the
// patch asks for another time. It needs CAP_NET_ADMIN, and sends nothing to the controller. The
// kernel forgets the value when the adapter is unplugged. An adapter that is starting, gone or
// taken by another program stays as it is, which is no error.
func (d Device) SetSupervisionTimeout() error {
	return withSocket(func(fd int) error {
		if err := unix.Bind(fd, &unix.SockaddrHCI{Dev: noAdapter, Channel: unix.HCI_CHANNEL_CONTROL}); err != nil {
			return fmt.Errorf("bind a management socket: %w", err)
		}
		return d.requestTimeout(fd)
	})
}

// requestTimeout sends the command on a management socket, and checks the kernel's answer.
func (d Device) requestTimeout(fd int) error {
	p := parameter{Type: timeoutParameter, Length: 2, Value: uint16(supervisionTimeout / timeoutUnit)}
	command, _ := binary.Append(nil, binary.LittleEndian, struct { // its size is fixed, so it cannot fail
		header
		parameter
	}{header{setDefaultSystemConfig, uint16(d), uint16(binary.Size(p))}, p})
	if _, err := unix.Write(fd, command); err != nil {
		return fmt.Errorf("send a management command: %w", err)
	}
	// The kernel has queued its answer by now, perhaps behind other events. Those can carry keys,
	// so the rest of each packet stays unread.
	for {
		var event [9]byte // a header, the command's code and its status
		if _, err := unix.Read(fd, event[:]); err != nil {
			return fmt.Errorf("read the answer to a management command: %w", err)
		}
		code, status := binary.LittleEndian.Uint16(event[:]), event[len(event)-1]
		if code != eventCommandComplete && code != eventCommandStatus {
			continue
		}
		if status != statusSuccess && status != statusInvalidIndex {
			return fmt.Errorf("the kernel refuses management command %#04x with status %#02x", setDefaultSystemConfig, status)
		}
		return nil
	}
}
