package store_test

import (
	"slices"
	"testing"

	bolt "go.etcd.io/bbolt"

	"statnet/ecg"
	"statnet/ecg/event"
	"statnet/store"
	"statnet/test/level"
	"statnet/test/must"
)

// crashed returns the epoch as a source reports it that starts again after some seconds, and then loses its signal for more.
func (g signal) crashed(restart, lost int64) signal {
	g.restart = restart
	return g.with(event.SignalLost, restart+lost)
}

func TestLastHeartbeatAfterACrash(t *testing.T) {
	level.SkipIfQuick(t)
	late, wide := heart.crashed(260, 0), beatsOf(stretch{seconds: 300, flags: ecg.Quality})
	strayUntil := func(end int64) signal {
		return beatsOf(stretch{seconds: 70, missing: true}, stretch{seconds: end - 70}).with(event.SignalLost, 70)
	}
	cleanFor := func(seconds int64) signal {
		return beatsOf(stretch{seconds: seconds}, stretch{seconds: 5, flags: poor})
	}
	recordedFor := func(seconds int64) signal {
		return beatsOf(stretch{seconds: seconds}, stretch{seconds: 280 - seconds, missing: true}, stretch{seconds: 20}).crashed(280, 0)
	}
	lastMinute := beatsOf(stretch{seconds: 240, missing: true}, stretch{seconds: 60})
	withoutSummary := heart
	withoutSummary.unanalysed = true
	strap := late
	strap.scope = event.IntervalsOnly
	checkHeartbeats(t, []heartbeatCase{
		{"an early crash", []signal{heart, heart.crashed(200, 0)}, cleanFor(1), 605},
		{"a late crash", []signal{heart, heart.crashed(201, 0)}, cleanFor(1), 605},
		{"a crash in the last second", []signal{heart, heart.crashed(299, 1)}, cleanFor(1), 605},
		{"wide complexes", []signal{heart, wide.crashed(260, 0)}, wide, 899},
		{"a strap without ECG", []signal{heart, strap}, heart, 899},
		{"noise", []signal{heart, noise.crashed(260, 0)}, noise, 299},
		{"two thirds of the rest are lost", []signal{heart, heart.crashed(240, 40)}, heart, 899},
		{"more of the rest is lost", []signal{heart, heart.crashed(240, 41)}, heart, 299},
		{"15 s of a short rest are lost", []signal{heart, heart.crashed(284, 15)}, heart, 899},
		{"more of a short rest is lost", []signal{heart, heart.crashed(284, 16)}, heart, 299},
		{"the beats before the restart reach 15 s", []signal{heart, recordedFor(16)}, noise, 899},
		{"they end sooner", []signal{heart, recordedFor(15)}, noise, 299},

		{"in the first epoch", []signal{late}, heart, 599},
		{"after a short first epoch", []signal{beatsOf(stretch{seconds: 9}).with(event.SignalLost, 291), late}, heart, 899},
		{"after P waves from the start", []signal{pWaves, late}, heart, 0},
		{"after noise", []signal{heart, noise, late}, heart, 299},
		{"after a stray epoch", []signal{heart, noise, strayUntil(300), late}, heart, 299},
		{"after an early crash", []signal{heart, heart.crashed(200, 0), late}, heart, 1199},
		{"after an asystole of 15 s", []signal{heart, heart.with(event.Asystole, 15), late}, heart, 1199},
		{"after a longer one", []signal{heart, heart.with(event.Asystole, 16), late}, heart, 584},
		{"after a late crash", []signal{heart, late, late}, heart, 299},

		{"a beating heart follows", []signal{heart, late, heart}, noise, 1199},
		{"P waves follow", []signal{heart, late, pWaves}, heart, 299},
		{"epochs without a summary follow", []signal{heart, late, withoutSummary, withoutSummary}, heart, 299},
		{"one follows P waves", []signal{heart, pWaves, withoutSummary}, heart, 299},
		{"one follows a beating heart", []signal{heart, withoutSummary}, noise, 899},
		{"no data follows", []signal{heart, late, noData}, noData, 299},
		{"a stray epoch ends in a clean minute", []signal{heart, late, strayUntil(290)}, heart, 1199},
		{"it is two thirds unread", []signal{heart, late, lastMinute.with(event.Asystole, 200)}, heart, 1199},
		{"it is more unread", []signal{heart, late, lastMinute.with(event.Asystole, 201)}, heart, 299},
		{"it ends in less", []signal{heart, late, strayUntil(289)}, heart, 299},
		{"it ends in less, in a later run", []signal{heart, late, heart, noData, strayUntil(289)}, heart, 1799},
	})
}

func TestACrashAfterACleanRestartInTheSameEpoch(t *testing.T) {
	s := open(t)
	addClosed(t, s, epoch0, heart)
	stopped := heart.batch(epoch0 + 1)
	stopped.Traces[0].Found.Events = []event.Event{{Kind: event.SignalLost, From: start + 320*second, To: start + 600*second}}
	add(t, s, stopped)
	addClosed(t, s, epoch0+1, heart.crashed(280, 0))
	must.Equal(t, lastHeartbeat(t, s, new(store.HeartbeatCache)), 599)
}

func TestTheTimeOfACrashGoesWithItsEpoch(t *testing.T) {
	key := []byte("unanalysed")
	rewind := func(k int64) func(*testing.T, *file) {
		return func(t *testing.T, s *file) { must.OK(t, s.Rewind(t.Context(), patient, k, nil)) }
	}
	for name, tt := range map[string]struct {
		change func(*testing.T, *file)
		isKept bool
	}{
		"rewound to the next epoch": {rewind(epoch0 + 2), true},
		"rewound to its epoch":      {rewind(epoch0 + 1), false},
		"forgotten":                 {func(t *testing.T, s *file) { must.OK(t, s.Forget(patient)) }, false},
		"erased": {func(t *testing.T, s *file) {
			_, err := s.BeginErasure(patient, epoch0+2)
			must.OK(t, err)
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := open(t)
			addClosed(t, s, epoch0, heart, heart.crashed(260, 0))
			tt.change(t, s)
			var value []byte
			s.restart(t, func(tx *bolt.Tx) error { value = slices.Clone(bucketOf(tx, patient).Get(key)); return nil })
			must.Equal(t, value != nil, tt.isKept)
		})
	}
}

func TestADamagedOrRestoredStoreExcusesNoCrash(t *testing.T) {
	s := open(t)
	addClosed(t, s, epoch0, heart, heart.crashed(260, 0))
	var dumps series
	dumps.add(t, s)
	must.Equal(t, lastHeartbeat(t, dumps.load(t, epoch0+1), new(store.HeartbeatCache)), 299)
	must.Equal(t, lastHeartbeat(t, s, new(store.HeartbeatCache)), 599)
	s.restart(t, func(tx *bolt.Tx) error { return bucketOf(tx, patient).Put([]byte("unanalysed"), []byte("damaged")) })
	must.Equal(t, lastHeartbeat(t, s, new(store.HeartbeatCache)), 299)
}
