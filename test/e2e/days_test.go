//go:build e2e

package e2e

import (
	"bytes"
	"fmt"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"statnet/ecg/event"
	"statnet/stat"
	"statnet/test/ecgtest"
	"statnet/test/harness"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// clip is a stretch of a case file with 16-bit samples, played some times over.
type clip struct {
	file     string
	from, to int // seconds; to is 0 for the whole file
	times    int
}

// day is 24 hours of one patient's own rhythm around one real event.
type day struct {
	name     string
	hz, gain int // gain: counts a millivolt
	clips    []clip

	// The first event of the result. It begins lead after the start of the second clip, give or take slack.
	// A day with one clip has no such event.
	kind                event.Kind
	lead, length, slack time.Duration
	rate                int          // 0: not checked
	also                []event.Kind // the only other kinds of event that the day may have

	patterns []stat.Pattern // all that the querier derives from the day's five-minute values, most urgent first
}

func part(name string, times int) clip { return clip{file: "parts/" + name + ".s16", times: times} }

// paused surrounds a case made of MIT-BIH record 103 with that record's undisturbed end.
func paused(name string, kind event.Kind, length time.Duration) day {
	file := name + ".dat"
	return day{name: name, hz: 360, gain: 200, clips: []clip{{file, 200, 599, 70}, {file: file, times: 1}, {file, 200, 599, 150}},
		kind: kind, lead: 150 * time.Second, length: length, slack: 1500 * time.Millisecond}
}

var ventricular = []event.Kind{event.VentricularFibrillation, event.VentricularTachycardia}

var days = []day{
	{name: "arrest", hz: 250, gain: 200, clips: []clip{part("426-base", 114), part("426-vf", 1), part("flat", 360)},
		kind: event.VentricularFibrillation, length: 520 * time.Second, slack: 30 * time.Second, also: append(ventricular, event.Asystole)},
	{name: "vf", hz: 250, gain: 200, clips: []clip{part("426-base", 37), part("426-vf", 1), part("426-base", 116)},
		kind: event.VentricularFibrillation, length: 520 * time.Second, slack: 30 * time.Second, also: ventricular},
	{name: "vt", hz: 250, gain: 200, clips: []clip{part("611-base", 24), part("611-vt", 1), part("611-base", 75)},
		kind: event.VentricularTachycardia, length: 15 * time.Minute, slack: 30 * time.Second},
	{name: "block", hz: 360, gain: 200, clips: []clip{part("231-base", 56), part("231-block", 30), part("231-base", 156)},
		kind: event.Bradycardia, length: 117 * time.Minute, slack: time.Minute, rate: 36},
	{name: "flutter", hz: 360, gain: 200, clips: []clip{part("202-base", 20), part("202-flutter", 170), part("202-base", 56)},
		kind: event.Tachycardia, length: 118 * time.Minute, slack: time.Minute, rate: 132, also: []event.Kind{event.SupraventricularTachycardia}},
	{name: "af", hz: 360, gain: 200, clips: []clip{part("202-base", 20), part("202-af", 1), part("202-base", 62)},
		kind: event.AtrialFibrillation, length: 6 * time.Minute, slack: 30 * time.Second}, // until it turns into flutter
	paused("pause7", event.Pause, 7*time.Second),
	paused("pause8", event.Pause, 8*time.Second),
	paused("pause15", event.Asystole, 15*time.Second),
	paused("pause40", event.Asystole, 40*time.Second),
	paused("standstill25", event.Asystole, 25*time.Second),
	// The VT before this asystole has most of the beats of its epoch. The repeated 40 s have four premature ventricular
	// beats in 34 (model-labelled from a plot).
	{name: "asystole607", hz: 250, gain: 200, clips: []clip{{"asystole607.dat", 40, 80, 700}, {file: "asystole607.dat", times: 1}, {"asystole607.dat", 40, 80, 1500}},
		kind: event.Asystole, lead: 214 * time.Second, length: 83 * time.Second, slack: 10 * time.Second, also: append(ventricular, event.Pause),
		patterns: []stat.Pattern{stat.VentricularRhythm, stat.VentricularBurden}},
	{name: "q1804", hz: 360, gain: 1000, clips: []clip{{file: "q1804.dat", times: 144}}, rate: 52},
	{name: "healthy", hz: 360, gain: 200, clips: []clip{{"pause7.dat", 200, 599, 217}}},
}

// write makes the day's WFDB record, and returns it with the time at which its second clip begins.
func (d day) write(t *testing.T) (record string, second time.Duration) {
	t.Helper()
	var samples []byte
	for i, c := range d.clips {
		data := testkit.Read(t, ecgtest.File(t, "..", "cases", "events", c.file))
		if c.to > 0 {
			data = data[2*d.hz*c.from : 2*d.hz*c.to]
		}
		if i == 1 {
			second = time.Duration(len(samples)/2) * time.Second / time.Duration(d.hz)
		}
		samples = append(samples, bytes.Repeat(data, c.times)...)
	}
	return writeRecord(t, d.name, d.hz, d.gain, samples[:2*d.hz*(24*3600-1)]), second
}

// writeRecord writes 16-bit samples as a WFDB record, and returns its path.
func writeRecord(t *testing.T, name string, hz, gain int, samples []byte) string {
	t.Helper()
	record := filepath.Join(t.TempDir(), name)
	testkit.Write(t, record+".dat", samples)
	testkit.Write(t, record+".hea", fmt.Appendf(nil, "%s 1 %d %d\n%s.dat 16 %d/mV\n", name, hz, len(samples)/2, name, gain))
	return record
}

// TestWholeDays replays a day through gateway, ledger and querier: the right event comes first, with its
// strip, and nothing else is reported. All days but the cardiac arrest need a long run.
func TestWholeDays(t *testing.T) {
	t.Parallel()
	for _, d := range days {
		t.Run(d.name, func(t *testing.T) {
			if d.name != "arrest" {
				level.SkipUnlessLong(t, "replays a day of ECG")
			}
			record, second := d.write(t)
			out, _ := harness.Succeeds(t, "demo", "--proofs=false", "--stat", "course", "--ecg", "--output", "json", "--record", record)
			result := harness.Decode[struct {
				Window struct{ From, To time.Time }
				Value  []stat.PatientTrend
			}](t, out)
			c := result.Value[0].ForDisplay()
			if window := result.Window.To.Sub(result.Window.From); window != 24*time.Hour {
				t.Fatalf("the window lasts %v, want 24h", window)
			}
			d.checkFirst(t, c, result.Window.From.Add(second))
			d.checkRest(t, c)
			if d.name == "arrest" {
				checkSignalEnds(t, c, result.Window.To)
			}
		})
	}
}

func (d day) checkFirst(t *testing.T, c stat.PatientTrend, second time.Time) {
	t.Helper()
	if len(d.clips) == 1 {
		if mean, _ := c.HeartRate.Float(); d.rate > 0 && max(mean-float64(d.rate), float64(d.rate)-mean) > 2 {
			t.Errorf("mean rate = %.1f, want %d", mean, d.rate)
		}
		return
	}
	if len(c.Events) == 0 {
		t.Fatalf("no event, want %v", d.kind)
	}
	e, begin := c.Events[0], second.Add(d.lead)
	t.Logf("first of %d events: %v for %v at %d/min, %v from its label", len(c.Events), e.Kind, e.To.Sub(e.From), e.HeartRate, e.From.Sub(begin))
	if e.Kind != d.kind || e.From.Sub(begin).Abs() > d.slack || (e.To.Sub(e.From)-d.length).Abs() > d.slack {
		t.Errorf("first event = %+v, want %v from %v for %v", e, d.kind, begin, d.length)
	}
	if d.rate > 0 && max(e.HeartRate-d.rate, d.rate-e.HeartRate) > 2 {
		t.Errorf("rate = %d, want %d", e.HeartRate, d.rate)
	}
	if !slices.ContainsFunc(c.ECG, func(s stat.ECG) bool {
		return s.From.Before(e.To.Add(-3*time.Second)) && s.End().After(e.From.Add(3*time.Second))
	}) {
		t.Errorf("none of %d strips shows the event", len(c.ECG))
	}
}

// checkRest allows short unreadable stretches, which every real day has, and no finding that the day lacks.
func (d day) checkRest(t *testing.T, c stat.PatientTrend) {
	t.Helper()
	var patterns []stat.Pattern
	for _, e := range c.Events {
		if e.Pattern != "" {
			patterns = append(patterns, e.Pattern)
			continue
		}
		expected := len(d.clips) > 1 && e.Kind == d.kind || slices.Contains(d.also, e.Kind)
		unread := e.Kind == event.Artefact || e.Kind == event.SignalLost
		if !expected && (!unread || e.To.Sub(e.From) > 5*time.Minute && d.name != "arrest") {
			t.Fatalf("unexpected event %+v", e)
		}
	}
	must.Equal(t, patterns, d.patterns)
}

// checkSignalEnds expects the six hours after the arrest to be reported to the end of the window.
func checkSignalEnds(t *testing.T, c stat.PatientTrend, end time.Time) {
	t.Helper()
	var silent time.Duration
	ongoing := false
	for _, e := range c.Events {
		if e.Kind == event.Asystole || e.Kind == event.SignalLost {
			silent += e.To.Sub(e.From)
			ongoing = ongoing || e.Ongoing && e.To.Equal(end)
		}
	}
	if want := end.Sub(c.Events[0].To); !ongoing || (silent-want).Abs() > time.Minute {
		t.Errorf("%v without a heartbeat, ongoing: %v; want %v, to the end of the window", silent, ongoing, want)
	}
}
