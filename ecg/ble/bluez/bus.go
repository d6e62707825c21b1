package bluez

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/godbus/dbus/v5"

	"statnet/ecg/ble"
)

// bus calls methods of bluetoothd.
type bus interface {
	// Call stores the method's result in result, unless that is nil.
	Call(ctx context.Context, path dbus.ObjectPath, method string, result any, args ...any) error
	Close() error
}

// systemBus is a private connection to the system bus, so bluetoothd ends its discovery and
// unregisters its agent when it closes, even if the process is killed.
type systemBus struct {
	conn   *dbus.Conn
	cancel func()
}

func connectBus(ctx context.Context) (bus, error) {
	// The library closes a connection when its context ends. ctx must bound only the handshake.
	lifetime, cancel := context.WithCancel(context.WithoutCancel(ctx))
	handshake, done := context.WithTimeout(ctx, callTimeout)
	defer done()
	defer context.AfterFunc(handshake, cancel)()
	conn, err := dbus.ConnectSystemBus(dbus.WithContext(lifetime))
	if err != nil {
		cancel()
		return nil, fmt.Errorf("%w: connect to D-Bus: %v", ErrNoDaemon, err)
	}
	return systemBus{conn, cancel}, nil
}

func (b systemBus) Call(ctx context.Context, path dbus.ObjectPath, method string, result any, args ...any) error {
	call := b.conn.Object("org.bluez", path).CallWithContext(ctx, method, dbus.FlagNoAutoStart, args...)
	if call.Err != nil || result == nil {
		return call.Err
	}
	return call.Store(result)
}

func (b systemBus) Close() error {
	defer b.cancel()
	return b.conn.Close()
}

// call calls a method without a result, within callTimeout.
func (a *Adapter) call(ctx context.Context, path dbus.ObjectPath, method string, args ...any) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	return a.bus.Call(ctx, path, method, nil, args...)
}

type (
	properties = map[string]dbus.Variant
	objects    = map[dbus.ObjectPath]map[string]properties // by path and interface
)

func (a *Adapter) listObjects(ctx context.Context) (all objects, err error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	err = a.bus.Call(ctx, "/", "org.freedesktop.DBus.ObjectManager.GetManagedObjects", &all)
	switch {
	case isError(err, "org.freedesktop.DBus.Error.ServiceUnknown", "org.freedesktop.DBus.Error.NameHasNoOwner"):
		return nil, ErrNoDaemon
	case err != nil:
		return nil, fmt.Errorf("query bluetoothd: %w", err)
	}
	return all, nil
}

// isError reports whether err is a D-Bus error with one of these names.
func isError(err error, names ...string) bool {
	var e dbus.Error
	return errors.As(err, &e) && slices.Contains(names, e.Name)
}

// get returns a property, or the zero value if it is absent or has another type.
func get[T any](p properties, name string) T {
	v, _ := p[name].Value().(T)
	return v
}

func addressOf(p properties) (ble.Address, bool) {
	a, err := ble.ParseAddress(get[string](p, "Address"))
	return a, err == nil
}

// pause waits for d, or returns the error of ctx if that ends first.
func pause(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
	return ctx.Err()
}
