package notify

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/config"
	"statnet/ecg"
	analysis "statnet/ecg/rhythm"
	"statnet/ecg/strip"
	"statnet/ecg/wfdb"
	"statnet/roles/node/health"
	"statnet/roles/querier/report"
	"statnet/stat"
	"statnet/store"
	"statnet/test/ecgtest"
	"statnet/test/must"
	"statnet/test/trends"
	"statnet/test/wardsim"
)

// These helpers pass a strap's signal through the detector, the analysis and the store, and on to Today's finding and both watches.

const strapHz, strapFrame = 130, 73 // as a Polar H10 sends them

// trace returns the microvolts of a sample, or NaN if it does not arrive.
type trace func(i int) float64

func sampleAt(d time.Duration) int { return int(d.Seconds() * strapHz) }

// traceOf returns the first lead of a record at strapHz. It repeats.
func traceOf(t *testing.T, path string) (s trace, length time.Duration) {
	t.Helper()
	rec, err := wfdb.Open(path)
	must.OK(t, err)
	counts, err := rec.Counts(0)
	must.OK(t, err)
	hz := int(rec.Rate(0) / 1000)
	width := (hz + strapHz - 1) / strapHz
	out := make([]float64, len(counts)*strapHz/hz-1)
	for i := range out {
		for _, c := range counts[i*hz/strapHz:][:width] {
			if out[i] += float64(c-int32(rec.Signals[0].Baseline)) * 1000 / rec.Signals[0].Gain / float64(width); c == wfdb.Missing {
				out[i] = math.NaN()
			}
		}
	}
	return func(i int) float64 { return out[i%len(out)] }, time.Duration(len(out)/strapHz) * second
}

// recordedNoise returns em or ma of the Noise Stress Test Database above 0.7 Hz, with an RMS in microvolts.
func recordedNoise(t *testing.T, name string, rms float64) trace {
	t.Helper()
	raw, length := traceOf(t, ecgtest.File(t, "events", "nstdb", name+".hea"))
	out, level, energy := make([]float64, sampleAt(length)), raw(0), 0.0
	for i := range out {
		level += (raw(i) - level) * 2 * math.Pi * 0.7 / strapHz
		out[i] = raw(i) - level
		energy += out[i] * out[i]
	}
	gain := rms / math.Sqrt(energy/float64(len(out)))
	return func(i int) float64 { return gain * out[i%len(out)] }
}

func hiss(rms float64) trace {
	random := rand.New(rand.NewPCG(1, 1))
	return func(int) float64 { return rms * random.NormFloat64() }
}

func outOfRange(int) float64 { return math.NaN() }

func (s trace) plus(other trace) trace { return func(i int) float64 { return s(i) + other(i) } }

// during replaces a part of s.
func (s trace) during(from, to time.Duration, other trace) trace {
	a, b := sampleAt(from), sampleAt(to)
	return func(i int) float64 {
		if a <= i && i < b {
			return other(i)
		}
		return s(i)
	}
}

// losing drops each frame with a probability in percent.
func (s trace) losing(percent int) trace {
	random, frame, lost := rand.New(rand.NewPCG(2, 2)), -1, false
	return func(i int) float64 {
		if i/strapFrame != frame {
			frame, lost = i/strapFrame, random.IntN(100) < percent
		}
		if lost {
			return math.NaN()
		}
		return s(i)
	}
}

// beating returns a synthetic ECG. interval gives the seconds from a beat to the next.
func beating(length time.Duration, interval func(at time.Duration) float64) trace {
	waves := []struct{ at, width, height float64 }{{-170, 25, 120}, {-25, 9, -100}, {0, 11, 1200}, {28, 10, -250}, {270, 45, 300}}
	random, out := rand.New(rand.NewPCG(1, 1)), make([]float64, sampleAt(length))
	for ms := 500.0; ms < float64(length.Milliseconds()); ms += 1000 * interval(time.Duration(ms)*time.Millisecond) * (0.98 + 0.04*random.Float64()) {
		for i := int(ms-300) * strapHz / 1000; i < min(int(ms+450)*strapHz/1000, len(out)); i++ {
			for _, w := range waves {
				if x := (1000*float64(i)/strapHz - ms - w.at) / w.width; x*x < 16 {
					out[i] += w.height * math.Exp(-x*x/2)
				}
			}
		}
	}
	return trace(func(i int) float64 { return out[i%len(out)] }).plus(hiss(12))
}

// resident is what a gateway has made of one strap, from midnight on.
type resident struct {
	epochs    []stat.Epoch // those that it would commit
	pauses    []stat.Pause
	heartbeat []time.Time // last_heartbeat after each minute
	states    []string    // of the link in each minute; nil if it is always connected
}

// wear records a signal with a flush each minute.
func wear(t *testing.T, s trace, length time.Duration) *resident {
	t.Helper()
	return wearThroughCrash(t, s, length, crash{})
}

