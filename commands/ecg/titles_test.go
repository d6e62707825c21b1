package ecg

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"statnet/ecg/synth"
	"statnet/test/level"
	"statnet/test/must"
)

// listFigures is what `ecg events` says of a file, without the words that name the file or a line.
type listFigures struct {
	Beats    int
	Duration float64 `json:"duration_s"`
	Unread   float64 `json:"unread_s"`
	Rate     float64 `json:"mean_hr_bpm"`
	Doubt    string
	Events   []struct{ Kind string }
}

func eventFigures(t *testing.T, text string, flags ...string) (got listFigures) {
	t.Helper()
	args := append([]string{"events", written(t, "list.csv", text), "--output", "json"}, flags...)
	must.OK(t, json.Unmarshal([]byte(mustRun(t, args...)), &got))
	return got
}

// timedECG returns 40 s of an ECG, of which 5 s are missing. format gets a sample's time in units of so
// many seconds, and its microvolts.
func timedECG(t *testing.T, heading, format string, unit float64) string {
	heart, err := synth.New(synth.Config{RateMilliHz: 125_000, MeanMS: 830})
	must.OK(t, err)
	var b strings.Builder
	b.WriteString(heading + "\n")
	for i := range 40 * 125 {
		if uv := heart.Next(); i/125/5 != 5 {
			fmt.Fprintf(&b, format+"\n", float64(i)/125/unit, uv)
		}
	}
	return b.String()
}

func oneOf[T any](r *rand.Rand, values ...T) T { return values[r.IntN(len(values))] }

// drawTitle returns a title that names a duration.
func drawTitle(r *rand.Rand) string {
	number := oneOf(r, "1", "2", "5", "24", "300", "1.5", "five", "Two")
	unit := oneOf(r, "min", "Min", "mins", "minutes", "Minuten", "h", "hr", "hours", "Std", "s", "sec", "seconds")
	length := number + oneOf(r, " ", " ", "-", "_") + unit
	return fmt.Sprintf(oneOf(r, "Baseline %s", "%s after exercise", "Rest (%s)", "Recording time: %s", "supine_%s", "Ruhe %s liegend", "Tilt at %s since start"), length)
}

func TestNoTitleWithADurationChangesAResult(t *testing.T) {
	level.SkipIfQuick(t)
	tables := []struct{ separator, text string }{
		{",", timedList("time,rr", "%.3f,%d", 1)},
		{",", timedList("rr,time", "%[2]d,%.0[1]f", 1)},
		{",", timedList("t,RR", "%.0f,%d", 0.001)},
		{";", timedList("Zeit (Minuten);RR", "%.5f;%d", 60)},
		{"\t", timedList("t [h]\tRR", "%.8f\t%d", 3600)},
		{",", timedList("time,RR\nmin,ms", "%.5f,%d", 60)},
		{",", timedList("", "%.0f,%d", 1)[1:]},
		{" ", timedList("hr rr time", "72 %[2]d %.0[1]f", 1)},
		{"", timedList("", "%.3[1]f", 1)[1:]},
		{"", timedList("time", "%.0[1]f", 0.001)},
		{"", timedList("", "%[2]d", 1)[1:]},
		{"", timedList("RR", "%[2]d", 1)},
		{",", timedECG(t, "time,ecg", "%.0f,%d", 0.001)},
	}
	var want []listFigures
	for _, table := range tables {
		want = append(want, eventFigures(t, table.text))
	}
	for seed := range uint64(3*len(tables)) * level.Seeds(20) {
		r, i := rand.New(rand.NewPCG(seed, 128)), int(seed)%len(tables)
		title := drawTitle(r) + oneOf(r, tables[i].separator, tables[i].separator, "") // a spreadsheet pads the line
		t.Run(fmt.Sprintf("table %d below %s", i, title), func(t *testing.T) {
			must.Equal(t, eventFigures(t, title+"\n"+tables[i].text), want[i])
		})
	}
}

