//go:build e2e && linux

package bluez

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"net"
	"os"
	"slices"
	"testing"
)

// HCI packet types, events and status codes (Core 5.4, 4 E 5.4 and 7.7; 1 F).
const (
	packetCommand, packetACL, packetEvent, packetVendor = 1, 2, 4, 0xff

	eventDisconnected, eventEncryption, eventComplete, eventStatus = 0x05, 0x08, 0x0e, 0x0f
	eventPacketsDone, eventKeyRefresh, eventLE                     = 0x13, 0x30, 0x3e
	leConnected, leReport, leUpdated, leFeatures, leKeyRequest     = 1, 2, 3, 4, 5

	success, unknownCommand, unknownLink, keyMissing, timedOut = 0, 0x01, 0x02, 0x06, 0x08
	disallowed, endedLocally, integrityFailure                 = 0x0c, 0x16, 0x3d
)

// address is a device address as HCI carries it: its type, then six bytes in reverse order.
type address [7]byte

func (a address) String() string {
	mac := slices.Clone(a[1:])
	slices.Reverse(mac)
	return net.HardwareAddr(mac).String()
}

// controller is a Bluetooth 4.2 LE controller that the kernel drives through /dev/vhci. BlueZ's
// emulator btvirt is not used, because it confuses the handles of a controller with two links.
type controller struct {
	air    *air
	host   *os.File
	index  uint16 // the N of hciN
	public address

	// air.mu guards the rest.
	settings
	links             map[uint16]*end
	connections       int // made so far
	outOfRange        bool
	ignoresEncryption bool // it never answers a request to encrypt, and continues to send
	hung              bool // it ignores its host until HCI Reset
	dead              bool // it ignores HCI Reset too
	resets            int  // carried out so far
}

// settings is the state that HCI Reset clears.
type settings struct {
	random                            address
	advertising, scanning             bool
	advParameters, advData, scanReply []byte
	scanParameters, connectionRequest []byte
	accepted                          []address
	reported                          map[address]bool // nil unless duplicates are filtered
}

// fixedReplies has the return parameters of the commands that change nothing here.
var fixedReplies = map[uint16][]byte{
	0x0c01: {},                                 // Set Event Mask
	0x0c6d: {},                                 // Write LE Host Support
	0x1001: {8, 0, 0, 8, 255, 255, 0, 0},       // Read Local Version
	0x1003: {4: 0x60, 7: 0},                    // Read Local Features: LE only
	0x1005: {251, 0, 0, 8, 0, 0, 0},            // Read Buffer Size
	0x2001: {},                                 // LE Set Event Mask
	0x2002: {251, 0, 8},                        // LE Read Buffer Size
	0x2003: {0: 1, 7: 0},                       // LE Read Local Features: encryption
	0x2007: {0},                                // LE Read Advertising TX Power
	0x200f: {8},                                // LE Read Accept List Size
	0x201c: {255, 255, 255, 255, 255, 3, 0, 0}, // LE Read Supported States

	0x1002: {0: 0x20, 5: 0xc0, 14: 0x28, 15: 0x02, 25: 0xf7, 26: 0xff, 27: 0x27, 28: 0x0f, 63: 0}, // Read Local Commands
}

// plug gives the kernel an adapter whose public address ends in the given byte.
func (a *air) plug(t *testing.T, last byte) *controller {
	t.Helper()
	host, err := os.OpenFile("/dev/vhci", os.O_RDWR, 0)
	check(t, err)
	c := &controller{air: a, host: host, public: publicAddress(last), links: map[uint16]*end{}}
	_, err = host.Write([]byte{packetVendor, 0})
	check(t, err)
	created := make(chan struct{})
	go c.serve(created)
	<-created
	a.locked(func() { a.controllers = append(a.controllers, c) })
	return c
}

func publicAddress(last byte) address { return address{0, last, 0x53, 0, 0x5e, 0, 0} }

// unplug removes the adapter. The kernel forgets its keys, and its peers run into their timeout.
func (c *controller) unplug() {
	c.air.locked(func() {
		c.reset()
		c.air.controllers = slices.DeleteFunc(c.air.controllers, func(other *controller) bool { return other == c })
	})
	c.host.Close()
}

