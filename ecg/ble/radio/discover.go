//go:build linux

package radio

import (
	"fmt"
	"slices"

	goble "github.com/go-ble/ble"

	"statnet/ecg/ble"
)

// discover finds the patch's characteristics, and the descriptors of those that
// the order subscribes to. Every request costs a connection interval or two, so
// it asks for all characteristics at once instead of service by service: on a
// Polar H10 that takes 7 requests, and the whole hierarchy takes 29.
func (l *link) discover() (err error) {
	everything := &goble.Service{Handle: 1, EndHandle: 0xffff}
	if l.chars, err = l.client.DiscoverCharacteristics(nil, everything); err != nil {
		return fmt.Errorf("discover: %w", err)
	}
	for _, s := range l.patch.Subscriptions {
		if err := l.discoverDescriptors(&s.Char); err != nil && !s.Optional {
			return err
		}
	}
	if l.patch.Reply == "none" {
		return nil
	}
	return l.discoverDescriptors(l.patch.Control)
}

// discoverDescriptors finds the descriptor by which a characteristic is
// subscribed to. The subscription reports a missing characteristic.
func (l *link) discoverDescriptors(u *ble.UUID) error {
	c, _ := l.find(u)
	if c == nil || c.Property&(goble.CharNotify|goble.CharIndicate) == 0 {
		return nil
	}
	if _, err := l.client.DiscoverDescriptors(nil, c); err != nil {
		return fmt.Errorf("discover descriptors of %s: %w", u, err)
	}
	return nil
}

// find returns a characteristic, under its short or long name.
func (l *link) find(u *ble.UUID) (*goble.Characteristic, error) {
	if u == nil {
		return nil, nil
	}
	i := slices.IndexFunc(l.chars, func(c *goble.Characteristic) bool {
		long, ok := expandUUID(c.UUID)
		return ok && long == *u
	})
	if i < 0 {
		return nil, &setupError{ble.CauseCharacteristic, "characteristic " + u.String() + " is missing"}
	}
	return l.chars[i], nil
}

// expandUUID converts the library's UUID to a [ble.UUID].
func expandUUID(u goble.UUID) (ble.UUID, bool) {
	switch len(u) {
	case 2:
		return ble.Short(uint16(u[1])<<8 | uint16(u[0])), true
	case 16:
		b := slices.Clone(u)
		slices.Reverse(b)
		return ble.UUID(b), true
	}
	return ble.UUID{}, false
}
