package stat_test

import (
	"testing"
	"time"

	"statnet/ecg/event"
	"statnet/stat"
	"statnet/test/days"
	"statnet/test/must"
)

const af = event.AtrialFibrillation

// dayOf returns a day whose summaries have one scope.
func dayOf(scope event.Scope) *days.Day {
	d := days.New(midnight, true)
	for _, e := range d.Epoch {
		e.ECG.Scope = scope
	}
	return d
}

func TestAFSummary(t *testing.T) {
	const h, m, s = time.Hour, time.Minute, time.Second
	for _, tt := range []struct {
		name   string
		change func(d *days.Day)
		want   stat.AFSummary
	}{
		{"29 s are no episode", func(d *days.Day) { d.AddEvent(af, h-10*s, 29*s, 100) }, stat.AFSummary{Burden: "0", ReadableSeconds: 86400}},
		{"three episodes and a short piece", func(d *days.Day) {
			d.AddEvent(af, h-20*s, 40*s, 150)
			d.AddEvent(af, h+2*m, 20*s, 150)
			d.AddEvent(af, 3*h+m, 10*m, 140)
			d.AddEvent(af, 9*h, 3*h, 100)
		}, stat.AFSummary{Burden: "0.132407", Seconds: 11440, ReadableSeconds: 86400, Episodes: 3, LongestSeconds: 10800, HeartRate: 102}},
		{"unread time between and within pieces counts for neither", func(d *days.Day) {
			d.AddEvent(af, 0, h, 90)
			d.AddEvent(event.SignalLost, h, 3*m, 0)
			d.AddEvent(af, h+3*m, 23*h-3*m, 90)
			d.AddEvent(event.Artefact, 5*h, 20*s, 0)
		}, stat.AFSummary{Burden: "1", Seconds: 86200, ReadableSeconds: 86200, Episodes: 1, LongestSeconds: 86400, HeartRate: 90}},
		{"artefact without a slot does not divide an episode", func(d *days.Day) {
			d.AddEvent(af, 0, h+3*m, 90)
			d.AddEvent(af, h+4*m, 23*h-4*m, 90)
			d.Epoch[12].ECG.Totals[af], d.Epoch[12].ECG.Totals[event.Artefact] = event.Total{Count: 2, Seconds: 240}, event.Total{Count: 11, Seconds: 60}
		}, stat.AFSummary{Burden: "1", Seconds: 86340, ReadableSeconds: 86340, Episodes: 1, LongestSeconds: 86400, HeartRate: 90}},
		{"a piece that spans gaps counts by the totals", func(d *days.Day) {
			d.AddEvent(af, h+m, 128*s, 90)
			d.Epoch[12].ECG.Totals[af] = event.Total{Count: 2, Seconds: 108}
		}, stat.AFSummary{Burden: "0.00125", Seconds: 108, ReadableSeconds: 86400, Episodes: 1, LongestSeconds: 128, HeartRate: 90}},
		{"epochs that are missing or were not searched are not readable", func(d *days.Day) {
			clear(d.Epoch[:46])
			d.Epoch[46].ECG, d.Epoch[47].ECG.Scope = nil, event.ECGWithoutAtrial
			d.AddEvent(af, 9*h, 5*h, 90)
		}, stat.AFSummary{Burden: "0.25", Seconds: 18000, ReadableSeconds: 72000, Episodes: 1, LongestSeconds: 18000, HeartRate: 90, UnsearchedSeconds: 600}},
		{"no readable time gives no burden", func(d *days.Day) { d.AddEvent(event.SignalLost, 0, 24*h, 0) }, stat.AFSummary{}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			for _, scope := range []event.Scope{event.WholeECG, event.IntervalsOnly} {
				d := dayOf(scope)
				tt.change(d)
				c := d.Trend("p-1")
				must.Equal(t, *c.AF, tt.want)
				must.Equal(t, c.Total(af), stat.EventTotal{Kind: af, Count: tt.want.Episodes, Seconds: tt.want.Seconds})
				var inAF, readable uint64
				for _, f := range c.FiveMinutes {
					inAF, readable = inAF+f.AFSeconds, readable+f.AFReadableSeconds
				}
				must.Equal(t, []uint64{inAF, readable}, []uint64{tt.want.Seconds, tt.want.ReadableSeconds})
			}
		})
	}
}

