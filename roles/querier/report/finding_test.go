package report

import (
	"strings"
	"testing"
	"time"

	"statnet/ecg/event"
	"statnet/stat"
	"statnet/test/days"
	"statnet/test/must"
)

// TestFinding checks that the most dangerous finding leads, and that a normal one needs enough data.
func TestFinding(t *testing.T) {
	const day = 24 * time.Hour
	raised, quiet := true, false
	// A healthy day of one patient; each case changes it.
	well := rhythmSummary{patients: 1, rate: 70, counted: true, pausesCounted: true, analysable: 288, recorded: day, window: day}
	for name, tt := range map[string]struct {
		change  func(r *rhythmSummary)
		title   string
		text    []string
		look    bool
		unknown bool
	}{
		"well": {func(*rhythmSummary) {}, "The sums of 24 h show no slow, fast or irregular rhythm and, in the time read, no pause over 3 s. They cannot rule out a dangerous rhythm or short episodes of AF.",
			[]string{"asystole, long pauses, short episodes of AF", "not a medical device"}, false, false},
		"pauses come first": {func(r *rhythmSummary) { r.pauses, r.rate, r.irregular, r.rejected = 30, 40, 100, 0.37 }, "30 pauses over 3 s, or missed beats; bradycardia, mean 40/min; irregular rhythm, possible AF or many ectopic beats. Check with an ECG.",
			[]string{"37 % of the beats", "(100 of 288 "}, true, false},
		"one pause":                  {func(r *rhythmSummary) { r.pauses = 1 }, "1 pause over 3 s, or missed beats. Check with an ECG.", nil, true, false},
		"slow":                       {func(r *rhythmSummary) { r.rate, r.irregular = 49.4, 288 }, "Bradycardia, mean 49/min; irregular rhythm, possible AF or many ectopic beats. Check with an ECG.", nil, true, false},
		"slow, not asked for rhythm": {func(r *rhythmSummary) { *r = rhythmSummary{patients: 1, rate: 22, recorded: day, window: day} }, "Bradycardia, mean 22/min. Check with an ECG.", nil, true, false},
		"at 50":                      {func(r *rhythmSummary) { r.rate = 50 }, "The sums of 24 h show no slow,", nil, false, false},
		"at 100":                     {func(r *rhythmSummary) { r.rate = 100 }, "The sums of 24 h show no slow,", nil, false, false},
		"fast":                       {func(r *rhythmSummary) { r.rate = 101 }, "Tachycardia, mean 101/min. Check with an ECG.", nil, true, false},
		"fast for a part of it":      {func(r *rhythmSummary) { r.fast, r.slow = 0.104, 0.03 }, "Under 50/min in at least 3 % of time, over 100/min in at least 10 % of time. Check with an ECG.", nil, true, false},
		"slow all the time":          {func(r *rhythmSummary) { r.rate, r.slow = 22, 0.97 }, "Bradycardia, mean 22/min. Check with an ECG.", nil, true, false},
		"slow, and fast at times":    {func(r *rhythmSummary) { r.rate, r.slow, r.fast = 45, 0.8, 0.2 }, "Bradycardia, mean 45/min; under 50/min in at least 80 % of time, over 100", nil, true, false},
		"slow at night":              {func(r *rhythmSummary) { r.slow = 0.05 }, "The sums of 24 h show no irregular rhythm and, in the time read, no pause over 3 s. They cannot rule out a dangerous rhythm or short episodes of AF.", []string{"Under 50/min in at least 5 % of time."}, false, false},
		"irregular":                  {func(r *rhythmSummary) { r.irregular, r.rejected = 3, 0.5 }, "Irregular rhythm, possible AF or many ectopic beats. Check with an ECG.", []string{"1.0 % of analysable time (3 of 288 "}, true, false},
		"hardly irregular":           {func(r *rhythmSummary) { r.irregular = 2 }, "The sums of 24 h show hardly any irregular rhythm and, in the time read, no pause over 3 s. They cannot rule out a dangerous rhythm or short episodes of AF.", []string{"0.7 %"}, false, false},
		"many beats rejected":        {func(r *rhythmSummary) { r.rejected = 0.23 }, "The rhythm cannot be judged: 23 % of the beats do not fit a regular rhythm.", nil, true, true},
		"little recorded":            {func(r *rhythmSummary) { r.recorded, r.analysable = 29*time.Minute, 5 }, "The rhythm cannot be judged: recorded 29 min of 24 h.", nil, false, true},
		"half recorded":              {func(r *rhythmSummary) { r.recorded, r.analysable = 12*time.Hour, 144 }, "The sums of 12 h show no slow, fast or irregular rhythm and, in the time read, no pause over 3 s. They cannot rule out a dangerous rhythm or short episodes of AF.", nil, false, false},
		"little recorded, a pause":   {func(r *rhythmSummary) { r.recorded, r.analysable, r.pauses = 29*time.Minute, 5, 2 }, "2 pauses over 3 s, or missed beats. Check with an ECG.", []string{"Recorded 29 min of 24 h."}, true, false},
		"counted for an hour only":   {func(r *rhythmSummary) { r.analysable = 12 }, "The rhythm cannot be judged: analysable in 1 h of 24 h.", nil, false, true},
		"several patients": {func(r *rhythmSummary) { r.patients, r.analysable = 9, 9*288 }, "The sums of 24 h show no slow,",
			[]string{"A sum over 9 patients does not identify the affected patient, and can mask a finding in one"}, false, false},
		"no pauses counted":     {func(r *rhythmSummary) { r.pausesCounted = false }, "The sums of 24 h show no slow, fast or irregular rhythm. They cannot rule out a dangerous rhythm or short episodes of AF.", []string{"asystole, pauses, short episodes of AF"}, false, false},
		"an older rule, raised": {func(r *rhythmSummary) { r.counted, r.flag = false, &stat.Flag{Raised: &raised} }, "Irregular rhythm, possible AF", nil, true, false},
		"an older rule, quiet":  {func(r *rhythmSummary) { r.counted, r.pausesCounted, r.flag = false, false, &stat.Flag{Raised: &quiet} }, "The sums of 24 h show no slow, fast or irregular rhythm. They cannot rule out a dangerous rhythm or short episodes of AF.", nil, false, false},
		"too few beats for it":  {func(r *rhythmSummary) { r.counted, r.flag = false, &stat.Flag{} }, "The rhythm cannot be judged: too few beats.", nil, false, true},
	} {
		r := well
		tt.change(&r)
		f := r.finding()
		if f == nil || !strings.HasPrefix(f.Title, tt.title) || f.Look != tt.look || f.Unjudged != tt.unknown {
			t.Errorf("%s: %+v, want %q, look %v, unjudged %v", name, f, tt.title, tt.look, tt.unknown)
			continue
		}
		for _, text := range append(tt.text, "These sums cannot show ventricular rhythms") {
			if !strings.Contains(f.Text, text) {
				t.Errorf("%s: the text is %q, without %q", name, f.Text, text)
			}
		}
	}
	if f := (rhythmSummary{patients: 1, rate: 70, recorded: day, window: day}).finding(); f != nil {
		t.Errorf("a query that looked for nothing finds %+v", f)
	}
}