// crash is a time in which the gateway is down. It keeps only what it had stored at the last full minute. The zero value is none.
type crash struct{ at, restart time.Duration }

// wearThroughCrash is [wear] for a gateway that crashes.
func wearThroughCrash(t *testing.T, s trace, length time.Duration, c crash) *resident {
	t.Helper()
	st, err := store.NewLoader(filepath.Join(t.TempDir(), "gateway.db"), store.Options{}) // its store omits fsync
	must.OK(t, err)
	defer st.Discard()
	var (
		line     *ecg.Line
		analyzer *analysis.Analyzer
		tape     *strip.Tape
		cache    store.HeartbeatCache
		b        store.PatientBatch
		saved    []byte // the analyser's state, which a source stores with each trace
	)
	start := func(at time.Duration) {
		line, err = ecg.NewLine(ecg.Config{RateMilliHz: strapHz * 1000, NanovoltPerCount: 1000, Tuning: ecg.DefaultTuning()}, midnight.Add(at).UnixMicro())
		must.OK(t, err)
		analyzer, tape, cache = analysis.NewAnalyzer(strapHz*1000, saved), strip.NewTape(strapHz*1000), store.HeartbeatCache{}
		tape.Findings = analyzer.Take
	}
	start(0)
	sink := ecg.Sink{
		Samples: func(at []int64, v []int32) { analyzer.PutAll(at, v); tape.PutAll(at, v) },
		Beat: func(_ ecg.Peak, beat ecg.Beat) error {
			analyzer.Beat(beat)
			tape.Beat(beat)
			b.Beats = append(b.Beats, beat)
			return nil
		},
		Second: func(at int64) error {
			if n := len(b.Segments) - 1; n >= 0 && at-b.Segments[n].To < 500_000 {
				b.Segments[n].To += 1e6
			} else {
				b.Segments = append(b.Segments, store.Segment{From: at, To: at + 1e6})
			}
			return nil
		},
		Gap: func(_, _ int64) error { analyzer.Break(); tape.Break(); return nil },
	}
	r, missing := &resident{heartbeat: []time.Time{{}}}, int64(0)
	for now := minute; now <= length+minute; now += minute {
		from := now - minute
		if c.at < now && from < c.restart {
			from, missing = min(c.restart, now), 0
			start(from)
		}
		for i := sampleAt(from); i < sampleAt(now); i++ {
			v := s(i)
			if math.IsNaN(v) {
				missing++
			}
			if missing > 0 && (!math.IsNaN(v) || i == sampleAt(now)-1) {
				must.OK(t, line.Gap(missing, sink))
				missing = 0
			}
			if !math.IsNaN(v) {
				if err := line.Put(int32(math.Round(v)), sink); err != nil {
					t.Fatal(err)
				}
			}
		}
		b.Until = midnight.Add(now - 18*second).UnixMicro()
		if b.Traces = tape.Take(b.Until); len(b.Traces) > 0 {
			saved = analyzer.State()
		}
		_, err := st.Append(store.Batch{"p": b})
		must.OK(t, err)
		last, ok, err := st.LastHeartbeat("p", &cache)
		must.OK(t, err)
		if b, r.heartbeat = (store.PatientBatch{}), append(r.heartbeat, time.Time{}); ok {
			r.heartbeat[len(r.heartbeat)-1] = time.UnixMicro(last)
		}
	}
	r.commit(t, st.Store, length)
	return r
}

// commit takes the epochs as a gateway commits them: a beatless one has no sums, and none follows after an hour.
func (r *resident) commit(t *testing.T, st *store.Store, length time.Duration) {
	recorded := int64(0)
	for k := midnight.Unix() / 300; k < midnight.Add(length).Unix()/300; k++ {
		e := stat.Epoch{Number: k}
		beatless, err := st.Beatless("p", k)
		must.OK(t, err)
		if !beatless {
			recorded = k
			e.Totals, err = st.Window("p", k, k+1)
			must.OK(t, err)
		} else if k-recorded > 12 {
			continue
		}
		o, _, err := st.Notes("p", k)
		must.OK(t, err)
		e.ECG = o.Notes.Events
		r.epochs = append(r.epochs, e)
		for _, p := range o.Notes.Pauses {
			from := time.Unix(k*300, 0).UTC().Add(time.Duration(int64(p.End)-int64(p.Ms)) * time.Millisecond)
			r.pauses = append(r.pauses, stat.Pause{From: from, Ms: uint64(p.Ms), Disturbed: p.Disturbed(), NoECG: p.Moves == strip.NoECG})
		}
	}
}

