package bluez

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"statnet/ecg/ble"
	"statnet/ecg/ble/hcidev"
	"statnet/test/must"
)

func TestOpenWithoutDBus(t *testing.T) {
	t.Setenv("DBUS_SYSTEM_BUS_ADDRESS", "unix:path="+filepath.Join(t.TempDir(), "none"))
	if _, err := Open(t.Context(), "hci0"); !errors.Is(err, ErrNoDaemon) {
		t.Errorf("Open = %v, want %v", err, ErrNoDaemon)
	}
}

func TestFindAdapter(t *testing.T) {
	d, a := newDaemon(t)
	d.more = objects{"/org/bluez/hci12": {adapterInterface: variants(map[string]any{"Address": "00:AA:01:00:00:12"})}}
	for n, want := range map[string]int{ble.FirstAdapter: 0, "hci0": 0, "hci12": 12, "00-AA-01-00-00-12": 12} {
		if got, err := findAdapter(t.Context(), d, n, blocked()); err != nil || got.Number != want {
			t.Errorf("adapter %q = %+v, %v, want hci%d", n, got, err, want)
		}
	}
	for _, absent := range []string{"hci1", "00:aa:01:00:00:13"} {
		if _, err := findAdapter(t.Context(), d, absent, blocked()); !errors.Is(err, ErrNoAdapter) {
			t.Errorf("adapter %s: %v, want %v", absent, err, ErrNoAdapter)
		}
	}
	if got, err := a.State(t.Context()); err != nil || got != (State{Powered: true, Pairable: true, BlueZ: "5.66"}) {
		t.Errorf("State = %+v, %v", got, err)
	}
	d.adapter["Powered"], d.before["Set"] = false, refuse("org.bluez.Error.Blocked")
	if err := a.PowerOn(t.Context()); !errors.Is(err, ErrPoweredOff) {
		t.Errorf("PowerOn under rfkill = %v", err)
	}
	d.adapter["Address"] = "00:AA:01:00:00:99"
	if _, err := a.State(t.Context()); !errors.Is(err, ErrNoAdapter) {
		t.Errorf("State of a replaced adapter = %v", err)
	}
	d.before["GetManagedObjects"] = refuse("org.freedesktop.DBus.Error.NameHasNoOwner")
	if _, err := a.State(t.Context()); !errors.Is(err, ErrNoDaemon) {
		t.Errorf("State without bluetoothd = %v", err)
	}
}

func TestARuleSelectsTheAdapter(t *testing.T) {
	d, _ := newDaemon(t)
	d.more = objects{"/org/bluez/hci12": {adapterInterface: variants(map[string]any{"Address": "00:AA:01:00:00:12"})}}
	for _, tt := range []struct {
		adapter string
		blocked []hcidev.Device
		want    int
	}{
		{ble.FirstAdapter, []hcidev.Device{0}, 0}, // it has the keys
		{ble.NewestAdapter, []hcidev.Device{0, 12}, 0},
		{ble.NewestAdapter, nil, 12},
		{ble.NewestAdapter, []hcidev.Device{12}, 0},
		{"hci0", []hcidev.Device{0}, 0},
	} {
		got, err := findAdapter(t.Context(), d, tt.adapter, blocked(tt.blocked...))
		must.OK(t, err)
		must.Equal(t, got.Number, tt.want)
	}
}

func TestBondsBelongToOneAdapter(t *testing.T) {
	d, a := newDaemon(t)
	d.bond()
	d.device["Adapter"] = hci0 + "1"
	if removed, err := a.RemoveBond(t.Context(), identity); removed || err != nil {
		t.Errorf("RemoveBond = %t, %v for another adapter's bond", removed, err)
	}
	d.bond()
	delete(d.device, "Bonded") // BlueZ before 5.65
	for _, want := range []bool{true, false} {
		if removed, err := a.RemoveBond(t.Context(), identity); removed != want || err != nil {
			t.Errorf("RemoveBond = %t, %v, want %t", removed, err, want)
		}
	}
}

func TestServicesOfADevice(t *testing.T) {
	const pmd = "fb005c80-02e7-f387-1cad-8acd2d8df0c8"
	long, _ := ble.ParseUUID(pmd)
	d, _ := parseDevice(devicePath, variants(map[string]any{"RSSI": "loud", "UUIDs": []string{"0000180d-0000-1000-8000-00805f9b34fb", "rubbish", pmd}}))
	if want := []ble.UUID{ble.Short(0x180d), long}; !slices.Equal(d.Services, want) {
		t.Errorf("services = %v, want %v", d.Services, want)
	}
}

func TestConnect(t *testing.T) {
	for _, tt := range []struct {
		name   string
		paired bool
		setUp  func(*daemon)
		want   error
		call   string // that is made
		never  string // that is not
	}{
		{"a paired patch encrypts", true, (*daemon).bond, nil, "encrypt true", ""},
		{"a bond alone does not demand encryption", false, (*daemon).bond, nil, "encrypt false", ""},
		{"without a bond the kernel is not asked", true, func(*daemon) {}, ErrNoBond, "", "dial"},
		{"a key that is not stored is no bond", true, func(d *daemon) { d.info = ""; d.bond() }, ErrNoBond, "", "dial"},
		{"the bond is removed while the kernel waits", true, func(d *daemon) {
			d.bond()
			d.before["dial"] = func(context.Context) error { d.info = ""; d.bond(); return nil }
		}, ErrNoBond, "dial", ""},
		{"a link that bluetoothd holds is ended", true, func(d *daemon) {
			d.bond()
			d.device["Connected"], d.device["ServicesResolved"] = true, true
		}, nil, "Disconnect", ""},
		{"a pairing is not interrupted", true, func(d *daemon) {
			d.know(identity)
			d.device["Connected"], d.device["ServicesResolved"] = true, true
		}, ErrNoBond, "", "Disconnect"},
		{"the link of another program is left alone", true, func(d *daemon) {
			d.bond()
			d.device["Connected"], d.dials = true, []error{ErrBusy}
		}, ErrBusy, "dial", "Disconnect"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				d, a := newDaemon(t)
				tt.setUp(d)
				c, err := a.Connect(t.Context(), identity, true, tt.paired)
				if !errors.Is(err, tt.want) || (c == nil) == (err == nil) || tt.call != "" && !d.called(tt.call) || d.called(tt.never) {
					t.Errorf("Connect = %v after %v, want %v", err, d.calls, tt.want)
				}
			})
		})
	}
}

func TestAwaitEncryption(t *testing.T) {
	for _, tt := range []struct {
		name           string
		level, keySize int // after one second at level 1
		err, want      error
		after          time.Duration
	}{
		{"encrypted", 2, 16, nil, nil, time.Second},
		{"authenticated", 4, 16, nil, nil, time.Second},
		{"connected only", 1, 16, nil, ErrNotEncrypted, encryptTimeout},
		{"a key of 15 bytes", 2, 15, nil, ErrShortKey, time.Second},
		{"the link ends", 2, 16, ErrKeyRefused, ErrKeyRefused, time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			err := awaitEncryption(t.Context(), func() (int, int, error) {
				if time.Since(began) < time.Second {
					return 1, 16, nil // the kernel sets the key size when it starts to encrypt
				}
				return tt.level, tt.keySize, tt.err
			})
			if !errors.Is(err, tt.want) || time.Since(began) != tt.after {
				t.Errorf("%s: %v after %v, want %v after %v", tt.name, err, time.Since(began), tt.want, tt.after)
			}
		})
	}
}
