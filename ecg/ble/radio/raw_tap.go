//go:build linux

package radio

import (
	"encoding/binary"
	"fmt"
	"io"
	"reflect"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"unsafe"

	goble "github.com/go-ble/ble"
	"github.com/go-ble/ble/linux/hci"

	"statnet/ecg/ble"
)

// Values of HCI and L2CAP: Bluetooth Core Specification 5.2, volume 4 part E and
// volume 3 parts A and H.
const (
	packetACL   = 0x02
	packetEvent = 0x04

	eventLE            = 0x3e
	leConnected        = 0x01
	leAdvertisement    = 0x02
	lastConnectableAdv = 0x01 // ADV_IND and ADV_DIRECT_IND

	handleMask      = 0x0fff
	continuation    = 0x01 // packet boundary flag
	channelSecurity = 6
	securityRequest = 0x0b
	securityHeader  = 9 // bytes before the command: packet type, ACL and L2CAP header
)

var le = binary.LittleEndian

// target is a device as the controller addresses it.
type target struct {
	address ble.Address
	random  bool
}

// targetOf parses an address type and the six address bytes that follow it.
func targetOf(b []byte) target {
	t := target{address: ble.Address(b[1:7]), random: b[0]&1 == 1}
	slices.Reverse(t.address[:])
	return t
}

// tap sits between the library and its HCI socket. It reports events that the
// library hides, and repairs the one packet that the library encodes wrongly.
type tap struct {
	io.ReadWriteCloser // the socket; set by insert

	heard  func(target) // a connectable advertisement; must not block
	failed chan uint8   // status of a connection that was not made

	mu    sync.Mutex
	asked map[uint16]*atomic.Bool // by handle: a Security Request came; guarded by mu
	last  *atomic.Bool            // that of the newest connection; guarded by mu
}

func newTap(heard func(target)) *tap {
	return &tap{heard: heard, failed: make(chan uint8, 1), asked: map[uint16]*atomic.Bool{}}
}

// Read returns the next packet of the controller that the library may see.
func (t *tap) Read(b []byte) (int, error) {
	for {
		n, err := t.ReadWriteCloser.Read(b)
		if err != nil || t.inspect(b[:n]) {
			return n, err
		}
	}
}

// inspect records the events in a packet and reports whether to pass it to the
// library.
func (t *tap) inspect(p []byte) bool {
	switch {
	case isSecurity(p) && p[securityHeader] == securityRequest:
		t.mu.Lock()
		defer t.mu.Unlock()
		if asked := t.asked[le.Uint16(p[1:])&handleMask]; asked != nil {
			asked.Store(true)
		}
	case len(p) < 7 || p[0] != packetEvent || p[1] != eventLE:
	case p[3] == leAdvertisement:
		t.readAdvertisements(p[5:])
	case p[3] == leConnected && p[4] != 0:
		// The library would keep a connection for it, in place of a live one with
		// the same handle.
		select {
		case t.failed <- p[4]:
		default:
		}
		return false
	case p[3] == leConnected:
		t.mu.Lock()
		defer t.mu.Unlock()
		t.last = new(atomic.Bool)
		t.asked[le.Uint16(p[5:])&handleMask] = t.last
	}
	return true
}

// readAdvertisements reads reports of event type, address type, address, length,
// data and signal strength.
func (t *tap) readAdvertisements(b []byte) {
	for len(b) >= 10 && len(b) >= 10+int(b[8]) {
		if b[0] <= lastConnectableAdv {
			t.heard(targetOf(b[1:]))
		}
		b = b[10+int(b[8]):]
	}
}

// newest returns the flag that a Security Request on the newest connection sets.
func (t *tap) newest() *atomic.Bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.last
}

// Write sends a packet of the library. The library answers a Security Request with
// "pairing not supported", but counts the L2CAP header into the length, so that
// the patch waits for four more bytes until its timeout.
func (t *tap) Write(p []byte) (int, error) {
	if isSecurity(p) {
		p = slices.Clone(p)
		le.PutUint16(p[5:], uint16(len(p)-securityHeader))
	}
	return t.ReadWriteCloser.Write(p)
}

// isSecurity reports whether a packet begins a command of the Security Manager.
func isSecurity(p []byte) bool {
	return len(p) > securityHeader && p[0] == packetACL && p[2]>>4&3 != continuation && le.Uint16(p[7:]) == channelSecurity
}

// insert puts the tap in front of the socket of a library that has just been
// opened and is idle.
func (t *tap) insert(h *hci.HCI) error {
	socket, err := privateField[io.ReadWriteCloser](h, "skt")
	if err != nil {
		return err
	}
	reading, err := privateField[sync.Mutex](*socket, "rmu")
	if err != nil {
		return err
	}
	// The library's reader does not read the field while it waits for a packet.
	// That packet, the response to the first command, bypasses the tap.
	for reading.TryLock() {
		reading.Unlock()
		runtime.Gosched()
	}
	t.ReadWriteCloser, *socket = *socket, t
	return nil
}

// deliverConnections is an option that gives the library a buffered channel for new
// connections. Its own has no buffer, and it closes a connection that completes
// before its Dial has begun to wait.
func deliverConnections(conns chan *hci.Conn) goble.Option {
	return func(h goble.DeviceOption) error {
		field, err := privateField[chan *hci.Conn](h, "chMasterConn")
		if err == nil {
			*field = conns
		}
		return err
	}
}

// privateField returns the address of an unexported field of the struct that owner
// points to. go.mod pins the library, and TestLibraryHasThePrivateFields the fields.
func privateField[T any](owner any, name string) (*T, error) {
	field := reflect.ValueOf(owner).Elem().FieldByName(name)
	if !field.IsValid() || field.Type() != reflect.TypeFor[T]() {
		return nil, fmt.Errorf("adapt the Bluetooth library: %T has no field %s of type %v", owner, name, reflect.TypeFor[T]())
	}
	return (*T)(unsafe.Pointer(field.UnsafeAddr())), nil
}