// trend returns a trend as a query has it.
func (r *resident) trend(id string, from, to time.Time) stat.PatientTrend {
	outside := func(at time.Time) bool { return at.Before(from) || !at.Before(to) }
	epochs := slices.DeleteFunc(slices.Clone(r.epochs), func(e stat.Epoch) bool { return outside(time.Unix(e.Number*300, 0)) })
	if len(epochs) == 0 {
		return stat.PatientTrend{Patient: id, Missing: "no_data"}
	}
	c := stat.TrendOf(id, "gw-1", epochs)
	c.Pauses = slices.DeleteFunc(slices.Clone(r.pauses), func(p stat.Pause) bool { return outside(p.From.Add(time.Duration(p.Ms) * time.Millisecond)) })
	c.FindEvents(epochs, from, to)
	return c
}

// today returns the finding of the 24 hours before a clock time. The time before midnight repeats the third epoch.
func (r *resident) today(clock string) report.TrendFinding {
	day := resident{pauses: r.pauses}
	for k := range int64(288) {
		e := r.epochs[2]
		e.Number = midnight.Unix()/300 - 288 + k
		day.epochs = append(day.epochs, e)
	}
	day.epochs = append(day.epochs, r.epochs...)
	return report.FindingOf(day.trend("p", at(clock).Add(-24*hour), at(clock)), 24*hour)
}

func residentID(i int) string { return fmt.Sprintf("p-%04d", i+1) }

// doctorsWatch returns a querier's watch over some residents. Like every simulated watch, it starts at 01:03.
func doctorsWatch(t *testing.T, all ...*resident) *simulation {
	var ids []string
	for i := range all {
		ids = append(ids, residentID(i))
	}
	c := &config.Cluster{Gateways: []config.Gateway{{ID: "gw-1", Patients: ids}}, Policy: []config.Rule{watchRule(ids...)}}
	s := simulate(t, nil)
	s.observer = &rhythm{id: "watch", every: roundEvery, log: s.log, cluster: func() *config.Cluster { return c }, knownAF: func() map[string]bool { return nil },
		query: func(_ context.Context, patients []string, from, to time.Time) (report.Trends, error) {
			var found []stat.PatientTrend
			for _, id := range patients {
				found = append(found, all[slices.Index(ids, id)].trend(id, from, to))
			}
			return trends.Pack(to.Sub(from), found...), nil
		}}
	s.restart()
	return s
}

// nursesWatch returns an operator's watch over some residents.
func nursesWatch(t *testing.T, silence time.Duration, day dayHours, all ...*resident) (s *simulation) {
	s = simulate(t, &devices{silence: silence, day: day, examine: func(context.Context) *health.Cluster {
		var ids []string
		var reports []health.Patch
		for i, r := range all {
			m, state := min(int(s.clock.Sub(midnight)/minute), len(r.heartbeat)-1), "connected"
			if r.states != nil {
				state = r.states[m]
			}
			ids, reports = append(ids, residentID(i)), append(reports, health.Patch{Gateway: "gw-1", At: s.clock,
				Patient: residentID(i), Patch: fmt.Sprint("bed-", i+1), State: state, LastBeat: r.heartbeat[m]})
		}
		gateway := health.Node{Path: "gateway/gw-1", Role: "gateway", Health: "ok", Detail: map[string]string{"attached_to": "s1"}}
		return wardsim.Judge(&health.Cluster{Nodes: []health.Node{gateway}}, map[string][]string{"gw-1": ids}, reports, s.clock)
	}})
	return s
}

// told runs a watch until a clock time, and returns its notices that contain a text.
func (s *simulation) told(until, text string) []string {
	s.runUntil(until)
	return slices.DeleteFunc(slices.Clone(s.notices.got), func(n string) bool { return !strings.Contains(n, text) })
}

func sinus() trace { return beating(10*minute, func(time.Duration) float64 { return 60.0 / 70 }) }

// absence is a time without heartbeats, with the state of the link in it.
type absence struct {
	from, length time.Duration
	state        string
}

const linkDown = "down: out of range"

// byDay are the hours that the guide advises.
var byDay = dayHours{7 * hour, 20 * hour}

// returnLag is how much later than her link the heartbeats of a resident who has returned are reported, at worst.
const returnLag = 4 * minute

// living returns a resident who has only reports. After 66 minutes without a heartbeat, an H10 may be reported as idle.
func living(absences ...absence) *resident {
	r, last := new(resident), midnight
	for now := time.Duration(0); now <= 26*hour; now += minute {
		state := "connected"
		switch i := slices.IndexFunc(absences, func(a absence) bool { return a.from < now && now <= a.from+a.length }); {
		case i >= 0 && now-absences[i].from > 66*minute:
			state = "idle"
		case i >= 0:
			state = absences[i].state
		case !slices.ContainsFunc(absences, func(a absence) bool { return a.length > minute && a.from < now && now <= a.from+a.length+returnLag }):
			last = midnight.Add(now)
		}
		r.heartbeat, r.states = append(r.heartbeat, last), append(r.states, state)
	}
	return r
}
