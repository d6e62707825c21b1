//go:build e2e

package e2e

import (
	"encoding/csv"
	"math"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"statnet/config"
	"statnet/test/ecgtest"
	"statnet/test/harness"
	"statnet/test/must"
)

// dayOfIntervals writes a list of intervals for each patient, over the 25 hours before end. Only the
// first patient is recorded in the last epoch, so the difference of two results that end five minutes
// apart would isolate that patient.
func dayOfIntervals(t *testing.T, patients int, end time.Time) *harness.Input {
	t.Helper()
	in, start := &harness.Input{Sources: map[string]config.Source{}}, end.Add(-25*time.Hour)
	for i := range patients {
		length := end.Sub(start)
		if i > 0 {
			length -= harness.Epoch
		}
		in.AddRandomList(t, harness.PatientID(i), start, length)
	}
	return in
}

// notAccepted matches the flags of `statnet ecg detect` that keep a beat out of the sums.
var notAccepted = regexp.MustCompile(`\b(first|range|jump|quality)\b`)

// mitRecords places three half-hour records of the MIT-BIH Arrhythmia Database at start. Their
// intervals are those that `statnet ecg detect` prints.
func mitRecords(t *testing.T, start time.Time) *harness.Input {
	t.Helper()
	in := &harness.Input{Sources: map[string]config.Source{}}
	for i, name := range []string{"100", "119", "208"} {
		file, err := filepath.Abs(filepath.Join(ecgtest.Dir(t), "mitdb", name))
		must.OK(t, err)
		in.Sources[harness.PatientID(i)] = config.Source{Kind: config.SourceWFDB, File: file, Start: start}
		out, _ := harness.Succeeds(t, "ecg", "detect", file, "--output", "csv")
		rows, err := csv.NewReader(strings.NewReader(out)).ReadAll()
		must.OK(t, err)
		for _, row := range rows[1:] { // sample, time_s, rr_ms, flags
			if notAccepted.MatchString(row[3]) {
				continue
			}
			seconds, timeErr := strconv.ParseFloat(row[1], 64)
			rr, rrErr := strconv.ParseInt(row[2], 10, 32)
			if timeErr != nil || rrErr != nil {
				t.Fatalf("record %s: cannot read row %q", name, row)
			}
			in.Intervals = append(in.Intervals, harness.Interval{At: start.Add(time.Duration(math.Round(seconds*1e6)) * time.Microsecond), MS: rr})
		}
	}
	return in
}
