package intake

import (
	"context"
	"encoding/binary"
	"math"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"statnet/ecg/ble"
	"statnet/ecg/event"
	"statnet/ecg/synth"
	"statnet/store"
	"statnet/test/level"
	"statnet/test/must"
)

// polarH10 is a Polar H10 and its radio child, in virtual time. It streams whatever its
// electrodes pick up for as long as it is connected.
type polarH10 struct {
	t     *testing.T
	r     *reception
	boot  time.Time
	heart *synth.Generator
	n     int64 // samples so far

	connected bool
	redial    time.Time   // the child does not connect before
	sleeps    []time.Time // times at which the child was ordered to disconnect
	events    []event.Event
	accepted  int
	states    []stateChange
}

// stateChange is a change of the patch's state that its readers, and so other nodes, can observe.
type stateChange struct {
	after time.Duration
	state string
}

func (s *polarH10) Run(context.Context, chan<- ble.Frame) error { return nil }
func (s *polarH10) Drop(uint16)                                 { s.t.Error("the link was dropped as unreadable") }

func (s *polarH10) Update(ble.Order) {}

func (s *polarH10) Sleep(uint16) {
	s.sleeps, s.redial = append(s.sleeps, time.Now()), time.Now().Add(time.Duration(s.r.profile.Sleep))
}

func newPatch(t *testing.T) *polarH10 {
	source := radioOf(t, "polar-pmd")
	source.clock = testClock{now: time.Now}
	gen, err := synth.New(synth.Config{RateMilliHz: 130_000, Seed: 7})
	must.OK(t, err)
	s := &polarH10{t: t, r: receive(t, source, sourceState{}), boot: time.Now(), heart: gen}
	source.hub.running.Store(new(Radio(s)))
	return s
}

// The signals, in microvolts.
func (s *polarH10) beating() int32 { return s.heart.Next() }
func (s *polarH10) still() int32   { return int32(s.n*7919%23) - 11 }
func (s *polarH10) flat() int32    { return 0 }

func (s *polarH10) fibrillating() int32 {
	x := 2 * math.Pi * float64(s.n) / 130
	return int32((500+150*math.Sin(0.31*x))*math.Sin(5.2*x+2*math.Sin(0.43*x)) + 150*math.Sin(6.7*x))
}

// play lets time pass. A patch that advertises is connected whenever the child may.
func (s *polarH10) play(d time.Duration, signal func() int32, advertises bool) {
	const samples = 130 // a second in a frame, to keep the test short
	for range d / time.Second {
		time.Sleep(time.Second)
		if up := !time.Now().Before(s.redial) && (s.connected || advertises); up != s.connected {
			s.connected = up
			s.handle(map[bool]ble.Frame{true: {Kind: ble.KindUp, Battery: 90}, false: {Kind: ble.KindDown, Cause: ble.CauseDisconnected}}[up])
		}
		if s.connected {
			value := append(binary.LittleEndian.AppendUint64([]byte{0}, uint64(time.Since(s.boot))), 0)
			for range samples {
				s.n++
				v := signal()
				value = append(value, byte(v), byte(v>>8), byte(v>>16))
			}
			s.handle(ble.Frame{Kind: ble.KindData, At: stampSince(s.boot), Value: value})
		}
		must.OK(s.t, s.r.flush(s.put))
		if state := s.r.source.linkStatus().summary(); len(s.states) == 0 || state != s.states[len(s.states)-1].state {
			s.states = append(s.states, stateChange{time.Since(s.boot), state})
		}
	}
}

func (s *polarH10) handle(f ble.Frame) {
	must.OK(s.t, s.r.handleFrame(f))
}

func (s *polarH10) put(b store.PatientBatch) error {
	for _, beat := range b.Beats {
		if beat.Flags.Accepted() {
			s.accepted++
		}
	}
	for _, t := range b.Traces {
		if t.Found != nil {
			s.events = append(s.events, t.Found.Events...)
		}
	}
	return nil
}

func (s *polarH10) total(kind event.Kind) (d time.Duration) {
	for _, e := range s.events {
		if e.Kind == kind {
			d += e.Duration()
		}
	}
	return d
}

