package store_test

import (
	"cmp"
	"slices"
	"testing"

	bolt "go.etcd.io/bbolt"

	"statnet/ecg"
	"statnet/ecg/event"
	"statnet/ecg/strip"
	"statnet/store"
	"statnet/test/level"
	"statnet/test/must"
)

// stretch is a number of seconds with a beat at the start of each.
type stretch struct {
	seconds int64
	flags   ecg.Flags
	cycle   []int32 // of intervals in ms; by default 1000, or irregular with the flags poor
	missing bool    // it has no beats
}

// signal is the content of one epoch. The zero value has no data.
type signal struct {
	beats      []stretch
	kind       event.Kind // of an event at its start
	seconds    int64      // of that event
	scope      event.Scope
	unanalysed bool
	restart    int64 // the second at which the analysis began, after a crash
}

const poor = ecg.Quality | ecg.Jump

var (
	heart  = signal{beats: []stretch{{seconds: 300}}}
	noise  = signal{beats: []stretch{{seconds: 300, flags: poor}}}
	pWaves = heart.with(event.Asystole, 300)
	noData = signal{}
)

func (g signal) with(kind event.Kind, seconds int64) signal {
	g.kind, g.seconds = kind, seconds
	return g
}

func beatsOf(stretches ...stretch) signal { return signal{beats: stretches} }

// batch returns the rows of epoch k, which stays open.
func (g signal) batch(k int64) (b store.PatientBatch) {
	at := k * epochUs
	for _, s := range g.beats {
		for range s.seconds {
			rr := int32(1000)
			if s.cycle != nil {
				rr = s.cycle[len(b.Beats)%len(s.cycle)]
			} else if s.flags == poor {
				rr = []int32{600, 1400, 1000}[len(b.Beats)%3]
			}
			if !s.missing {
				b.Beats = append(b.Beats, ecg.Beat{At: at, RR: rr, Flags: s.flags})
			}
			at += second
		}
	}
	if g.beats == nil || g.unanalysed {
		return b
	}
	found := &event.Epoch{Number: k, Scope: cmp.Or(g.scope, event.WholeECG)}
	if g.seconds > 0 {
		found.Events = []event.Event{{Kind: g.kind, From: k * epochUs, To: k*epochUs + g.seconds*second}}
	}
	b.Traces = []strip.Trace{{Epoch: k, Found: found, Since: k*epochUs + g.restart*second}}
	return b
}

// addClosed stores and closes the epochs from k on.
func addClosed(t *testing.T, s *file, k int64, epochs ...signal) {
	t.Helper()
	all := store.PatientBatch{Until: (k+int64(len(epochs)))*epochUs + second}
	for i, g := range epochs {
		b := g.batch(k + int64(i))
		all.Beats, all.Traces = append(all.Beats, b.Beats...), append(all.Traces, b.Traces...)
	}
	add(t, s, all)
}

// lastHeartbeat returns seconds after start, or -1 for none.
func lastHeartbeat(t *testing.T, s *file, c *store.HeartbeatCache) int64 {
	t.Helper()
	at, ok, err := s.LastHeartbeat(patient, c)
	must.OK(t, err)
	if !ok {
		return -1
	}
	return (at - start) / second
}

