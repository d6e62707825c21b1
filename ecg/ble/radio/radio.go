//go:build linux

// Package radio is the child process that runs the Bluetooth library.
//
//	stdin ──Order──▶ Run ──▶ connector, one a patch ▶ Dial ▸ set up ▸ stream ─┐
//	fd 3  ◀──frames── writer ◀──queue, 4096──────── notifications ◀───────────┘
//
// The library, go-ble, is unmaintained. Any device in range can make it panic
// in goroutines where the panic cannot be recovered, and it hangs in calls that
// should honour their context (docs/ARCHITECTURE.md, "Bluetooth"). It therefore
// runs in a child process, and every call into it has a timeout. When a call
// hangs, [Run] reports the cause and returns, and the parent starts a new child
// within a second.
//
// The library imposes these rules:
//   - it is opened once in a process and never closed or restarted;
//   - a notification handler copies and pushes, nothing else: 16 notifications
//     wait, the next one is lost without an error;
//   - no GATT request while a patch streams: a pending one holds up everything;
//   - its Dial is not used: see rawDialer.
//
// The package decodes no notifications and knows no profiles. With Order.Kernel
// the library is only the GATT client, on a channel that the kernel connects
// and encrypts (kernel.go, bearer.go). Raw HCI cannot encrypt, so it cannot
// distinguish a patch from a device that impersonates one.
package radio

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"statnet/ecg/ble"
)

// Timers. Each bounds a call of the library that may hang.
const (
	openTimeout   = 2500 * time.Millisecond // the parent kills a child that is silent for 3 s
	absentAfter   = 4 * time.Second         // a patch that is waited for is reported as not reached
	setupTimeout  = 2 * time.Minute         // of all requests, with a start that is tried twice
	replyTimeout  = 30 * time.Second        // of a start command; Polar's SDK waits as long
	probeTimeout  = time.Second             // of a command to the adapter
	cancelTimeout = 35 * time.Second        // of a disconnection: out of range it takes the supervision timeout, up to 32 s
	stopTimeout   = time.Second             // orderly stop, all patches
	heartbeat     = 500 * time.Millisecond
)

// ExitError reports why the child stopped.
type ExitError struct {
	Cause ble.Cause
	Text  string
}

// Error implements error.
func (e *ExitError) Error() string { return fmt.Sprintf("radio child: %v: %s", e.Cause, e.Text) }

// child holds the state of the radio process.
type child struct {
	out    *queue
	kernel kernelStack // nil with raw HCI

	adapter *adapter

	once sync.Once
	over chan *ExitError // the first reason to end
}

// Run reads an order from in and writes frames to out. It returns nil after an
// orderly stop, when in ends or ctx is cancelled. If the radio fails, it writes
// the cause as the last frame and returns an [*ExitError]. The library may leak
// goroutines, so the caller must exit the process.
func Run(ctx context.Context, in io.Reader, out io.Writer) error {
	c := &child{out: newQueue(), over: make(chan *ExitError, 1)}
	w := startWriter(c.out, out)
	err := c.run(ctx, in)
	var exit *ExitError
	if errors.As(err, &exit) {
		c.out.pushEvent(ble.Frame{Kind: ble.KindExit, Cause: exit.Cause, Text: sanitise(exit.Text)})
	}
	w.finish()
	return err
}

func (c *child) run(ctx context.Context, in io.Reader) error {
	order, err := ble.ReadOrder(in)
	if err != nil {
		return &ExitError{ble.CauseConfiguration, err.Error()}
	}
	if err := c.openAdapter(ctx, order); err != nil {
		return &ExitError{ble.CauseNotOpenable, err.Error()}
	}
	if err := dropCapabilities(); err != nil {
		return &ExitError{ble.CauseNotOpenable, err.Error()}
	}
	return c.serve(ctx, in, order)
}

// serve carries out the order on an open adapter.
func (c *child) serve(ctx context.Context, in io.Reader, order ble.Order) error {
	c.out.pushEvent(ble.Frame{Kind: ble.KindHello, Version: ble.Version, Adapter: uint8(c.adapter.number),
		Address: c.adapter.address, Patches: uint16(len(order.Patches))})
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	messages := make(chan ble.Message)
	go c.readParent(ctx, in, messages, cancel)
	go c.awaitAdapter()
	go c.awaitHang(ctx)
	if order.Mode == ble.ModeScan {
		return c.scan(ctx)
	}
	return c.stream(ctx, order, messages)
}

// fail stops the child. Only the first cause is reported.
func (c *child) fail(cause ble.Cause, format string, args ...any) {
	c.once.Do(func() { c.over <- &ExitError{cause, fmt.Sprintf(format, args...)} })
}

// readParent forwards the parent's messages, and calls cancel when its pipe
// closes.
func (c *child) readParent(ctx context.Context, in io.Reader, messages chan<- ble.Message, cancel func()) {
	for {
		m, err := ble.ReadMessage(in)
		if errors.Is(err, ble.ErrOrder) {
			c.fail(ble.CauseConfiguration, "%v", err)
			return
		}
		if err != nil {
			cancel() // the parent is gone
			return
		}
		select {
		case messages <- m:
		case <-ctx.Done():
			return
		}
	}
}

// awaitAdapter ends the child when the adapter is gone: the library does not
// end its connections, and panics at the next call.
func (c *child) awaitAdapter() {
	<-c.adapter.gone()
	c.fail(ble.CauseAdapterGone, "the adapter does not answer any more (unplugged, or taken by another program)")
}
