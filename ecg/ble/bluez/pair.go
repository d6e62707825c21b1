package bluez

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"github.com/godbus/dbus/v5"

	"statnet/ecg/ble"
	"statnet/ecg/ble/hcidev"
)

const (
	agentPath = dbus.ObjectPath("/statnet/agent")

	retryPause   = 500 * time.Millisecond
	storeTimeout = 2 * time.Second // for bluetoothd to write a new key
	storePoll    = 100 * time.Millisecond
)

// ErrLegacy reports a key from legacy pairing that the caller did not allow.
var ErrLegacy = errors.New("the key is from legacy pairing")

// Bond is the result of pairing.
type Bond struct {
	Device   // with its identity address
	Method   Method
	Existing bool // the bond existed and was kept
}

// Pair creates a bond with the device that advertises at an address, waiting for it until ctx ends.
// It needs root, see Pairing.
//
// An existing bond is replaced only if the patch refuses its key, or the link is unencrypted or has a short key.
// A new bond is removed again unless Pair succeeds. In every case the adapter is left not pairable.
func (a *Adapter) Pair(ctx context.Context, address ble.Address, allowLegacy bool) (b Bond, err error) {
	if _, err := os.ReadDir(a.store); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return Bond{}, fmt.Errorf("read bluetoothd's keys: %w", err)
	}
	defer func() { err = errors.Join(err, a.SetPairable(context.WithoutCancel(ctx), false)) }()
	if err := a.PowerOn(ctx); err != nil {
		return Bond{}, err
	}
	if b, err = a.checkExistingBond(ctx, address, allowLegacy); err != nil || b.Existing {
		return b, err
	}
	for {
		d, err := a.discover(ctx, address)
		if err != nil {
			return Bond{}, err
		}
		b, err := a.createBond(ctx, d, allowLegacy)
		linkLost := isError(err, "org.bluez.Error.ConnectionAttemptFailed", "org.bluez.Error.AuthenticationCanceled")
		if !linkLost || pause(ctx, retryPause) != nil {
			return b, err
		}
	}
}

// checkExistingBond returns a bond that works, and removes one whose key the patch refuses. Pairing
// again unconditionally would destroy a good bond, because many patches refuse a second pairing.
func (a *Adapter) checkExistingBond(ctx context.Context, address ble.Address, allowLegacy bool) (Bond, error) {
	d, err := a.deviceAt(ctx, address)
	if err != nil || !d.Bonded {
		return Bond{}, err
	}
	switch err := a.tryKey(ctx, d); {
	case errors.Is(err, ErrKeyRefused), errors.Is(err, ErrNotEncrypted), errors.Is(err, ErrShortKey):
		return Bond{}, a.removeDevice(ctx, d)
	case errors.Is(err, ErrNoBond):
		return Bond{}, nil
	case err != nil:
		return Bond{Existing: true}, err
	}
	method, err := a.checkMethod(d, allowLegacy)
	return Bond{Device: d, Method: method, Existing: true}, err
}

// tryKey connects with the stored key. A patch that stays connected to another program, which is
// usually the gateway, counts as accepting it.
func (a *Adapter) tryKey(ctx context.Context, d Device) error {
	for wasConnected, wasRefused := false, false; ; {
		c, err := a.Connect(ctx, d.Address, d.Random, true)
		switch {
		case err == nil:
			_ = c.Close()
			return nil
		case ctx.Err() != nil:
			return ErrNotReached
		case errors.Is(err, ErrKeyRefused) && !wasRefused:
			wasRefused = true // a disconnection by another program looks the same, and must not cost the bond
		case errors.Is(err, ErrBusy):
			now, _ := a.deviceAt(ctx, d.Address) // the next Connect reports a failure
			if wasConnected && now.Connected {
				return nil
			}
			wasConnected = now.Connected
		case !errors.Is(err, ErrNotReached):
			return err
		}
		_ = pause(ctx, retryPause) // the next Connect reports the end of ctx
	}
}

// discover scans until the device is in range.
func (a *Adapter) discover(ctx context.Context, address ble.Address) (found Device, err error) {
	err = a.Scan(ctx, func(d Device) bool {
		if d.Address == address {
			found = d
		}
		return found.path == ""
	})
	if err == nil && found.path == "" {
		err = ErrNotReached
	}
	return found, err
}

// createBond pairs once and checks the result.
func (a *Adapter) createBond(ctx context.Context, d Device, allowLegacy bool) (b Bond, err error) {
	cleanup := context.WithoutCancel(ctx)
	a.awaitTimeout(hcidev.Device(a.Number), ctx)
	if err = a.runPairing(ctx, d); err == nil {
		b, err = a.checkNewBond(cleanup, d, allowLegacy)
	}
	if err != nil {
		return Bond{}, errors.Join(err, a.removeDevice(cleanup, d))
	}
	// bluetoothd would keep the attribute channel. If this fails, the next Connect ends the link.
	_ = a.call(cleanup, d.path, deviceInterface+".Disconnect")
	return b, nil
}

// runPairing pairs by Just Works, because a patch has neither display nor keys. bluetoothd needs a
// registered agent for it, but does not call the agent of a pairing that this side began.
func (a *Adapter) runPairing(ctx context.Context, d Device) error {
	cleanup := context.WithoutCancel(ctx)
	if err := a.call(ctx, "/org/bluez", "org.bluez.AgentManager1.RegisterAgent", agentPath, "NoInputNoOutput"); err != nil {
		return fmt.Errorf("register a pairing agent: %w", err)
	}
	defer func() { _ = a.call(cleanup, "/org/bluez", "org.bluez.AgentManager1.UnregisterAgent", agentPath) }() // Close does it too
	if err := a.SetPairable(ctx, true); err != nil {
		return err
	}
	err := a.bus.Call(ctx, d.path, deviceInterface+".Pair", nil)
	if err != nil && ctx.Err() != nil {
		_ = a.call(cleanup, d.path, deviceInterface+".CancelPairing") // the device is removed next
		return fmt.Errorf("the pairing did not finish: %w", ctx.Err())
	}
	if err != nil {
		return fmt.Errorf("the pairing failed: %w", err)
	}
	return nil
}

// checkNewBond waits until bluetoothd has stored the key, and checks it.
func (a *Adapter) checkNewBond(ctx context.Context, paired Device, allowLegacy bool) (Bond, error) {
	for waited := time.Duration(0); ; waited += storePoll {
		// The path stays the same when the identity address replaces a private one.
		d, err := a.findDevice(ctx, func(d Device) bool { return d.path == paired.path })
		if err != nil {
			return Bond{}, err
		}
		method, err := a.checkMethod(d, allowLegacy)
		if d.Bonded && !errors.Is(err, errNoKey) && !errors.Is(err, fs.ErrNotExist) {
			return Bond{Device: d, Method: method}, err
		}
		if waited >= storeTimeout {
			return Bond{}, errors.New("the patch paired without a lasting key or identity address")
		}
		if err := pause(ctx, storePoll); err != nil {
			return Bond{}, err
		}
	}
}

func (a *Adapter) checkMethod(d Device, allowLegacy bool) (Method, error) {
	method, err := a.Pairing(d.Address)
	if method == Legacy && !allowLegacy {
		return method, ErrLegacy
	}
	return method, err
}
