//go:build linux

package radio

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	goble "github.com/go-ble/ble"
	"github.com/go-ble/ble/linux/gatt"
	"github.com/go-ble/ble/linux/hci"
	"github.com/go-ble/ble/linux/hci/cmd"

	"statnet/ecg/ble"
)

const (
	connectTimeout = 4 * time.Second  // from a patch's advertisement to its connection
	commandTimeout = 2 * time.Second  // of a command to the controller
	rescanEvery    = 30 * time.Second // a scan is restarted, which shows that the controller answers

	// The controller listens for 30 ms in every 60 ms, in units of 0.625 ms.
	scanInterval, scanWindow = 0x60, 0x30
)

// rawClient is a connection over raw HCI, which cannot pair.
type rawClient struct {
	goble.Client
	askedToPair *atomic.Bool // the patch has sent a Security Request
}

// rawDialer connects over raw HCI, in place of the library's Dial. A controller
// makes one connection at a time, so the dialer scans for all wanted patches at
// once and connects only to one that it has just heard, as the kernel does.
//
//	Dial, of any patch ▸ wanted ─▶ scan ▸ heard ▸ stop the scan ▸ connect ─▶ result
type rawDialer[C goble.Conn] struct {
	hci     controller
	tap     *tap
	conns   chan C        // connections that the library has made
	changed chan struct{} // holds a token if wanted has changed
	heard   chan target   // a wanted patch that advertises

	mu     sync.Mutex
	wanted map[target]chan dialResult // guarded by mu
}

type dialResult struct {
	client goble.Client
	err    error
}

func newRawDialer[C goble.Conn]() *rawDialer[C] {
	d := &rawDialer[C]{conns: make(chan C, 1), changed: make(chan struct{}, 1), heard: make(chan target, 1), wanted: map[target]chan dialResult{}}
	d.tap = newTap(d.hear)
	return d
}

// Dial waits until the patch is connected, an attempt to connect has failed, or
// ctx ends. Calls for different patches may run at once. An error that wraps
// errTimeout means that the controller does not answer.
func (d *rawDialer[C]) Dial(ctx context.Context, a goble.Addr) (goble.Client, error) {
	mac, err := net.ParseMAC(a.String())
	if err != nil || len(mac) != 6 {
		return nil, hci.ErrInvalidAddr
	}
	t, result := target{address: ble.Address(mac)}, make(chan dialResult, 1)
	_, t.random = a.(hci.RandomAddress)
	d.mu.Lock()
	d.wanted[t] = result
	d.mu.Unlock()
	select {
	case d.changed <- struct{}{}:
	default:
	}
	select {
	case r := <-result:
		return r.client, r.err
	case <-ctx.Done():
		d.finish(t, dialResult{err: ctx.Err()})
		r := <-result // the connection, if it came first
		return r.client, r.err
	}
}

// finish ends the Dial of a patch, and reports whether there was one.
func (d *rawDialer[C]) finish(t target, r dialResult) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	result, ok := d.wanted[t]
	if ok {
		delete(d.wanted, t)
		result <- r
	}
	return ok
}

// hear forwards the advertisement of a wanted patch. If it has to drop one, the
// next scan receives it again.
func (d *rawDialer[C]) hear(t target) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.wanted[t] != nil {
		select {
		case d.heard <- t:
		default:
		}
	}
}

// anyWanted returns one of the wanted patches.
func (d *rawDialer[C]) anyWanted() (t target, ok bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for t := range d.wanted {
		return t, true
	}
	return t, false
}

// run serves calls of Dial until the adapter is gone.
func (d *rawDialer[C]) run() {
	for {
		select {
		case <-d.changed:
		case <-d.hci.Done():
			return
		}
		for t, ok := d.anyWanted(); ok; t, ok = d.anyWanted() {
			if err := d.serveNext(); err != nil {
				d.finish(t, dialResult{err: err})
			}
		}
	}
}

// serveNext scans until a wanted patch is heard, and connects to it. Its error is
// that of the scan.
func (d *rawDialer[C]) serveNext() error {
	t, ok, err := d.scan()
	if !ok || err != nil {
		return err
	}
	client, err := d.connect(t)
	if !d.finish(t, dialResult{client, err}) && err == nil {
		guard(client.Conn().Close)
	}
	return nil
}

// scan listens passively until a wanted patch is heard. The controller reports each
// device once in a scan, so a scan also ends when another patch is wanted.
func (d *rawDialer[C]) scan() (t target, ok bool, err error) {
	discard(d.heard)
	discard(d.changed)
	if err := d.send(&cmd.LESetScanParameters{LEScanInterval: scanInterval, LEScanWindow: scanWindow}); err != nil {
		return t, false, fmt.Errorf("set up the scan: %w", err)
	}
	if err := d.send(&cmd.LESetScanEnable{LEScanEnable: 1, FilterDuplicates: 1}); err != nil {
		return t, false, fmt.Errorf("start the scan: %w", err)
	}
	select {
	case t = <-d.heard:
		ok = true
	case <-d.changed:
	case <-time.After(rescanEvery):
	case <-d.hci.Done():
		return t, false, errAdapterGone
	}
	if err := d.send(&cmd.LESetScanEnable{}); err != nil {
		return t, false, fmt.Errorf("stop the scan: %w", err)
	}
	return t, ok, nil
}

var errAdapterGone = errors.New("the adapter is gone")

// connect makes a connection with 30 to 50 ms interval and a supervision timeout of [ble.MaxSilence].
func (d *rawDialer[C]) connect(t target) (goble.Client, error) {
	create := &cmd.LECreateConnection{LEScanInterval: scanInterval, LEScanWindow: scanWindow, PeerAddress: t.address,
		ConnIntervalMin: 0x18, ConnIntervalMax: 0x28, SupervisionTimeout: uint16(ble.MaxSilence / (10 * time.Millisecond))}
	slices.Reverse(create.PeerAddress[:])
	if t.random {
		create.PeerAddressType = 1
	}
	discard(d.tap.failed)
	if err := d.send(create); err != nil {
		return nil, err
	}
	client, err := d.awaitConnection(connectTimeout)
	if !errors.Is(err, errTimeout) {
		return client, err
	}
	// The controller answers a cancellation with a failed connection, unless the
	// connection has just been made.
	if err := d.send(&cmd.LECreateConnectionCancel{}); err != nil && !errors.Is(err, hci.ErrDisallowed) {
		return nil, fmt.Errorf("cancel the connection: %w", err)
	}
	client, err = d.awaitConnection(commandTimeout)
	if errors.Is(err, hci.ErrConnID) {
		err = fmt.Errorf("it advertises, but did not connect within %v", connectTimeout)
	}
	return client, err
}

func (d *rawDialer[C]) awaitConnection(limit time.Duration) (goble.Client, error) {
	select {
	case conn := <-d.conns:
		client, err := gatt.NewClient(&rawConn{Conn: conn})
		return &rawClient{client, d.tap.newest()}, err
	case status := <-d.tap.failed:
		return nil, hci.ErrCommand(status)
	case <-time.After(limit):
		return nil, fmt.Errorf("%w within %v", errTimeout, limit)
	}
}

func (d *rawDialer[C]) send(c hci.Command) error {
	select {
	case <-d.hci.Done():
		return errAdapterGone
	default:
		return within(commandTimeout, guard(func() error { return d.hci.Send(c, nil) }))
	}
}

// discard empties a channel with room for one value.
func discard[T any](c <-chan T) {
	select {
	case <-c:
	default:
	}
}
