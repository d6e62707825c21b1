package patch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"statnet/ecg/ble"
	"statnet/internal/cli"
	"statnet/roles/gateway/intake/bluetooth"
)

// Runner runs the radio until ctx is cancelled; bluetooth.Child is the real one.
type Runner interface {
	Run(ctx context.Context, out chan<- ble.Frame) error
}

// Device is one device in range.
type Device struct {
	Address  string   `json:"address"`
	Type     string   `json:"address_type"`
	RSSI     int      `json:"rssi"` // strongest, dBm
	Name     string   `json:"name,omitempty"`
	Services []string `json:"services,omitempty"`
	Profiles []string `json:"profiles,omitempty"` // the profiles that match it
	Note     string   `json:"note,omitempty"`
	Paired   bool     `json:"paired,omitempty"` // the adapter has a bond with it

	services map[ble.UUID]bool // of all its advertisements
	pairable bool              // it has no bond, and bluetoothd can create one
}

// listen runs the radio for length and passes each frame to take, which may reset the timer. It
// returns an error if the radio stops by itself.
func listen(ctx context.Context, r Runner, length time.Duration, take func(f ble.Frame, end *time.Timer)) error {
	running, stop := context.WithCancel(ctx)
	defer stop()
	end := time.AfterFunc(length, stop)
	defer end.Stop()
	frames, done := make(chan ble.Frame, bluetooth.Queue), make(chan error, 1)
	go func() {
		done <- r.Run(running, frames)
		close(frames)
	}()
	hello := false
	for f := range frames {
		hello = hello || f.Kind == ble.KindHello
		take(f, end)
	}
	err := <-done
	switch {
	case err != nil:
		return err
	case ctx.Err() != nil:
		return ctx.Err()
	case !hello: // an empty result would be misleading
		return &bluetooth.EndError{Err: errors.New("it did not open its adapter in time")}
	}
	return nil
}

// Scan lists the devices that advertise within length. Devices with a profile come first, then
// those with the strongest signal.
func Scan(ctx context.Context, r Runner, length time.Duration, profiles []ble.Profile) ([]Device, error) {
	seen := map[ble.Address]*Device{}
	err := listen(ctx, r, length, func(f ble.Frame, _ *time.Timer) {
		if f.Kind != ble.KindSeen {
			return
		}
		d := seen[f.Address]
		if d == nil {
			if len(seen) >= maxDevices {
				return
			}
			d = newDevice(f)
			seen[f.Address] = d
		}
		d.RSSI = max(d.RSSI, int(f.RSSI))
		if f.Text != "" {
			d.Name = printable(f.Text) // the name may arrive in a separate scan response
		}
		for _, u := range f.Services {
			d.services[u] = true
		}
	})
	var out []Device
	for _, d := range seen {
		all := slices.Collect(maps.Keys(d.services))
		for _, u := range all {
			d.Services = append(d.Services, u.String())
		}
		slices.Sort(d.Services)
		d.Profiles = matchingProfiles(profiles, d.Name, all)
		out = append(out, *d)
	}
	slices.SortFunc(out, func(a, b Device) int {
		return cmp.Or(cmp.Compare(len(b.Profiles), len(a.Profiles)), cmp.Compare(b.RSSI, a.RSSI), cmp.Compare(a.Address, b.Address))
	})
	return out, err
}

// newDevice returns a device as its first advertisement describes it.
func newDevice(f ble.Frame) *Device {
	d := &Device{Address: f.Address.String(), Type: addressType(f.Random), RSSI: int(f.RSSI), services: map[ble.UUID]bool{}}
	if f.Random && f.Address.CheckRandom() != nil {
		d.Note = "address changes every few minutes: cannot be used without pairing"
	}
	return d
}

func addressType(random bool) string {
	if random {
		return "random"
	}
	return "public"
}

// matchingProfiles returns the ids of the profiles that match a device, best first: ECG before
// heart rate, and a specific name before a generic profile.
func matchingProfiles(profiles []ble.Profile, name string, services []ble.UUID) (ids []string) {
	fit := slices.DeleteFunc(slices.Clone(profiles), func(p ble.Profile) bool { return !p.Recognises(name, services) })
	slices.SortStableFunc(fit, func(a, b ble.Profile) int {
		return cmp.Or(-cmp.Compare(a.Kind, b.Kind), // samples, heart-rate
			cmp.Compare(len(b.Match.NamePrefix), len(a.Match.NamePrefix)), cmp.Compare(len(b.Match.Services), len(a.Match.Services)))
	})
	for _, p := range fit {
		ids = append(ids, p.ID)
	}
	return ids
}

// maxDevices bounds memory use if an attacker keeps advertising new addresses.
const maxDevices = 1000

// printable replaces control characters, so that a device's name cannot control the terminal.
func printable(s string) string {
	return strings.Map(func(r rune) rune {
		if r < ' ' || r == 0x7f || r >= 0x80 && r < 0xa0 {
			return '?'
		}
		return r
	}, s)
}

// formatEntry returns a patch's line for node.yaml.
func formatEntry(address, addressType, profile string, paired, legacy bool) string {
	line := fmt.Sprintf("for node.yaml: - {id: patch-N, patient: p-NNNN, address: %q, address_type: %s, profile: %s", address, addressType, profile)
	if paired {
		line += ", paired: true"
	}
	if legacy {
		line += ", legacy_pairing: true"
	}
	return line + "}"
}

func scanRows(devices []Device) cli.Rows {
	rows := cli.Rows{Head: []string{"ADDRESS", "TYPE", "RSSI", "NAME", "PROFILE"}}
	for _, d := range devices {
		rows.Add(d.Address, d.Type, d.RSSI, d.Name, cmp.Or(d.Note, strings.Join(d.Profiles, " or "), "-"))
	}
	for _, d := range devices {
		if len(d.Profiles) > 0 && d.Note == "" {
			rows.Notes = append(rows.Notes, formatEntry(d.Address, d.Type, d.Profiles[0], d.Paired, false))
		}
		if len(d.Profiles) > 0 && d.pairable {
			rows.Notes = append(rows.Notes, "for an encrypted link: sudo statnet patch pair "+d.Address)
		}
	}
	if len(devices) == 0 {
		rows.Notes = append(rows.Notes, "nothing in range. Is the patch worn? Most send only on skin, and only while nothing else is connected to them.")
	}
	return rows
}
