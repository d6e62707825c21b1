//go:build linux

package radio

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	goble "github.com/go-ble/ble"
	"github.com/go-ble/ble/linux"
	"github.com/go-ble/ble/linux/hci"
	"github.com/go-ble/ble/linux/hci/cmd"
	"github.com/go-ble/ble/linux/hci/evt"

	"statnet/ecg/ble"
)

// adapter is the library's device. Calls of it are made in goroutines with
// recover; a panic is an error.
type adapter struct {
	dev     device
	hci     controller // beneath dev
	address ble.Address

	mu    sync.Mutex
	links map[*link]bool // that are up, for their reasons
}

// device connects and scans. Dial may be called for several patches at once.
type device interface {
	Dial(ctx context.Context, a goble.Addr) (goble.Client, error)
	Scan(ctx context.Context, allowDup bool, h goble.AdvHandler) error
}

// rawDevice is the library's device with a Dial of our own.
type rawDevice struct {
	*rawDialer[*hci.Conn]
	scanner *linux.Device
}

func (d rawDevice) Scan(ctx context.Context, allowDup bool, h goble.AdvHandler) error {
	return d.scanner.Scan(ctx, allowDup, h)
}

// controller is what a child uses of *hci.HCI.
type controller interface {
	Send(c hci.Command, r hci.CommandRP) error
	Done() <-chan bool
}

// guard calls f in a goroutine of its own and returns its error, or a panic as
// one.
func guard(f func() error) <-chan error {
	done := make(chan error, 1)
	go func() {
		defer func() {
			if r := recover(); r != nil {
				done <- fmt.Errorf("the Bluetooth library panicked: %v", r)
			}
		}()
		done <- f()
	}()
	return done
}

var errTimeout = errors.New("no answer")

// within waits for a guarded call.
func within(d time.Duration, done <-chan error) error {
	select {
	case err := <-done:
		return err
	case <-time.After(d):
		return fmt.Errorf("%w within %v", errTimeout, d)
	}
}

// open opens hciN, or the first adapter for ble.FirstAdapter.
func open(n int, timeout time.Duration) (*adapter, error) {
	a := &adapter{links: map[*link]bool{}}
	var dev *linux.Device
	dialer := newRawDialer[*hci.Conn]()
	opened := guard(func() (err error) {
		dev, err = linux.NewDeviceWithName("statnet", goble.OptDeviceID(n), goble.OptDisconnectHandler(a.disconnected),
			deliverConnections(dialer.conns)) // last: the library returns only the last option's error
		if err != nil {
			return err
		}
		return dialer.tap.insert(dev.HCI)
	})
	name := fmt.Sprintf("hci%d", n)
	if n == ble.FirstAdapter {
		name = "the first adapter"
	}
	if err := within(timeout, opened); err != nil {
		return nil, fmt.Errorf("open %s: %w", name, err)
	}
	a.dev, a.hci, dialer.hci = rawDevice{dialer, dev}, dev.HCI, dev.HCI
	go dialer.run()
	if b, err := net.ParseMAC(dev.Address().String()); err == nil && len(b) == 6 {
		a.address = ble.Address(b)
	}
	return a, nil
}

// gone is closed when the adapter is.
func (a *adapter) gone() <-chan bool { return a.hci.Done() }

// peer is an address as the library wants it.
func peer(a ble.Address, random bool) goble.Addr {
	mac := net.HardwareAddr(a[:])
	if random {
		return hci.RandomAddress{Addr: mac}
	}
	return mac
}

// probe asks the adapter for its address, to see whether it still answers.
func (a *adapter) probe() error {
	return within(probeTimeout, guard(func() error { return a.hci.Send(&cmd.ReadBDADDR{}, nil) }))
}

// track adds a link to those that disconnected looks through, or removes it.
func (a *adapter) track(l *link, on bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if on {
		a.links[l] = true
	} else {
		delete(a.links, l)
	}
}

// disconnected is called by the library right after it has closed one link's
// channel, before it looks at the next event: the link that is closed and has
// no reason yet is the one.
func (a *adapter) disconnected(e evt.DisconnectionComplete) {
	if len(e) < 4 {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	for l := range a.links {
		select {
		case <-l.closed:
			l.reason <- e.Reason()
			delete(a.links, l)
			return
		default:
		}
	}
}
