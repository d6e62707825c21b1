// Package bluez uses a Bluetooth adapter that stays under the control of the Linux kernel and
// bluetoothd.
//
//	Adapter ──D-Bus──▶ bluetoothd ──keys──▶ kernel ══ encrypted link ══ patch
//	Channel ──L2CAP socket, channel 4─────────▲
//
// D-Bus carries scanning, pairing and the list of bonds. A patch's values travel only on a Channel.
package bluez

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/godbus/dbus/v5"

	"statnet/ecg/ble"
	"statnet/ecg/ble/hcidev"
)

const (
	adapterInterface = "org.bluez.Adapter1"
	deviceInterface  = "org.bluez.Device1"

	// callTimeout bounds every call but Pair. The slowest is Disconnect, which takes 2 s.
	callTimeout = 5 * time.Second
	busyPause   = 50 * time.Millisecond
)

// Reasons why an adapter cannot be used.
var (
	ErrNoDaemon   = errors.New("bluetoothd is not running")
	ErrNoAdapter  = errors.New("bluetoothd has no such adapter")
	ErrPoweredOff = errors.New("the adapter is powered off")
)

// Adapter is one adapter that bluetoothd manages. Its methods may be called concurrently.
type Adapter struct {
	Number  int // N of hciN
	Address ble.Address

	bus   bus
	path  dbus.ObjectPath
	store string // bluetoothd's directory of keys
	dial  func(ctx context.Context, from, to ble.Address, random, encrypt bool) (*Channel, error)

	awaitTimeout func(hcidev.Device, context.Context) // the supervision timeout
}

// State is the current state of an adapter.
type State struct {
	Powered  bool
	Pairable bool
	BlueZ    string // version, such as "5.66"; empty if main.conf overrides the device ID
}

// Open returns the adapter with a name or an address, or the one that [ble.FirstAdapter] or
// [ble.NewestAdapter] selects. It changes nothing and never starts bluetoothd. The caller closes the adapter.
func Open(ctx context.Context, adapter string) (*Adapter, error) {
	b, err := connectBus(ctx)
	if err != nil {
		return nil, err
	}
	a, err := findAdapter(ctx, b, adapter, hcidev.Device.Blocked)
	if err != nil {
		_ = b.Close()
	}
	return a, err
}

func findAdapter(ctx context.Context, b bus, adapter string, isBlocked func(hcidev.Device) bool) (*Adapter, error) {
	a := &Adapter{Number: -1, bus: b, store: "/var/lib/bluetooth", dial: dialChannel, awaitTimeout: hcidev.Device.AwaitTimeout}
	all, err := a.listObjects(ctx)
	if err != nil {
		return nil, err
	}
	if address, err := ble.ParseAddress(adapter); err == nil {
		adapter = address.String()
	}
	isRule := adapter == ble.FirstAdapter || adapter == ble.NewestAdapter
	rank := func(number int) int { // the lowest wins
		if adapter == ble.NewestAdapter && !isBlocked(hcidev.Device(number)) {
			return -number - 1
		}
		return number
	}
	var present []string
	for path, o := range all {
		name := strings.TrimPrefix(string(path), "/org/bluez/")
		number, named := ble.AdapterNumber(name)
		address, ok := addressOf(o[adapterInterface])
		if !named || !ok {
			continue
		}
		present = append(present, fmt.Sprintf("%s (%s)", address, name))
		if (isRule || adapter == name || adapter == address.String()) && (a.Number < 0 || rank(number) < rank(a.Number)) {
			a.Number, a.Address, a.path = number, address, path
		}
	}
	switch {
	case len(present) == 0:
		return nil, ErrNoAdapter
	case a.Number < 0:
		slices.Sort(present)
		return nil, fmt.Errorf("%w: %s; it has %s", ErrNoAdapter, adapter, strings.Join(present, ", "))
	}
	return a, nil
}

// Close ends the connection to bluetoothd. Open channels are not affected.
func (a *Adapter) Close() error { return a.bus.Close() }

// Name returns hciN.
func (a *Adapter) Name() string { return fmt.Sprintf("hci%d", a.Number) }

// State reads the adapter's state. It returns ErrNoAdapter if another adapter has taken its number.
func (a *Adapter) State(ctx context.Context) (State, error) {
	all, err := a.listObjects(ctx)
	if err != nil {
		return State{}, err
	}
	p := all[a.path][adapterInterface]
	if address, _ := addressOf(p); p == nil || address != a.Address {
		return State{}, ErrNoAdapter
	}
	return State{Powered: get[bool](p, "Powered"), Pairable: get[bool](p, "Pairable"), BlueZ: parseVersion(get[string](p, "Modalias"))}, nil
}

// BlueZ's default device ID ends with its major and minor version, one byte each.
var deviceID = regexp.MustCompile(`^usb:v1D6Bp0246d([0-9A-F]{4})$`)

func parseVersion(modalias string) string {
	m := deviceID.FindStringSubmatch(modalias)
	if m == nil {
		return ""
	}
	v, _ := strconv.ParseUint(m[1], 16, 16) // the pattern allows nothing else
	return fmt.Sprintf("%d.%d", v>>8, v&0xff)
}

// PowerOn powers the adapter on if it is off. It returns ErrPoweredOff if bluetoothd refuses, as it
// does while rfkill blocks the adapter.
func (a *Adapter) PowerOn(ctx context.Context) error {
	if s, err := a.State(ctx); err != nil || s.Powered {
		return err
	}
	if err := a.set(ctx, "Powered", true); err != nil {
		return fmt.Errorf("%w: %w", ErrPoweredOff, err)
	}
	return nil
}

// SetPairable decides whether the adapter may create bonds.
func (a *Adapter) SetPairable(ctx context.Context, pairable bool) error {
	return a.set(ctx, "Pairable", pairable)
}

// set changes a property of the adapter. bluetoothd is busy while it changes the same property
// itself, as it does at its start and whenever an agent comes or goes.
func (a *Adapter) set(ctx context.Context, property string, value bool) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	for {
		err := a.call(ctx, a.path, "org.freedesktop.DBus.Properties.Set", adapterInterface, property, dbus.MakeVariant(value))
		if err == nil {
			return nil
		}
		if !isError(err, "org.bluez.Error.Busy") || pause(ctx, busyPause) != nil {
			return fmt.Errorf("set %s of %s to %t: %w", property, a.Name(), value, err)
		}
	}
}
