package ble

import (
	"errors"
	"fmt"
)

// Limits of the wire between child and parent, in bytes.
const (
	MinRest  = 2    // shortest frame, without its length prefix
	MaxRest  = 1024 // longest
	MaxValue = 512  // longest attribute value that ATT allows
	MaxText  = 200  // longest text of up, down and exit
	MaxName  = 248  // longest device name that Bluetooth allows
	MaxUUIDs = 24   // services in a seen frame
)

// Version is that of the frames and of Order.
const Version = 1

// FrameKind says what a frame reports.
type FrameKind uint8

// The kinds. Each names the fields of Frame that it uses; the others are zero.
const (
	KindHello     FrameKind = 1 // Version, Adapter, Address, Patches; the first frame of a child
	KindHeartbeat FrameKind = 2 // At.Boot, Queued, Dropped; every 500 ms
	KindData      FrameKind = 3 // Patch, Stream, At, Value
	KindUp        FrameKind = 4 // Patch, At, MTU, Battery, Text (maker/model/version)
	KindDown      FrameKind = 5 // Patch, At, Cause, Text
	KindOverflow  FrameKind = 6 // Patch, At, Lost
	KindSeen      FrameKind = 7 // At.Boot, Address, Random, RSSI, Text (name), Services; while scanning
	KindExit      FrameKind = 8 // Cause, Text; the last frame of a child
)

// String names the kind.
func (k FrameKind) String() string {
	names := [...]string{"", "hello", "heartbeat", "data", "up", "down", "overflow", "seen", "exit"}
	if k == 0 || int(k) >= len(names) {
		return fmt.Sprintf("kind %d", uint8(k))
	}
	return names[k]
}

// Stream says which characteristic a value came from.
type Stream uint8

// The streams of a patch.
const (
	StreamECG       Stream = 0
	StreamHeartRate Stream = 1 // 2A37
	StreamBattery   Stream = 2 // 2A19
)

// Stamp is one instant on two clocks, both read where a notification arrives.
type Stamp struct {
	Boot uint64 // CLOCK_BOOTTIME, nanoseconds: never steps, runs on in sleep
	Unix int64  // system clock, Unix nanoseconds: may step
}

// BatteryUnknown is the battery level of a patch that does not report it.
const BatteryUnknown = 255

// Frame is one message from the radio child. Each [FrameKind] lists the fields
// that it uses. The struct is flat to keep a queue of 65,536 frames simple.
type Frame struct {
	Kind     FrameKind
	Stream   Stream
	Cause    Cause
	Version  uint8
	Adapter  uint8 // hciN
	Battery  uint8 // percent, or BatteryUnknown
	Random   bool  // type of Address
	RSSI     int8  // dBm
	Patch    uint16
	Patches  uint16
	MTU      uint16
	Queued   uint32 // frames waiting in the child
	Lost     uint32 // frames of one patch dropped by the child since the last frame
	Dropped  uint64 // frames dropped by the child in all
	At       Stamp
	Address  Address
	Value    []byte // of a characteristic, 1 to MaxValue bytes
	Text     string // UTF-8
	Services []UUID
}

// ErrFrame reports an invalid frame. The reader must then stop the child,
// because the rest of the stream cannot be trusted.
var ErrFrame = errors.New("not a frame of the radio child")

// Cause says why a link or a child ended.
type Cause uint8

// Causes below 16 end one patch's link, the others the child.
const (
	CauseDisconnected   Cause = 1 // text: the reason
	CauseStalled        Cause = 2
	CauseSetup          Cause = 3
	CauseStart          Cause = 4 // wrong or no reply to the start sequence
	CauseMTU            Cause = 5
	CauseCharacteristic Cause = 6
	CauseStop           Cause = 7 // orderly
	CauseFlood          Cause = 8
	CausePairing        Cause = 9  // the patch demands encryption and is not paired
	CauseKey            Cause = 15 // a paired patch cannot encrypt: one side has lost the key
	CauseAdapterGone    Cause = 16
	CauseWedged         Cause = 17
	CauseNotOpenable    Cause = 18
	CauseConfiguration  Cause = 20
)

// ExitCode is the exit code of a child that stopped after reporting a cause. A
// panic exits with 2.
const ExitCode = 7

var causes = map[Cause]string{
	CauseDisconnected: "disconnected", CauseStalled: "stalled", CauseSetup: "set-up failed", CauseStart: "start refused",
	CauseMTU: "MTU too small", CauseCharacteristic: "characteristic missing", CauseStop: "stopped", CauseFlood: "flood", CausePairing: "pairing demanded",
	CauseKey:         "not encrypted",
	CauseAdapterGone: "adapter gone", CauseWedged: "adapter wedged", CauseNotOpenable: "adapter cannot be opened",
	CauseConfiguration: "bad configuration",
}

// String names the cause.
func (c Cause) String() string {
	if s, ok := causes[c]; ok {
		return s
	}
	return fmt.Sprintf("cause %d", uint8(c))
}

// Ends reports whether the cause ends the whole child.
func (c Cause) Ends() bool { return c >= CauseAdapterGone }
