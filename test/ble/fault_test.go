package ble

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"statnet/ecg/ble"
	"statnet/lab/radio"
)

// samples of a statnet-patch.
const (
	perFrame = 16
	rate     = 250
)

// faultCase is a fault and the recovery that is required after it.
type faultCase struct {
	fault    radio.Fault
	victim   time.Duration // most that the victim loses
	others   time.Duration // most that each other patch loses
	restarts int
	panics   string // where the library dies; if it does not any more, a rule has lost its reason
}

// TestAllStreamAfterAFault checks that the affected patch streams again and that the others lose
// nothing.
func TestAllStreamAfterAFault(t *testing.T) {
	t.Parallel()
	for fault, restarts := range map[radio.Fault]bool{radio.Kill: false, radio.Unplug: true, radio.ShortNotify: true} {
		t.Run(string(fault), func(t *testing.T) {
			t.Parallel()
			d := driveUntil(t, radio.Config{Fault: fault, At: time.Second, RateHz: calm}, nil, func(d *driver) bool {
				return d.ups(0) > 1 && d.flows(0) && d.flows(1) && d.flows(2)
			})
			if got := d.children > 1; got != restarts {
				t.Errorf("%d children, want another one: %t\n%s", d.children, restarts, d.stderr)
			}
			for i := range d.radio.Patches {
				l := d.lossOf(i)
				if l.twice != 0 || i > 0 && !restarts && (l.lost != 0 || len(d.causes(i)) != 0) {
					t.Errorf("patch %d: %d frames twice, %d lost; events %s", i, l.twice, l.lost, d.story())
				}
			}
		})
	}
}

// ups is how often a patch was connected.
func (d *driver) ups(i int) (n int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, e := range d.events {
		if e.Kind == ble.KindUp && int(e.Patch) == i {
			n++
		}
	}
	return n
}

// flows reports ten frames of a patch since it was last connected.
func (d *driver) flows(i int) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	var up time.Duration
	for _, e := range d.events {
		if e.Kind == ble.KindUp && int(e.Patch) == i {
			up = e.at
		}
	}
	values := d.values[uint16(i)]
	return up > 0 && len(values) >= 10 && values[len(values)-10].at >= up
}

// TestFaults: a fault at 3 s of 15 s, three patches of 250 Hz, and how long it
// may be felt.
func TestFaults(t *testing.T) {
	full(t)
	t.Parallel()
	for _, c := range []faultCase{
		{radio.None, 0, 0, 0, ""},
		{radio.Kill, 500 * time.Millisecond, 0, 0, ""},
		{radio.Unplug, 600 * time.Millisecond, 600 * time.Millisecond, 1, ""},
		{radio.Unsolicited, 2500 * time.Millisecond, 0, 0, ""},
		{radio.ShortACL, 600 * time.Millisecond, 600 * time.Millisecond, 1, "linux/hci/conn.go:361"},
		{radio.Signal, 600 * time.Millisecond, 600 * time.Millisecond, 1, "linux/hci/signal.go:24"},
		{radio.EmptyATT, 600 * time.Millisecond, 600 * time.Millisecond, 1, "linux/att/client.go:542"},
		{radio.ShortNotify, 600 * time.Millisecond, 600 * time.Millisecond, 1, "linux/gatt/client.go:382"},
		{radio.Drop, 64 * time.Millisecond, 0, 0, ""},
	} {
		t.Run(string(c.fault), func(t *testing.T) {
			t.Parallel()
			const whole = 15 * time.Second
			d := drive(t, radio.Config{Fault: c.fault}, whole)
			if got := d.children - 1; got != c.restarts {
				t.Errorf("restarts = %d, want %d\n%s", got, c.restarts, d.stderr)
			}
			if !strings.Contains(d.stderr.String(), c.panics) {
				t.Errorf("the library did not panic in %s:\n%s", c.panics, d.stderr)
			}
			for i := range d.radio.Patches {
				l := d.lossOf(i)
				most := c.others
				if i == 0 {
					most = c.victim
				}
				if most > 0 {
					most += d.busy()
				}
				if got := time.Duration(l.lost*perFrame) * time.Second / rate; got > most {
					t.Errorf("patch %d lost %v in %d gaps, at most %v (%v of it because the machine is busy)", i, got, l.gaps, most, d.busy())
				}
				// A killed link may be back before the next frame is due.
				if c.fault != radio.None && i == 0 && l.lost == 0 && len(d.causes(0)) == 0 {
					t.Error("the victim lost nothing: did the fault happen?")
				}
				if l.first > 2*time.Second+3*d.busy() || l.last < whole-500*time.Millisecond || l.twice != 0 {
					t.Errorf("patch %d: data from %v to %v, %d frames twice; events %s", i, l.first, l.last, l.twice, d.story())
				}
				t.Logf("patch %d: lost %d samples in %d gaps", i, l.lost*perFrame, l.gaps)
			}
		})
	}
}

// story describes the recorded events, for a failure message.
func (d *driver) story() (s string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, e := range d.events {
		s += fmt.Sprintf("\n\t%v %v patch %d %v %s", e.at.Round(time.Millisecond), e.Kind, e.Patch, e.Cause, e.Text)
	}
	return s
}
