//go:build linux

package radio

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	goble "github.com/go-ble/ble"

	"statnet/ecg/ble"
)

// preferredMTU lets a frame of every profile travel in one packet.
const preferredMTU = 247

// setupError ends a set-up with a cause of its own.
type setupError struct {
	cause ble.Cause
	text  string
}

func (e *setupError) Error() string { return e.text }

// setUp does everything that needs requests, within setupTimeout, and reports
// `up`. A zero cause means that the patch streams.
func (l *link) setUp(ctx context.Context) (ble.Cause, string) {
	done := guard(func() error {
		up, err := l.requests()
		if err == nil {
			l.up(up)
		}
		return err
	})
	select {
	case err := <-done:
		return l.setupCause(err)
	case <-l.closed:
		return ble.CauseDisconnected, l.why()
	case <-ctx.Done():
		return ble.CauseStop, "the gateway stops"
	case <-time.After(setupTimeout):
		return ble.CauseSetup, fmt.Sprintf("not done within %v", setupTimeout)
	}
}

func (l *link) setupCause(err error) (ble.Cause, string) {
	var known *setupError
	switch {
	case err == nil:
		return 0, ""
	case errors.As(err, &known):
		return known.cause, known.text
	case needsPairing(err):
		return ble.CausePairing, l.pairingAdvice(err.Error())
	}
	select {
	case <-l.closed: // the request failed because of it
		return ble.CauseDisconnected, l.why()
	default:
		return ble.CauseSetup, err.Error()
	}
}

// requests asks for the MTU, characteristics and information, subscribes and
// starts the stream.
func (l *link) requests() (ble.Frame, error) {
	mtu, err := l.exchange()
	if err != nil {
		return ble.Frame{}, err
	}
	if err := l.discover(); err != nil {
		return ble.Frame{}, err
	}
	f := ble.Frame{Kind: ble.KindUp, Patch: l.patch.Index, MTU: uint16(mtu), Battery: l.battery(), Text: l.information()}
	control, err := l.subscribeAll()
	if err != nil {
		var missing *setupError
		if errors.As(err, &missing) && f.Text != "" {
			missing.text += " on " + f.Text // its firmware may be too old
		}
		return ble.Frame{}, err
	}
	if err := l.start(control); err != nil {
		return ble.Frame{}, err
	}
	f.At = now()
	return f, nil
}

// subscribeAll listens to the control characteristic, which it returns, and to the
// streams.
func (l *link) subscribeAll() (control *goble.Characteristic, err error) {
	if control, err = l.subscribeControl(); err != nil {
		return nil, err
	}
	for i, s := range l.patch.Subscriptions {
		if err := l.subscribe(s, i == 0); err != nil {
			return nil, err
		}
	}
	return control, nil
}

// exchange agrees on an MTU. A patch that knows no such request has the least.
func (l *link) exchange() (int, error) {
	asked := max(preferredMTU, l.patch.MTU)
	answered, err := l.client.ExchangeMTU(asked)
	if errors.Is(err, goble.ErrReqNotSupp) {
		answered, err = goble.DefaultMTU, nil
	}
	if err != nil {
		return 0, fmt.Errorf("exchange MTU: %w", err)
	}
	mtu := min(asked, answered)
	if mtu < l.patch.MTU {
		return 0, &setupError{ble.CauseMTU, fmt.Sprintf("MTU %d, the profile needs %d", mtu, l.patch.MTU)}
	}
	return mtu, nil
}

// battery is the level in percent, or unknown.
func (l *link) battery() uint8 {
	if b := l.read(ble.BatteryLevel); len(b) == 1 && b[0] <= 100 {
		return b[0]
	}
	return ble.BatteryUnknown
}

// information is maker/model/firmware. The serial number is not read: it names
// the device, and so the patient.
func (l *link) information() string {
	var parts []string
	for _, u := range []ble.UUID{ble.ManufacturerName, ble.ModelNumber, ble.FirmwareRevision} {
		parts = append(parts, strings.Trim(clean(string(l.read(u))), " /"))
	}
	return clean(strings.Trim(strings.Join(parts, "/"), "/"))
}

// read returns a value, nil if there is none.
func (l *link) read(u ble.UUID) []byte {
	c, err := l.find(&u)
	if err != nil || c.Property&goble.CharRead == 0 {
		return nil
	}
	b, err := l.client.ReadCharacteristic(c)
	if err != nil {
		return nil
	}
	return b
}

// subscribe asks for the values of one characteristic.
func (l *link) subscribe(s ble.Subscription, main bool) error {
	c, err := l.find(&s.Char)
	if err == nil && (c.CCCD == nil || c.Property&(goble.CharNotify|goble.CharIndicate) == 0) {
		err = &setupError{ble.CauseCharacteristic, "characteristic " + s.Char.String() + " cannot be subscribed to"}
	}
	if err != nil {
		if s.Optional {
			return nil
		}
		return err
	}
	indicate := c.Property&goble.CharNotify == 0
	err = l.client.Subscribe(c, indicate, func(b []byte) { l.value(s, main, b) })
	if err != nil && !s.Optional {
		return fmt.Errorf("subscribe to %s: %w", s.Char, err)
	}
	if err == nil {
		l.subs = append(l.subs, subscribed{c, indicate})
	}
	return nil
}

// subscribeControl finds where commands are written and listens to replies.
func (l *link) subscribeControl() (*goble.Characteristic, error) {
	c, err := l.find(l.patch.Control)
	if c == nil || err != nil || l.patch.Reply == "none" {
		return c, err
	}
	indicate := l.patch.Reply == "indicate"
	err = l.client.Subscribe(c, indicate, func(b []byte) {
		select {
		case l.replies <- append([]byte(nil), b...):
		default: // more replies than commands
		}
	})
	if err != nil {
		return nil, fmt.Errorf("subscribe to control %s: %w", l.patch.Control, err)
	}
	l.subs = append(l.subs, subscribed{c, indicate})
	return c, nil
}