// hang stops the controller's firmware. Its peers run into their timeout, and its host is told nothing.
func (c *controller) hang() {
	c.air.locked(func() {
		c.reset()
		c.hung = true
	})
}

func (c *controller) name() string { return fmt.Sprintf("hci%d", c.index) }

func (c *controller) serve(created chan<- struct{}) {
	for buffer := make([]byte, 1024); ; {
		n, err := c.host.Read(buffer)
		if err != nil {
			return
		}
		switch p := bytes.Clone(buffer[:n]); p[0] {
		case packetVendor:
			c.index = u16(p[2:])
			close(created)
		case packetCommand:
			c.air.locked(func() { c.execute(u16(p[1:]), p[4:]) })
		case packetACL:
			c.air.locked(func() { c.links[u16(p[1:])&0xfff].transmit(p) })
		}
	}
}

// execute answers one command of the host.
func (c *controller) execute(opcode uint16, p []byte) {
	if c.hung && (opcode != 0x0c03 || c.dead) {
		return
	}
	switch opcode {
	case 0x0406, 0x2013, 0x2016, 0x2019, 0x201a, 0x201b:
		c.executeOnLink(opcode, c.links[u16(p)], p)
	case 0x1009: // Read BD_ADDR
		c.complete(opcode, success, c.public[1:])
	case 0x200d: // LE Create Connection
		if c.connectionRequest != nil {
			c.acknowledge(opcode, disallowed)
			return
		}
		c.connectionRequest = p
		c.acknowledge(opcode, success)
	case 0x200e: // LE Create Connection Cancel
		if c.connectionRequest == nil {
			c.complete(opcode, disallowed, nil)
			return
		}
		c.connectionRequest = nil
		c.complete(opcode, success, nil)
		c.emit(eventLE, []byte{leConnected, unknownLink, 18: 0})
	default:
		if reply, ok := fixedReplies[opcode]; ok {
			c.complete(opcode, success, reply)
		} else {
			c.complete(opcode, c.configure(opcode, p), nil)
		}
	}
}

// configure executes a command that returns only a status.
func (c *controller) configure(opcode uint16, p []byte) (status byte) {
	switch opcode {
	case 0x0c03:
		c.hung = false
		c.resets++
		c.reset()
	case 0x2005:
		c.random = address(slices.Concat([]byte{1}, p))
	case 0x2006:
		c.advParameters = p
	case 0x2008:
		c.advData = p[1 : 1+p[0]]
	case 0x2009:
		c.scanReply = p[1 : 1+p[0]]
	case 0x200a:
		c.advertising = p[0] == 1
	case 0x200b:
		if c.scanning {
			return disallowed
		}
		c.scanParameters = p
	case 0x200c:
		c.scanning, c.reported = p[0] == 1, nil
		if p[1] == 1 {
			c.reported = map[address]bool{}
		}
	case 0x2010:
		c.accepted = nil
	case 0x2011:
		c.accepted = append(c.accepted, address(p))
	case 0x2012:
		c.accepted = slices.DeleteFunc(c.accepted, func(a address) bool { return a == address(p) })
	default:
		return unknownCommand
	}
	return success
}

func (c *controller) reset() {
	for _, e := range c.links {
		e.link.lose()
	}
	clear(c.links)
	c.settings = settings{}
}

// own returns the address that a command's Own_Address_Type selects.
func (c *controller) own(kind byte) address {
	if kind == 1 {
		return c.random
	}
	return c.public
}

func (c *controller) emit(event byte, parts ...[]byte) {
	p := slices.Concat(parts...)
	c.host.Write(append([]byte{packetEvent, event, byte(len(p))}, p...)) // it fails only while the adapter is down
}

func (c *controller) complete(opcode uint16, status byte, reply []byte) {
	c.emit(eventComplete, []byte{1}, le16(opcode), []byte{status}, reply)
}

func (c *controller) acknowledge(opcode uint16, status byte) {
	c.emit(eventStatus, []byte{status, 1}, le16(opcode))
}

func u16(b []byte) uint16  { return binary.LittleEndian.Uint16(b) }
func le16(n uint16) []byte { return binary.LittleEndian.AppendUint16(nil, n) }
