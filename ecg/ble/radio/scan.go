//go:build linux

package radio

import (
	"context"
	"net"
	"slices"
	"sync"
	"time"

	goble "github.com/go-ble/ble"
	"github.com/go-ble/ble/linux/hci"

	"statnet/ecg/ble"
)

// Bounds of a scan: many beacons in range must not fill the memory.
const (
	maxSeen   = 1024
	seenAgain = time.Second // a device is reported at most this often, unless its data changed
)

// seen remembers what was reported about each device.
type seen struct {
	out *queue

	mu  sync.Mutex
	old map[ble.Address]ble.Frame
}

// scan reports every device in range until ctx is cancelled.
func (c *child) scan(ctx context.Context) error {
	s := &seen{out: c.out, old: map[ble.Address]ble.Frame{}}
	scanned := guard(func() error {
		if c.kernel != nil {
			return s.scanKernel(ctx, c.kernel)
		}
		return c.adapter.dev.Scan(ctx, true, s.handle)
	})
	select {
	case e := <-c.over:
		return e
	case <-ctx.Done():
	case err := <-scanned:
		if ctx.Err() == nil {
			return &ExitError{ble.CauseWedged, "scan: " + err.Error()}
		}
	}
	_ = within(stopTimeout, scanned) // the process ends in any case
	return nil
}

// handle processes one advertisement from any device in range.
func (s *seen) handle(a goble.Advertisement) {
	defer func() { _ = recover() }() // the library's parser does not check lengths
	f := ble.Frame{Kind: ble.KindSeen, At: now(), RSSI: int8(a.RSSI()), Text: sanitise(a.LocalName())}
	_, f.Random = a.Addr().(hci.RandomAddress)
	mac, err := net.ParseMAC(a.Addr().String())
	if err != nil || len(mac) != 6 {
		return
	}
	f.Address = ble.Address(mac)
	for _, u := range a.Services() {
		if long, ok := expandUUID(u); ok && len(f.Services) < ble.MaxUUIDs {
			f.Services = append(f.Services, long)
		}
	}
	s.report(f)
}

// report forwards a device if it is new, has changed or was last reported at
// least a second ago. An advertisement and its scan response arrive separately,
// so missing fields are filled from the previous report.
func (s *seen) report(f ble.Frame) {
	s.mu.Lock()
	defer s.mu.Unlock()
	old, known := s.old[f.Address]
	if !known && len(s.old) >= maxSeen {
		return
	}
	if f.Text == "" {
		f.Text = old.Text
	}
	if len(f.Services) == 0 {
		f.Services = old.Services
	}
	same := f.Text == old.Text && slices.Equal(f.Services, old.Services)
	if known && same && f.At.Boot-old.At.Boot < uint64(seenAgain) {
		return
	}
	s.old[f.Address] = f
	s.out.pushData(f)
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
