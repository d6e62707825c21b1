package hcidev

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"time"
)

const (
	// supervisionTimeout is how long a link outlasts its last packet, and equals the time for which
	// a gateway waits for data. The kernel's 420 ms are too short when a body comes between patch
	// and adapter.
	supervisionTimeout = 10 * time.Second

	watchdogWait = pollInterval + time.Second
	watchdogPoll = 100 * time.Millisecond
)

// Numbers of the kernel's management interface (BlueZ, doc/mgmt-api.txt).
const (
	readDefaultSystemConfig = 0x004b
	setDefaultSystemConfig  = 0x004c
	maxSystemConfig         = 512 // bytes

	timeoutType = 0x1a
	timeoutSize = 2
	timeoutUnit = 10 * time.Millisecond
)

// timeoutEntry is the supervision timeout in a system configuration: type, length and value.
var timeoutEntry = binary.LittleEndian.AppendUint16([]byte{timeoutType, 0, timeoutSize}, uint16(supervisionTimeout/timeoutUnit))

// errUnavailable reports an adapter that is starting, gone, or taken by another program.
var errUnavailable = errors.New("the adapter is not available")

// setTimeout gives new links the supervision timeout, unless a patch asks for another. It needs
// CAP_NET_ADMIN, and sends nothing to the controller.
func (d Device) setTimeout() error {
	_, err := d.manage(setDefaultSystemConfig, timeoutEntry, 0)
	return err
}

// lacksTimeout reports whether the adapter is known to have another supervision timeout.
func (d Device) lacksTimeout() bool {
	config, err := d.manage(readDefaultSystemConfig, nil, maxSystemConfig)
	return err == nil && !bytes.Contains(config, timeoutEntry)
}

// AwaitTimeout returns when the adapter has a supervision timeout of 10 s. Call it before
// connecting or pairing, because the kernel then copies the adapter's value to the patch, and keeps
// that copy for later links. Root sets the value itself, and any other caller waits for the
// watchdog. It gives up after 3 s, because a link with a short timeout is better than none.
func (d Device) AwaitTimeout(ctx context.Context) { awaitTimeout(ctx, d) }

func awaitTimeout(ctx context.Context, c controller) {
	for waited := time.Duration(0); waited < watchdogWait && c.lacksTimeout(); waited += watchdogPoll {
		if c.setTimeout() == nil || !sleep(ctx, watchdogPoll) {
			return
		}
	}
}
