package bluez

import (
	"context"
	"errors"
	"time"

	"statnet/ecg/ble"
	"statnet/ecg/ble/hcidev"
)

const (
	// The kernel keeps a link for 2 s after its last socket has closed.
	lingerTimeout = 4 * time.Second
	lingerPoll    = 200 * time.Millisecond
)

// Reasons why Connect returns no channel.
var (
	ErrNoBond       = errors.New("this adapter has no key for the patch")
	ErrKeyRefused   = errors.New("the patch does not accept the stored key")
	ErrNotEncrypted = errors.New("the patch does not encrypt the link")
	ErrShortKey     = errors.New("the key is shorter than 16 bytes")
	ErrBusy         = errors.New("another program on this machine is using the patch")
	ErrNotReached   = errors.New("the patch does not answer")
)

// Connect waits for a patch and opens its attribute channel. The kernel waits for any number of
// patches at once and resolves their private addresses. It gives up after 40 s with ErrNotReached.
//
// If paired is set, the channel is encrypted with the 16-byte key of a bond. The caller must still
// call Discard before it reads, because the patch may have sent packets before the encryption.
func (a *Adapter) Connect(ctx context.Context, address ble.Address, random, paired bool) (*Channel, error) {
	a.awaitTimeout(hcidev.Device(a.Number), ctx)
	if err := a.awaitDisconnection(ctx, address, paired); err != nil {
		return nil, err
	}
	c, err := a.dial(ctx, a.Address, address, random, paired)
	if err != nil || !paired {
		return c, err
	}
	// The bond may have been removed while the kernel waited.
	bonded, err := a.Bonded(ctx, address)
	if err == nil && !bonded {
		err = ErrNoBond
	}
	if err != nil {
		_ = c.Close()
		return nil, err
	}
	return c, nil
}

// awaitDisconnection lets an earlier link end, because a patch allows one MTU exchange per link.
// bluetoothd takes every link that no socket waits for and never lets go, so such a link is ended.
// The link of another program is left alone, and so is that of a paired patch without a bond, which
// may be pairing right now.
func (a *Adapter) awaitDisconnection(ctx context.Context, address ble.Address, paired bool) error {
	held := true // during the whole wait, which is longer than a pairing holds it
	for waited := time.Duration(0); ; waited += lingerPoll {
		d, err := a.deviceAt(ctx, address)
		if err != nil {
			return err
		}
		// Asked for encryption without a key, the kernel would pair with any device at that address.
		if paired && !d.Bonded {
			return ErrNoBond
		}
		if !d.Connected {
			return nil
		}
		held = held && d.held
		if waited >= lingerTimeout {
			if held {
				err = a.call(ctx, d.path, deviceInterface+".Disconnect")
			}
			return err
		}
		if err := pause(ctx, lingerPoll); err != nil {
			return err
		}
	}
}