func TestLastHeartbeat(t *testing.T) {
	level.SkipIfQuick(t)
	wide := beatsOf(stretch{seconds: 300, flags: ecg.Quality})
	cleanFor := func(seconds int64) signal {
		return beatsOf(stretch{seconds: 100, flags: poor}, stretch{seconds: seconds}, stretch{seconds: 10, flags: poor})
	}
	partly := func(unread int64) signal {
		return beatsOf(stretch{seconds: 300, flags: ecg.Range}).with(event.Artefact, unread)
	}
	afterGap := func(seconds int64) signal {
		return beatsOf(stretch{seconds: 1, flags: ecg.First}, stretch{seconds: seconds - 1}, stretch{seconds: 1, flags: poor})
	}
	regularFor := func(seconds int64) signal {
		return beatsOf(stretch{seconds: 300 - seconds, flags: poor}, stretch{seconds: seconds, flags: ecg.Quality})
	}
	checkHeartbeats(t, []heartbeatCase{
		{"no beat", []signal{noData}, noData, -1},
		{"the first epoch is open", nil, noise, 299},
		{"the open epoch counts after a beating heart", []signal{heart}, noise, 599},
		{"the open epoch does not count in a run", []signal{heart, noise}, noise, 299},
		{"noise from the start", []signal{noData, noise, noise}, noise, 300},
		{"P waves from the start", []signal{pWaves, pWaves}, pWaves, 0},
		{"asystole", []signal{heart, heart.with(event.Asystole, 201)}, noise, 299},
		{"VF", []signal{heart, heart.with(event.VentricularFibrillation, 201)}, noise, 299},
		{"artefact", []signal{heart, heart.with(event.Artefact, 201)}, noise, 299},
		{"lost signal", []signal{heart, heart.with(event.SignalLost, 201)}, noise, 299},
		{"two thirds are unread", []signal{heart, heart.with(event.Artefact, 200)}, noise, 899},
		{"VT in a good signal", []signal{heart, heart.with(event.VentricularTachycardia, 300)}, noData, 599},
		{"half of the beats are poor", []signal{heart, beatsOf(stretch{seconds: 150}, stretch{seconds: 150, flags: poor})}, noise, 899},
		{"most beats are poor", []signal{heart, beatsOf(stretch{seconds: 149}, stretch{seconds: 151, flags: poor})}, noise, 299},
		{"beats after a gap are not rated", []signal{noise, afterGap(11)}, noData, 0},
		{"later beats are", []signal{noise, afterGap(12)}, noData, 312},
		{"every interval is rejected, as in bigeminy", []signal{heart, beatsOf(stretch{seconds: 300, flags: ecg.Jump})}, noData, 599},

		{"poor beats are regular", []signal{heart, regularFor(151)}, noData, 599},
		{"poor beats alternate", []signal{heart, beatsOf(stretch{seconds: 300, flags: poor, cycle: []int32{600, 1400}})}, noData, 599},
		{"poor beats are out of range", []signal{heart, beatsOf(stretch{seconds: 300, flags: ecg.Quality | ecg.Range})}, noData, 299},
		{"poor beats are half regular", []signal{heart, regularFor(150)}, noData, 299},
		{"poor beats are regular in some artefact", []signal{heart, wide.with(event.Artefact, 60)}, noData, 599},
		{"poor beats are regular in more artefact", []signal{heart, wide.with(event.Artefact, 61)}, noData, 299},
		{"poor beats are VT", []signal{heart, wide.with(event.VentricularTachycardia, 151)}, noData, 299},
		{"poor beats have no ECG", []signal{heart, {beats: wide.beats, scope: event.IntervalsOnly}}, noData, 299},
		{"poor beats were not analysed", []signal{heart, {beats: wide.beats, unanalysed: true}}, noData, 299},
		{"good beats were not analysed", []signal{noise, {beats: heart.beats, unanalysed: true}}, noise, 899},

		{"a stray epoch passes", []signal{heart, noise, partly(61)}, noise, 299},
		{"a stray epoch follows no data", []signal{heart, noData, partly(61)}, noise, 299},
		{"the first epoch passes", []signal{noData, partly(200)}, noise, 899},
		{"noise began in an epoch that passes", []signal{heart, partly(200), noise}, noise, 400},
		{"two epochs pass", []signal{heart, noise, partly(150), partly(150)}, noise, 1499},
		{"one epoch passes clearly", []signal{heart, noise, partly(60)}, noise, 1199},
		{"a run has epochs without data", []signal{heart, noise, noData, noData, noise, noData}, noise, 299},
		{"noise follows epochs without data", []signal{heart, noData}, noise, 299},
		{"a run has a few good seconds", []signal{heart, noise, beatsOf(stretch{seconds: 9}).with(event.SignalLost, 291)}, noData, 299},
		{"the link is lost early in an epoch", []signal{heart, beatsOf(stretch{seconds: 30}).with(event.SignalLost, 270), noData}, noData, 329},

		{"a clean minute in a run", []signal{heart, noise}, cleanFor(50), 759},
		{"less than a clean minute", []signal{heart, noise}, cleanFor(49), 299},
		{"clean seconds are spread over two minutes", []signal{heart, noise}, beatsOf(stretch{seconds: 40}, stretch{seconds: 40, missing: true}, stretch{seconds: 40}), 299},
		{"a clean minute of bigeminy", []signal{heart, noData}, beatsOf(stretch{seconds: 60, flags: ecg.Jump}), 659},
		{"intervals are out of range", []signal{heart, noData}, beatsOf(stretch{seconds: 60, flags: ecg.Range}), 299},
		{"a clean minute was followed by noise", []signal{heart, noise, cleanFor(60)}, noise, 299},
		{"a clean minute after P waves", []signal{heart, pWaves, noise}, heart, 299},
		{"a clean minute in a later run than P waves", []signal{pWaves, heart, noise}, heart, 1199},
		{"the flags passed a minute too much", []signal{heart, cleanFor(60).with(event.Artefact, 300)}, heart, 299},
		{"the flags passed less", []signal{heart, cleanFor(59).with(event.Artefact, 300)}, heart, 899},
	})
}

