package patch

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"time"

	"statnet/config"
	"statnet/ecg/ble"
	"statnet/ecg/ble/bluez"
	"statnet/ecg/ble/hcidev"
	"statnet/roles/gateway/intake/bluetooth"
)

// adapter is an adapter that bluetoothd manages.
type adapter struct {
	daemon
	name    string // hciN; empty if raw HCI takes the first adapter that it can open
	address ble.Address
}

// daemon is what the commands use of *bluez.Adapter.
type daemon interface {
	io.Closer
	State(ctx context.Context) (bluez.State, error)
	Devices(ctx context.Context) ([]bluez.Device, error)
	Pairing(address ble.Address) (bluez.Method, error)
	Pair(ctx context.Context, address ble.Address, allowLegacy bool) (bluez.Bond, error)
}

func openAdapter(ctx context.Context, name string) (adapter, error) {
	a, err := bluez.Open(ctx, name)
	if err != nil {
		return adapter{}, err
	}
	return adapter{a, a.Name(), a.Address}, nil
}

// stack is how one command reaches the adapter. Its daemon is nil with raw HCI, and also if the
// kernel stack was demanded and is not available, which the radio child then reports.
type stack struct {
	adapter
	kernel bool
}

// selectStack follows --stack and node.yaml. Without either it uses the kernel stack if bluetoothd
// manages the adapter. The caller closes the result.
func (r radio) selectStack(ctx context.Context, s settings) stack {
	if s.stack != config.StackHCI {
		if a, err := r.open(ctx, s.adapter); err == nil {
			return stack{a, true}
		}
	}
	return stack{adapter{name: hcidev.Resolve(s.adapter)}, s.stack == config.StackKernel}
}

func (s stack) close() {
	if s.daemon != nil {
		_ = s.Close()
	}
}

func (s stack) order(mode string, patches ...ble.OrderPatch) ble.Order {
	return ble.Order{Version: ble.Version, Mode: mode, Adapter: s.name, Kernel: s.kernel, Patches: patches}
}

// listBonds returns the bonded devices.
func (s stack) listBonds(ctx context.Context) ([]bluez.Device, error) {
	if s.daemon == nil {
		return nil, nil
	}
	devices, err := s.Devices(ctx)
	if err != nil {
		return nil, &bluetooth.EndError{Cause: ble.CauseNotOpenable, Text: err.Error()}
	}
	return slices.DeleteFunc(devices, func(d bluez.Device) bool { return !d.Bonded }), nil
}

// markBonds notes which of the scanned devices are paired, and which could be.
func (s stack) markBonds(ctx context.Context, devices []Device) error {
	bonds, err := s.listBonds(ctx)
	for i, d := range devices {
		devices[i].Paired = slices.ContainsFunc(bonds, func(b bluez.Device) bool { return b.Address.String() == d.Address })
		devices[i].pairable = s.kernel && !devices[i].Paired
	}
	return err
}

// testPatch tests a patch, using its bond if there is one. If typeOfBond is set, the bond also
// decides the address type. If the radio does not run, the error is also recorded in the trial.
func (r radio) testPatch(ctx context.Context, s stack, patch ble.OrderPatch, typeOfBond bool, p ble.Profile, length time.Duration, progress io.Writer) (Trial, error) {
	bonds, err := s.listBonds(ctx)
	if err != nil {
		return Trial{}, err
	}
	var method bluez.Method
	if i := slices.IndexFunc(bonds, func(d bluez.Device) bool { return d.Address == patch.Address }); i >= 0 {
		patch.Paired = true
		method, _ = s.Pairing(patch.Address) // unknown without root
		if typeOfBond {
			patch.Random = bonds[i].Random
		}
	}
	t, err := Try(ctx, r.run(s.order(ble.ModeStream, patch)), length, p, patch.Address, progress)
	t.Stack, t.Encrypted, t.Pairing, t.System = config.StackHCI, t.Connected && patch.Paired, method, s.describeSystem(ctx)
	if s.kernel {
		t.Stack = config.StackKernel
	}
	if end := new(bluetooth.EndError); errors.As(err, &end) {
		t.Error = end.Error()
	}
	return t, err
}

func (s stack) describeSystem(ctx context.Context) System {
	system := readSystem("/", cmp.Or(s.name, "hci0"))
	if s.daemon != nil {
		state, _ := s.State(ctx) // the report is useful without the version
		system.BlueZ = state.BlueZ
	}
	return system
}