// TestRecordedLength checks that variability is reported for the recorded time.
func TestRecordedLength(t *testing.T) {
	for seconds, want := range map[uint64]time.Duration{0: 0, 1800: 30 * time.Minute, 83_000: 24 * time.Hour, 86_400: 24 * time.Hour} {
		o := Output{Window: OutputWindow{From: time.Unix(0, 0), To: time.Unix(86_400, 0)}, Patients: stat.Cell{Count: 2},
			Coverage: Coverage{ObservedSeconds: stat.Cell{Count: 2 * seconds}}}
		if got := meanRecorded(o); got != want {
			t.Errorf("%d s of each patient's day = %v, want %v", seconds, got, want)
		}
	}
}

func TestCohortBradycardiaNamesGapsUnlessTheSumsRuleThemOut(t *testing.T) {
	for name, tt := range map[string]struct {
		accepted, ms, rejected, observed uint64
		want                             bool
	}{
		"intervals at 55/min":     {2400, 2_618_000, 30, 3000, true},
		"intervals at 49/min":     {2400, 2_939_000, 30, 3000, false},
		"no rejected beat":        {2400, 2_939_000, 0, 3000, false},
		"blocked beats, no gap":   {2000, 2_182_000, 800, 3529, false},
		"blocked beats, 2 % gaps": {2000, 2_182_000, 800, 3527, true},
		"a tachycardia":           {6000, 2_900_000, 30, 3000, false},
	} {
		spec := stat.Spec{Statistic: stat.Mean, Signal: stat.RR}
		r, err := stat.Compute(spec, stat.Sums{Sel: spec.Selection(), Patients: 1, N: tt.accepted, S1: tt.ms, REJ: tt.rejected, OBS: tt.observed})
		must.OK(t, err)
		f := rhythmOf(Output{Window: OutputWindow{From: time.Unix(0, 0), To: time.Unix(3600, 0)}, Result: r,
			Coverage: Coverage{ObservedSeconds: r.ObservedSeconds, RejectedBeats: r.RejectedBeats}}).finding()
		if f == nil || !f.Look || strings.Contains(f.Text, "Gaps may lower the rate.") != tt.want {
			t.Errorf("%s: got %+v, want a finding that names gaps: %t", name, f, tt.want)
		}
	}
}

