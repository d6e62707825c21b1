package ecg

import (
	"encoding/json"
	"fmt"
	"math"
	"strings"
	"testing"

	"statnet/ecg/synth"
	"statnet/test/level"
	"statnet/test/must"
)

// timedList returns 420 s of intervals, of which a minute is missing. format gets a beat's time in
// units of so many seconds, and its interval.
func timedList(heading, format string, unit float64) string {
	var b strings.Builder
	b.WriteString(heading + "\n")
	for i, ms := 0, 0; ms < 420_000; i++ {
		rr := 800 + i*i*7%61
		if ms += rr; ms/60_000 != 3 {
			fmt.Fprintf(&b, format+"\n", float64(ms)/1000/unit, rr)
		}
	}
	return b.String()
}

func TestTimesInMinutesOrHours(t *testing.T) {
	level.SkipIfQuick(t)
	heart, err := synth.New(synth.Config{RateMilliHz: 125_000, MeanMS: 830})
	must.OK(t, err)
	var samples strings.Builder
	for i := range 420 * 125 {
		if uv := heart.Next(); i/125/60 != 3 {
			fmt.Fprintf(&samples, "%.7f,%d\n", float64(i)/125/60, uv)
		}
	}
	for name, text := range map[string]string{
		"minutes":                 timedList("time[min]\trr[ms]", "%.6f\t%d", 60),
		"rounded minutes":         timedList("Zeit (Minuten);RR", "%.2f;%d", 60),
		"hours":                   timedList("t [h],RR", "%.8f,%d", 3600),
		"rounded hours":           timedList("elapsedHours,RR", "%.4f,%d", 3600),
		"the unit first":          timedList("minutes_elapsed,RR", "%.5f,%d", 60),
		"the unit inside":         timedList("Time (h) since start,RR", "%.5f,%d", 3600),
		"the unit alone":          timedList("min,RR", "%.5f,%d", 60),
		"a line of units":         timedList("time,RR\nh,ms", "%.7f,%d", 3600),
		"times of beats":          timedList("time_min", "%.4[1]f", 60),
		"seconds, wrongly headed": timedList("time [min],RR", "%.3f,%d", 1),
		"an ECG":                  "time [min],ECG [uV]\n" + samples.String(),
	} {
		t.Run(name, func(t *testing.T) {
			var got struct {
				Duration float64 `json:"duration_s"`
				Unread   float64 `json:"unread_s"`
				Rate     float64 `json:"mean_hr_bpm"`
			}
			must.OK(t, json.Unmarshal([]byte(mustRun(t, "events", written(t, "list.csv", text), "--output", "json")), &got))
			if max(math.Abs(got.Duration-420), math.Abs(got.Unread-60), math.Abs(got.Rate-72)) > 2 {
				t.Errorf("got %+v, want 420 s at 72/min, of which 60 s are not read", got)
			}
		})
	}
}

func TestWholeMinutesShowNoGaps(t *testing.T) {
	out := mustRun(t, "events", written(t, "list.csv", timedList("time [min],RR", "%.0f,%d", 60)))
	must.Contains(t, out, "CAUTION: column 1 has times in minutes with too few decimals", "mean rate 72/min", "unknown whether time is missing")
}

func TestRoundedTimesOfBeatsAreRefused(t *testing.T) {
	for want, text := range map[string]string{"minutes need 4": timedList("time_min", "%.4[1]g", 60), "hours need 6": timedList("time_h", "%.5[1]f", 3600)} {
		_, err := run("hrv", written(t, "list.csv", text))
		must.Contains(t, fmt.Sprint(err), "too few decimals", want)
	}
}

func TestPacedBeatsAreNotRounded(t *testing.T) {
	text, at := "time_min\n", 0.0
	for i := range 200 {
		if at += 0.01; i >= 40 {
			at += float64(i*i%7) / 10_000
		}
		text += fmt.Sprintf("%.4f\n", at)
	}
	must.Equal(t, hrvOf(t, written(t, "list.csv", text)).Sums.N, 199)
}
