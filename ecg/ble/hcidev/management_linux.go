package hcidev

import (
	"encoding/binary"
	"fmt"

	"golang.org/x/sys/unix"
)

// Numbers of the kernel's management interface (BlueZ, doc/mgmt-api.txt).
const (
	noAdapter = 0xffff

	eventCommandComplete = 0x0001
	eventCommandStatus   = 0x0002
	answerHeader         = 9 // bytes: event, adapter, length, command and status

	statusSuccess      = 0x00
	statusInvalidIndex = 0x11
)

// manage runs a management command, and returns up to limit bytes of its result.
func (d Device) manage(command uint16, parameters []byte, limit int) (result []byte, err error) {
	err = withSocket(func(fd int) (err error) {
		if err := unix.Bind(fd, &unix.SockaddrHCI{Dev: noAdapter, Channel: unix.HCI_CHANNEL_CONTROL}); err != nil {
			return fmt.Errorf("bind a management socket: %w", err)
		}
		result, err = d.exchange(fd, command, parameters, limit)
		return err
	})
	return result, err
}

// exchange is manage on an open socket. The kernel must answer the command at once.
func (d Device) exchange(fd int, command uint16, parameters []byte, limit int) ([]byte, error) {
	header, _ := binary.Append(nil, binary.LittleEndian, []uint16{command, uint16(d), uint16(len(parameters))}) // it cannot fail for this type
	if _, err := unix.Write(fd, append(header, parameters...)); err != nil {
		return nil, fmt.Errorf("send management command %#04x: %w", command, err)
	}
	for event := make([]byte, answerHeader+limit); ; {
		n, err := unix.Read(fd, event)
		if err != nil {
			return nil, fmt.Errorf("read the answer to management command %#04x: %w", command, err)
		}
		code := binary.LittleEndian.Uint16(event)
		isAnswer := code == eventCommandComplete || code == eventCommandStatus
		switch status := event[answerHeader-1]; {
		case n < answerHeader || !isAnswer: // another event came first
		case status == statusSuccess:
			return event[answerHeader:n], nil
		case status == statusInvalidIndex:
			return nil, errUnavailable
		default:
			return nil, fmt.Errorf("the kernel refuses management command %#04x with status %#02x", command, status)
		}
	}
}