func TestAFBurdenOfAWindowThatEndsWithinAnEpoch(t *testing.T) {
	for _, lostAfterEnd := range []time.Duration{0, 180 * time.Second} {
		d := dayOf(event.WholeECG)
		d.AddEvent(af, 18*time.Second, time.Minute, 150)
		d.AddEvent(event.SignalLost, 2*time.Minute, lostAfterEnd, 0)
		epochs := []stat.Epoch{*d.Epoch[0]}
		c := stat.TrendOf("", "", epochs)
		c.FindEvents(epochs, midnight, midnight.Add(2*time.Minute))
		must.Equal(t, c.AF.Burden, "0.5")
	}
}

func TestASummaryOfIntervalsAddsOnlyAF(t *testing.T) {
	trend := func(d *days.Day) stat.PatientTrend {
		d.SetRate(12, 14, 35)
		d.Epoch[20].Pauses, d.Epoch[30].Irregular = 2, 1
		d.AddEvent(event.SignalLost, time.Hour, time.Minute, 0)
		return d.Trend("p-1", stat.Pause{From: midnight.Add(101 * time.Minute), Ms: 4000})
	}
	got := trend(dayOf(event.IntervalsOnly))
	got.AF = nil
	for i := range got.FiveMinutes {
		got.FiveMinutes[i].AFAnalysed, got.FiveMinutes[i].AFReadableSeconds = false, 0
	}
	must.Equal(t, got, trend(days.New(midnight, false)))
}

func TestAFBeforeTheIntervalsEndIsOngoing(t *testing.T) {
	d := dayOf(event.IntervalsOnly)
	d.AddEvent(af, time.Hour, 2*time.Minute, 120)
	d.AddEvent(event.SignalLost, 62*time.Minute, 3*time.Minute, 0)
	clear(d.Epoch[13:])
	must.Equal(t, *d.Trend("p-1").LongestAF(),
		stat.Event{Kind: af, From: midnight.Add(time.Hour), To: midnight.Add(62 * time.Minute), HeartRate: 120, Ongoing: true, Source: stat.FromIntervals})
}

func TestIrregularRhythmIsDisplayedOnlyWhereAFWasNotSearchedFor(t *testing.T) {
	d := dayOf(event.ECGWithoutAtrial)
	for _, e := range d.Epoch {
		e.Irregular = 1
	}
	must.Equal(t, d.Trend("p-1").AF, nil)
	for _, e := range d.Epoch[12:] {
		e.ECG.Scope = event.WholeECG
	}
	c := d.Trend("p-1")
	shown := c.ForDisplay()
	must.Equal(t, shown.Events, []stat.Event{{Kind: event.Irregular, From: midnight, To: midnight.Add(time.Hour), HeartRate: 70, BeganEarlier: true, Source: stat.FromSums}})
	must.Equal(t, shown.EventTotals, []stat.EventTotal{{Kind: event.Irregular, Count: 1, Seconds: 3600}})
	must.Equal(t, shown.ForDisplay(), shown)
	must.Equal(t, c.Events[0].Duration(), 24*time.Hour)
	must.Equal(t, c.Total(event.Irregular).Seconds, 86400)
}

func TestUnexplainedRejectionsGiveNoRate(t *testing.T) {
	for _, tt := range []struct {
		name   string
		change func(e *stat.Epoch)
		want   stat.Decimal
	}{
		{"T waves counted as beats", func(*stat.Epoch) {}, ""},
		{"a clean signal", func(e *stat.Epoch) { e.ECG.Totals[event.Artefact].Seconds = 29 }, "90"},
		{"ventricular bigeminy", func(e *stat.Epoch) { e.ECG.VentricularBeats = 170 }, "90"},
		{"atrial bigeminy", func(e *stat.Epoch) { e.ECG.SupraventricularBeats = 170 }, "90"},
		{"AF", func(e *stat.Epoch) { e.ECG.Totals[af].Seconds = 200 }, "90"},
		{"enough pairs to judge the rhythm", func(e *stat.Epoch) { e.M = 16 }, "90"},
		{"half of the intervals accepted", func(e *stat.Epoch) { e.N, e.REJ = 225, 225 }, "90"},
	} {
		e := stat.Epoch{N: 63, M: 13, REJ: 387, OBS: 300, ECG: &event.Summary{Scope: event.WholeECG}}
		e.ECG.Totals[event.Artefact] = event.Total{Count: 9, Seconds: 62}
		tt.change(&e)
		if got := stat.TrendOf("", "", []stat.Epoch{e}).MeanRate(); got != tt.want {
			t.Errorf("%s: mean rate %q, want %q", tt.name, got, tt.want)
		}
	}
}