func TestSlowTrendNamesGapsOfItsOwnTime(t *testing.T) {
	bigeminy := func(d *days.Day, from, to int, rate, observed uint64) {
		for _, e := range d.Epoch[from:to] {
			e.Totals = stat.Totals{REJ: rate * observed / 60, OBS: observed}
		}
	}
	for name, tt := range map[string]struct {
		change func(*days.Day)
		want   bool
	}{
		"a slow hour with gaps": {func(d *days.Day) { bigeminy(d, 12, 24, 42, 294) }, true},
		"with fewer gaps":       {func(d *days.Day) { bigeminy(d, 12, 24, 42, 295) }, false},
		"gaps at another time":  {func(d *days.Day) { bigeminy(d, 12, 24, 42, 300); bigeminy(d, 24, 288, 70, 240) }, false},
		"a slow mean with gaps": {func(d *days.Day) { bigeminy(d, 0, 288, 48, 240) }, true},
		"a fast mean with gaps": {func(d *days.Day) { bigeminy(d, 0, 288, 110, 240) }, false},
		"a bradycardia timed in the ECG": {func(d *days.Day) {
			bigeminy(d, 12, 24, 31, 240)
			d.AddEvent(event.Bradycardia, time.Hour, time.Hour, 35)
		}, false},
		"no rejected beat": {func(d *days.Day) { d.SetRate(12, 13, 42); d.Epoch[12].OBS = 240 }, false},
	} {
		if f := findingOfDay(tt.change); !f.Look || strings.Contains(f.Text, "; gaps may lower the rate.") != tt.want {
			t.Errorf("%s: got %+v, want a finding that names gaps: %t", name, f.Finding, tt.want)
		}
	}
}

func TestTheEndOfAFileIsNoGap(t *testing.T) {
	c := stat.TrendOf("", "", []stat.Epoch{{REJ: 140, OBS: 200, ECG: &event.Summary{}}})
	must.Equal(t, GapsMayExplainSlowRate(c, 200*time.Second), false)
	must.Equal(t, GapsMayExplainSlowRate(c, 250*time.Second), true)
}
