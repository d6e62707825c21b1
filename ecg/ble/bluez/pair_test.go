package bluez

import (
	"context"
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"statnet/ecg/ble"
	"statnet/test/testkit"
)

// TestPair checks the result, whether a bond remains, and that the adapter is left not pairable.
func TestPair(t *testing.T) {
	legacy := func(d *daemon) { d.info = keyFile(0, 16) }
	for _, tt := range []struct {
		name        string
		address     ble.Address
		allowLegacy bool
		setUp       func(*daemon)
		want        string // the method, or a part of the error
		existing    bool
		bonded      bool
	}{
		{"a private address gives the identity", private, false, func(*daemon) {}, "secure-connections", false, true},
		{"a powered-off adapter is powered on", private, false, func(d *daemon) { d.adapter["Powered"] = false }, "secure-connections", false, true},
		{"a busy bluetoothd is asked again", private, false, func(d *daemon) {
			busy := false
			d.before["Set"] = func(ctx context.Context) error {
				if busy = !busy; busy {
					return refuse("org.bluez.Error.Busy")(ctx)
				}
				return nil
			}
		}, "secure-connections", false, true},
		{"legacy pairing is refused", private, false, legacy, "from legacy pairing", false, false},
		{"legacy pairing is allowed", private, true, legacy, "legacy", false, true},
		{"a short key is refused", private, true, func(d *daemon) { d.info = keyFile(2, 7) }, "shorter than 16", false, false},
		{"a debug key is refused", private, true, func(d *daemon) { d.info = keyFile(4, 16) }, "debug key", false, false},
		{"the patch does not bond", private, false, func(d *daemon) { d.info = "" }, "without a lasting key", false, false},
		{"the patch is absent", private, false, func(d *daemon) { d.inRange = false }, "does not answer", false, false},
		{"the patch refuses", private, false, func(d *daemon) { d.before["Pair"] = refuse("org.bluez.Error.AuthenticationFailed") }, "pairing failed", false, false},
		{"the pairing is interrupted after the key was stored", private, false, func(d *daemon) {
			d.before["Pair"] = func(ctx context.Context) error { d.bond(); return hang(ctx) }
		}, "did not finish", false, false},
		{"a lost link is tried again", private, false, func(d *daemon) {
			d.before["Pair"] = func(ctx context.Context) error {
				delete(d.before, "Pair")
				return refuse("org.bluez.Error.ConnectionAttemptFailed")(ctx)
			}
		}, "secure-connections", false, true},
		{"a working bond is kept", identity, false, (*daemon).bond, "secure-connections", true, true},
		{"a bond that the gateway uses is kept", identity, false, func(d *daemon) {
			d.bond()
			d.device["Connected"], d.before["dial"] = true, func(context.Context) error { return ErrBusy }
		}, "secure-connections", true, true},
		{"the bond of an absent patch is kept", identity, false, func(d *daemon) { d.bond(); d.before["dial"] = hang }, "does not answer", true, true},
		{"an existing legacy bond needs the flag too", identity, false, func(d *daemon) { legacy(d); d.bond() }, "from legacy pairing", true, true},
		{"one refusal does not cost the bond", identity, false, func(d *daemon) { d.bond(); d.dials = []error{ErrKeyRefused} }, "secure-connections", true, true},
		{"a refused key is replaced", identity, false, func(d *daemon) {
			d.bond()
			d.dials = []error{ErrBusy, ErrNotReached, ErrKeyRefused, ErrKeyRefused}
		}, "secure-connections", false, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				d, a := newDaemon(t)
				tt.setUp(d)
				ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
				defer cancel()
				b, err := a.Pair(ctx, tt.address, tt.allowLegacy)
				if tt.want == string(SecureConnections) || tt.want == string(Legacy) {
					if err != nil || string(b.Method) != tt.want || b.Address != identity || !b.Random || d.called("Disconnect") == tt.existing {
						t.Errorf("Pair = %+v, %v after %v; want %s", b, err, d.calls, tt.want)
					}
				} else if err == nil || !strings.Contains(err.Error(), tt.want) {
					t.Errorf("Pair = %v, want %q", err, tt.want)
				}
				if bonded, _ := a.Bonded(t.Context(), identity); bonded != tt.bonded || b.Existing != tt.existing || tt.existing && d.called("Pair") {
					t.Errorf("bonded %t, existing %t after %v; want %t, %t", bonded, b.Existing, d.calls, tt.bonded, tt.existing)
				}
				if s, _ := a.State(t.Context()); s.Pairable || !s.Powered {
					t.Errorf("the adapter is left %+v", s)
				}
				if d.called("RegisterAgent") != d.called("UnregisterAgent") || d.called("StartDiscovery") != d.called("StopDiscovery") {
					t.Errorf("an agent or a discovery is left: %v", d.calls)
				}
			})
		})
	}
}

func TestPairNeedsTheKeyStoreFirst(t *testing.T) {
	d, a := newDaemon(t)
	a.store = testkit.Write(t, filepath.Join(t.TempDir(), "unreadable"), "")
	if _, err := a.Pair(t.Context(), private, false); err == nil || d.called("StartDiscovery") {
		t.Errorf("Pair = %v after %v, want an error before the scan", err, d.calls)
	}
}

func TestParseMethod(t *testing.T) {
	for _, tt := range []struct {
		info string
		want Method
		err  error
	}{
		{keyFile(3, 16), SecureConnections, nil},
		{keyFile(1, 16), Legacy, nil},
		{"[LongTermKey]\nAuthenticated=0\nEncSize=16\n" + keyFile(2, 16), Legacy, nil},
		{keyFile(2, 15), "", ErrShortKey},
		{"[General]\nName=[LongTermKey]\nAuthenticated=2\nEncSize=16\n", "", errNoKey},
	} {
		if got, err := parseMethod(tt.info); got != tt.want || !errors.Is(err, tt.err) {
			t.Errorf("parseMethod(%q) = %q, %v, want %q, %v", tt.info, got, err, tt.want, tt.err)
		}
	}
}

func FuzzParseMethod(f *testing.F) {
	f.Add(keyFile(2, 16))
	f.Add(keyFile(9, 7))
	f.Fuzz(func(t *testing.T, info string) {
		method, err := parseMethod(info)
		if (err == nil) == (method == "") || err == nil && !strings.Contains(info, "EncSize=16") || err != nil && strings.Contains(err.Error(), "SECRET") {
			t.Errorf("parseMethod = %q, %v", method, err)
		}
	})
}