type heartbeatCase struct {
	name   string
	closed []signal
	open   signal
	want   int64
}

// checkHeartbeats requires the same result of a cache that has followed each epoch, and of a new one.
func checkHeartbeats(t *testing.T, cases []heartbeatCase) {
	t.Helper()
	for _, tt := range cases {
		t.Run(tt.name, func(t *testing.T) {
			s := open(t)
			var polled store.HeartbeatCache
			for i, g := range tt.closed {
				addClosed(t, s, epoch0+int64(i), g)
				lastHeartbeat(t, s, &polled)
			}
			add(t, s, tt.open.batch(epoch0+int64(len(tt.closed))))
			must.Equal(t, lastHeartbeat(t, s, &polled), tt.want)
			s.restart(t)
			must.Equal(t, lastHeartbeat(t, s, new(store.HeartbeatCache)), tt.want)
		})
	}
}

func TestTheStartOfALongRunIsSearchedInSteps(t *testing.T) {
	s := open(t)
	var c store.HeartbeatCache
	addClosed(t, s, epoch0, heart)
	must.Equal(t, lastHeartbeat(t, s, &c), 299)
	addClosed(t, s, epoch0+1, slices.Repeat([]signal{beatsOf(stretch{seconds: 3, flags: poor})}, 300)...)
	for _, want := range []int64{-1, -1, 299, 299} {
		must.Equal(t, lastHeartbeat(t, s, &c), want)
	}
}

func TestLastHeartbeatForgetsDeletedEpochs(t *testing.T) {
	for name, remove := range map[string]func(*testing.T, *file) error{
		"forgotten": func(_ *testing.T, s *file) error { return s.Forget(patient) },
		"erased": func(_ *testing.T, s *file) error {
			_, err := s.BeginErasure(patient, epoch0+2)
			return err
		},
		"rewound": func(t *testing.T, s *file) error { return s.Rewind(t.Context(), patient, epoch0, nil) },
	} {
		t.Run(name, func(t *testing.T) {
			s := open(t)
			var c store.HeartbeatCache
			addClosed(t, s, epoch0, heart, heart)
			must.Equal(t, lastHeartbeat(t, s, &c), 599)
			must.OK(t, remove(t, s))
			must.Equal(t, lastHeartbeat(t, s, &c), -1)
			addClosed(t, s, epoch0+2, noise)
			must.Equal(t, lastHeartbeat(t, s, &c), 600)
		})
	}
}

func TestADamagedEpochGivesNoHeartbeatUntilAGoodOneFollows(t *testing.T) {
	s := open(t)
	var c store.HeartbeatCache
	addClosed(t, s, epoch0, heart)
	must.Equal(t, lastHeartbeat(t, s, &c), 299)
	addClosed(t, s, epoch0+1, pWaves)
	s.restart(t, func(tx *bolt.Tx) error {
		rows := bucketOf(tx, patient).Bucket([]byte("events3"))
		key, _ := rows.Cursor().Last()
		return rows.Put(key, []byte("damaged"))
	})
	_, ok, err := s.LastHeartbeat(patient, &c)
	must.Is(t, err, store.ErrDamaged)
	must.Equal(t, ok, false)
	addClosed(t, s, epoch0+2, heart)
	must.Equal(t, lastHeartbeat(t, s, &c), 899)
}