// TestSilentPatchIsDisconnected twice in a row: after an hour, never during an event, and with the
// same states at the same times whatever the cause. Its beats end in minute 6 of every 100.
func TestSilentPatchIsDisconnected(t *testing.T) {
	if testing.Short() {
		t.Skip("analyses hours of signal")
	}
	const worn, round = 6 * time.Minute, 100 * time.Minute
	for _, tt := range []struct {
		name         string
		fibrillation time.Duration
		onSkin       bool
		asystole     time.Duration
		disconnected time.Duration
	}{
		{"on a table", 0, false, 0, 76 * time.Minute},
		{"asystole", 0, true, time.Hour, 76 * time.Minute},
		{"fibrillation, then asystole", 15 * time.Minute, true, time.Hour, 91 * time.Minute},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newPatch(t)
				silence := s.flat
				if tt.onSkin {
					silence = s.still
				}
				for i := range time.Duration(2) {
					s.events, s.sleeps, s.accepted = nil, nil, 0
					s.play(worn, s.beating, true)
					s.play(tt.fibrillation, s.fibrillating, true)
					s.play(round-worn-tt.fibrillation, silence, false)
					if want := s.boot.Add(i*round + tt.disconnected); len(s.sleeps) != 1 || !s.sleeps[0].Equal(want) {
						t.Errorf("round %d: disconnected at %v, want at %v", i, s.sleeps, want)
					}
					if got := s.total(event.Asystole); (got - tt.asystole).Abs() > 5*time.Second {
						t.Errorf("round %d: got %v of asystole, want %v", i, got, tt.asystole)
					}
					if s.accepted < 360 {
						t.Errorf("round %d: got %d intervals, want those of six minutes", i, s.accepted)
					}
				}
				if len(s.states) == 4 { // beats return some seconds after the patch is put on
					s.states[2].after = s.states[2].after.Truncate(time.Minute)
				}
				want := []stateChange{{time.Second, "connected"}, {76 * time.Minute, stateIdle}, {round, "connected"}, {round + 76*time.Minute, stateIdle}}
				if !slices.Equal(s.states, want) {
					t.Errorf("got states %v, want %v", s.states, want)
				}
			})
		})
	}
}

// TestPatchThatStaysAwakeIsDisconnectedAgain checks that the patch is disconnected again after each
// whole epoch without events.
func TestPatchThatStaysAwakeIsDisconnectedAgain(t *testing.T) {
	level.SkipIfQuick(t)
	synctest.Test(t, func(t *testing.T) {
		s := newPatch(t)
		s.play(95*time.Minute, s.flat, true)
		var got []time.Duration
		for _, at := range s.sleeps {
			got = append(got, at.Sub(s.boot)/time.Minute)
		}
		if want := []time.Duration{71, 81, 91}; !slices.Equal(got, want) || len(s.states) != 2 {
			t.Errorf("disconnected in minutes %d with states %v, want %d and one change", got, s.states, want)
		}
	})
}

// TestPatchStaysConnected if the lack of beats is the clock's doing, or its profile has no sleep_s.
func TestPatchStaysConnected(t *testing.T) {
	for _, tt := range []struct {
		name         string
		unset        bool
		step, passed time.Duration
		sleep        ble.Seconds
	}{
		{"the clock is not set", true, 0, 2 * time.Hour, 120e9},
		{"the clock steps forward", false, 2 * time.Hour, 0, 120e9},
		{"no sleep_s", false, 0, 2 * time.Hour, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newPatch(t)
			s.play(time.Second, s.flat, true)
			s.r.source.clock, s.r.profile.Sleep = testClock{now: func() time.Time { return time.Now().Add(tt.step) }, unknown: tt.unset}, tt.sleep
			time.Sleep(tt.passed)
			if s.play(time.Second, s.flat, true); len(s.sleeps) != 0 || s.r.source.linkStatus().Idle {
				t.Errorf("%s: disconnected at %v, state %q", tt.name, s.sleeps, s.r.source.linkStatus().summary())
			}
		})
	}
}
