package bluez

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/godbus/dbus/v5"

	"statnet/ecg/ble"
)

// scanInterval is the time between two listings of the devices during a scan.
const scanInterval = 500 * time.Millisecond

// Device is a device that bluetoothd knows. The device itself chooses Name and Services.
type Device struct {
	Address   ble.Address // its identity address once it is bonded
	Random    bool
	Name      string
	Services  []ble.UUID
	RSSI      int  // dBm, if Heard
	Heard     bool // it has advertised during the current scan
	Connected bool
	Bonded    bool

	path dbus.ObjectPath // empty if bluetoothd does not know the device
	held bool            // bluetoothd's own GATT client has the attribute channel
}

func parseDevice(path dbus.ObjectPath, p properties) (Device, bool) {
	d := Device{path: path, Random: get[string](p, "AddressType") == "random", Name: get[string](p, "Name"),
		RSSI: int(get[int16](p, "RSSI")), Connected: get[bool](p, "Connected"), held: get[bool](p, "ServicesResolved")}
	_, d.Heard = p["RSSI"]
	// Paired is also true after a pairing whose key is not stored. BlueZ before 5.65 has no Bonded.
	_, hasBonded := p["Bonded"]
	d.Bonded = get[bool](p, "Bonded") || !hasBonded && get[bool](p, "Paired")
	for _, text := range get[[]string](p, "UUIDs") {
		if short, ok := strings.CutSuffix(text, "-0000-1000-8000-00805f9b34fb"); ok && strings.HasPrefix(short, "0000") {
			text = short[4:] // the only spelling that ParseUUID accepts for an assigned number
		}
		if u, err := ble.ParseUUID(text); err == nil {
			d.Services = append(d.Services, u)
		}
	}
	var ok bool
	d.Address, ok = addressOf(p)
	return d, ok
}

// Devices lists the adapter's devices, in no particular order.
func (a *Adapter) Devices(ctx context.Context) (devices []Device, err error) {
	all, err := a.listObjects(ctx)
	for path, o := range all {
		p := o[deviceInterface]
		if d, ok := parseDevice(path, p); ok && get[dbus.ObjectPath](p, "Adapter") == a.path {
			devices = append(devices, d)
		}
	}
	return devices, err
}

// findDevice returns a device that matches, preferably a bonded one, or the zero Device.
func (a *Adapter) findDevice(ctx context.Context, matches func(Device) bool) (found Device, err error) {
	devices, err := a.Devices(ctx)
	for _, d := range devices {
		if matches(d) && !found.Bonded {
			found = d
		}
	}
	return found, err
}

func (a *Adapter) deviceAt(ctx context.Context, address ble.Address) (Device, error) {
	return a.findDevice(ctx, func(d Device) bool { return d.Address == address })
}

// Bonded reports whether the adapter has a stored key for an identity address.
func (a *Adapter) Bonded(ctx context.Context, address ble.Address) (bool, error) {
	d, err := a.deviceAt(ctx, address)
	return d.Bonded, err
}

// RemoveBond deletes the keys of a device and ends its link. It reports whether there was a bond.
func (a *Adapter) RemoveBond(ctx context.Context, address ble.Address) (removed bool, err error) {
	d, err := a.deviceAt(ctx, address)
	if err != nil || !d.Bonded {
		return false, err
	}
	err = a.removeDevice(ctx, d)
	return err == nil, err
}

func (a *Adapter) removeDevice(ctx context.Context, d Device) error {
	err := a.call(ctx, a.path, adapterInterface+".RemoveDevice", d.path)
	if err != nil && !isError(err, "org.bluez.Error.DoesNotExist") {
		return fmt.Errorf("remove the bond with %s: %w", d.Address, err)
	}
	return nil
}

// Scan calls report for every device in range, twice a second, until ctx ends or report returns
// false; neither is an error. Links of other programs are not interrupted.
func (a *Adapter) Scan(ctx context.Context, report func(Device) bool) error {
	err := a.call(ctx, a.path, adapterInterface+".SetDiscoveryFilter", map[string]any{"Transport": "le"})
	if err == nil {
		err = a.call(ctx, a.path, adapterInterface+".StartDiscovery")
	}
	if err == nil {
		err = a.reportDevices(ctx, report)
		_ = a.call(context.WithoutCancel(ctx), a.path, adapterInterface+".StopDiscovery") // Close stops it too
	}
	if err != nil && ctx.Err() == nil {
		return fmt.Errorf("scan with %s: %w", a.Name(), err)
	}
	return nil
}

func (a *Adapter) reportDevices(ctx context.Context, report func(Device) bool) error {
	for pause(ctx, scanInterval) == nil {
		devices, err := a.Devices(ctx)
		if err != nil {
			return err
		}
		for _, d := range devices {
			if (d.Heard || d.Connected) && !report(d) {
				return nil
			}
		}
	}
	return nil
}
