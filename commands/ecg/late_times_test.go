package ecg

import (
	"encoding/json"
	"fmt"
	"math"
	"strings"
	"testing"

	"statnet/test/level"
	"statnet/test/must"
)

// No sample is missing in these files, which a logger has stamped on arrival.
func TestFilesWithLateTimes(t *testing.T) {
	level.SkipIfQuick(t)
	for name, want := range map[string][2]int{"ecg_late_rows.csv.gz": {49, 796}, "ecg_bursts.csv.gz": {23, 803}} {
		out, notes, err := execute("hrv", testFile(name), "--output", "json")
		must.OK(t, err)
		var got hrvResult
		must.OK(t, json.Unmarshal([]byte(out), &got))
		must.Equal(t, [2]int{int(got.Raw.N), int(math.Round(float64(got.Raw.S1) / float64(got.Raw.N)))}, want)
		if !strings.Contains(notes, "250 Hz, with late or bunched times") || strings.Contains(notes, "gap") || got.Warnings != nil {
			t.Errorf("%s: %s, want 250 Hz and neither a gap nor a warning", name, notes)
		}
	}
}

// TestACautionIsInTheResult for a logger that stalls for a second, and loses half of that time.
func TestACautionIsInTheResult(t *testing.T) {
	level.SkipIfQuick(t)
	sample := -1
	path := written(t, "stall.csv", "time_ms,ecg\n"+spikes(func(count int) string {
		if sample++; sample == 2600 {
			sample += 125
		}
		if sample >= 2500 {
			return fmt.Sprint(max(4*sample, 11_000), ",", count)
		}
		return fmt.Sprint(4*sample, ",", count)
	}))
	for _, command := range []string{"hrv", "events", "detect"} {
		for format, want := range map[string]string{"table": "CAUTION: ", "json": "warnings"} {
			out, err := run(command, path, "--output", format)
			_, rest, _ := strings.Cut(out, want)
			if err != nil || !strings.Contains(rest, "where exactly samples are missing, first near line 2502") {
				t.Errorf("%s as %s: %v, %.400q; want a caution", command, format, err, out)
			}
		}
	}
}
