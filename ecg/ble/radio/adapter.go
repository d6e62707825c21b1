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
	"statnet/ecg/ble/hcidev"
)

// adapter wraps the library's device. Every call into it runs under guard,
// which turns a panic into an error.
type adapter struct {
	dev     device
	hci     controller // beneath dev
	number  int        // N of hciN; 0 if the library has chosen the adapter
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

// open takes an adapter by raw HCI.
func open(name string, timeout time.Duration) (*adapter, error) {
	n, found := ble.AdapterNumber(hcidev.Resolve(name))
	switch {
	case name == ble.FirstAdapter:
		n, name = -1, "the first adapter"
	case !found:
		return nil, fmt.Errorf("open %s: no such adapter", name)
	}
	a := &adapter{number: max(n, 0), links: map[*link]bool{}}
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

// probe sends the controller a command, to see whether it still answers.
func (a *adapter) probe() error {
	if k, ok := a.hci.(kernelController); ok {
		return k.Probe(context.Background())
	}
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
