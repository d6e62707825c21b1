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

// adapter wraps the library's device. Every call into it runs under guard,
// which turns a panic into an error.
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

// rawDevice is the library's device with its Dial replaced by [rawDialer].
type rawDevice struct {
	*rawDialer[*hci.Conn]
	scanner *linux.Device
}

func (d rawDevice) Scan(ctx context.Context, allowDup bool, h goble.AdvHandler) error {
	return d.scanner.Scan(ctx, allowDup, h)
}

// controller is the subset of *hci.HCI that the child uses.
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

// within returns the result of a guarded call, or errTimeout after d.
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

// gone returns a channel that is closed when the adapter is lost.
func (a *adapter) gone() <-chan bool { return a.hci.Done() }

// peerAddress converts an address to the library's type.
func peerAddress(a ble.Address, random bool) goble.Addr {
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

// track adds a link to the set that disconnected searches, or removes it.
func (a *adapter) track(l *link, on bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if on {
		a.links[l] = true
	} else {
		delete(a.links, l)
	}
}

// disconnected passes a disconnection's reason to its link. The library calls
// it right after closing that link's channel and before the next event, so the
// link is the only closed one without a reason.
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