func TestAHeadingThatMayNameNoUnitFollowsTheNumbers(t *testing.T) {
	level.SkipIfQuick(t)
	want := eventFigures(t, timedList("time,rr", "%.3f,%d", 1))
	for name, text := range map[string]string{
		"hr as the heart rate":    timedList("time_hr,hr,rr", "%.0f,72,%d", 1),
		"hr as hours":             timedList("time_hr,hr,rr", "%.8f,72,%d", 3600),
		"a duration in a heading": timedList("time after 5 min,RR 300 s", "%.0f,%d", 1),
		"minutes of onsets":       timedList("onset_min,rr", "%.5f,%d", 60),
		"a duration beside units": timedList("time,rr,RMSSD\nmin,ms,ms (60 s)", "%.5f,%d,20", 60),
		"a duration as a heading": timedList("time (min),Rest 5 min", "%.5f,%d", 60),
		"a duration after a unit": timedList("Beat times (ms) 5 min rest", "%.0[1]f", 0.001),
		"hr in a row of units":    timedList("Time,RR\nhr,ms", "%.8f,%d", 3600),
		"a length above headings": timedList("Recording time (min),five\ntime,rr", "%.0f,%d", 1),
		"a title without number":  timedList("The first hour", "%.3[1]f", 1),
	} {
		t.Run(name, func(t *testing.T) { wantTheSameTime(t, eventFigures(t, text), want) })
	}
}

// wantTheSameTime compares the time that two files cover and lack, within the rounding of their times.
// Times of beats alone show a gap as one more interval, but lack the first.
func wantTheSameTime(t *testing.T, got, want listFigures) {
	t.Helper()
	must.Equal(t, got.Doubt, "")
	if max(got.Duration-want.Duration, want.Duration-got.Duration, got.Unread-want.Unread, want.Unread-got.Unread) > 2 {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestAHeadingOfSignalAndTimeHoldsTimesIfTheyRise(t *testing.T) {
	level.SkipIfQuick(t)
	list := eventFigures(t, timedList("time,rr", "%.3f,%d", 1))
	for _, heading := range []string{"RRI_Time", "ibi_time", "RR timestamp", "rr_times", "RR time (s)", "t_rr", "RR_Zeitstempel", "RR_seconds"} {
		t.Run(heading, func(t *testing.T) {
			must.Equal(t, eventFigures(t, timedList("RRI,"+heading, "%[2]d,%.3[1]f", 1)), list)
			wantTheSameTime(t, eventFigures(t, timedList(heading, "%.3[1]f", 1)), list)
		})
	}
	wantTheSameTime(t, eventFigures(t, timedList("RRI,RRI_Time (min)", "%[2]d,%.5[1]f", 60)), list)

	signal := eventFigures(t, timedECG(t, "time,ecg", "%.3f,%d", 1))
	must.Equal(t, signal.Unread >= 5, true)
	must.Equal(t, eventFigures(t, timedECG(t, "ecg_time,ecg", "%.3f,%d", 1)), signal)
	must.Equal(t, eventFigures(t, timedECG(t, "ECG Timestamp,ECG", "%.0f,%d", 0.001), "--rate", "125"), signal)
}

// A faulty clock must not refuse a list whose times earlier releases ignored.
func TestTimesBesideTheirSignalMayFall(t *testing.T) {
	level.SkipIfQuick(t)
	rows := strings.SplitAfter(timedList("RRI,RRI_Time", "%[2]d,%.3[1]f", 1), "\n")
	withRow := func(row string) string { return strings.Join(slices.Insert(slices.Clone(rows), 100, row), "") }
	for name, tt := range map[string]struct {
		text     string
		duration float64
	}{
		"a restart":       {strings.Join(slices.Concat(rows, rows[1:101]), ""), 503},
		"then a fault":    {strings.Join(slices.Concat(rows, rows[1:51], []string{"65535,42.0\n"}, rows[52:102]), ""), 503},
		"a time of zero":  {withRow("830,0\n"), 421},
		"a repeated time": {withRow(rows[99]), 421},
	} {
		t.Run(name, func(t *testing.T) {
			wantTheSameTime(t, eventFigures(t, tt.text), listFigures{Duration: tt.duration, Unread: 60})
			must.Contains(t, mustRun(t, "events", written(t, "list.csv", tt.text)), "CAUTION: the time in line")
		})
	}
}

func TestAHeartRateThatOnlyRisesIsNoClock(t *testing.T) {
	text := timedList("Date,today\nHR,RR", "7%.0f,%d", 300)
	wantTheSameTime(t, eventFigures(t, text), listFigures{Duration: 360})
}

func TestIntervalsBelowAHeadingWithTimeStayIntervals(t *testing.T) {
	must.Equal(t, eventFigures(t, timedList("RR time (ms)", "%[2]d", 1)), eventFigures(t, timedList("RR", "%[2]d", 1)))
	rising := "700\n710\n725\n730\n745\n760\n770\n785\n790\n800\n"
	must.Equal(t, hrvOf(t, written(t, "list.csv", "RR time\n"+rising)).Sums.S1, 7515)
	must.Equal(t, hrvOf(t, written(t, "list.csv", "RR time (ms)\n"+rising+"805\n820\n")).Sums.S1, 9140)
}
