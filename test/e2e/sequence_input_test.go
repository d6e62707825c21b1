//go:build e2e

package e2e

import (
	"encoding/csv"
	"fmt"
	"math"
	"math/rand/v2"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"statnet/config"
	"statnet/test/ecgtest"
	"statnet/test/must"
	"statnet/test/testkit"
)

// interval is an accepted RR interval and the time of the beat that ends it.
type interval struct {
	at time.Time
	ms int64
}

// input holds the sources that a test's gateways import, and the same heartbeats in plaintext.
type input struct {
	sources   map[string]config.Source // by patient
	intervals []interval               // of all patients
}

// sums adds up the intervals in [from, to) without any code of the product.
func (in *input) sums(from, to time.Time) (s totals) {
	for _, x := range in.intervals {
		if !x.at.Before(from) && x.at.Before(to) {
			s.accept(x.ms)
		}
	}
	return s
}

func (s totals) mean() float64 { return float64(s.s1) / float64(s.n) }

func (s totals) variance() float64 {
	return (float64(s.s2) - s.mean()*float64(s.s1)) / float64(s.n-1)
}

func patientID(i int) string { return fmt.Sprintf("p-%04d", i+1) }

// dayOfIntervals writes a list of intervals for each patient, over the 25 hours before end. Only the
// first patient is recorded in the last epoch, so the difference of two results that end five minutes
// apart would isolate that patient.
func dayOfIntervals(t *testing.T, patients int, end time.Time) *input {
	t.Helper()
	in, start := &input{sources: map[string]config.Source{}}, end.Add(-25*time.Hour)
	for i := range patients {
		length := end.Sub(start)
		if i > 0 {
			length -= epoch
		}
		in.addRandomList(t, patientID(i), start, length)
	}
	return in
}

// addRandomList writes a list of intervals for one more patient, whose heart is slower than those before.
func (in *input) addRandomList(t *testing.T, patient string, start time.Time, length time.Duration) {
	t.Helper()
	nth := len(in.sources)
	list, random := []byte(listHead), rand.New(rand.NewPCG(uint64(nth), 1))
	for at := int64(0); ; {
		rr := 800 + 20*int64(nth) + random.Int64N(100) // within the 20 % that a gateway accepts
		if at += rr; at >= length.Milliseconds() {
			break
		}
		list = fmt.Appendf(list, "%d,%d\n", at, rr)
		in.intervals = append(in.intervals, interval{start.Add(time.Duration(at) * time.Millisecond), rr})
	}
	file := testkit.Write(t, filepath.Join(t.TempDir(), patient+".csv"), list)
	in.sources[patient] = config.Source{Kind: config.SourceRR, File: file, Start: start}
}

// notAccepted matches the flags of `statnet ecg detect` that keep a beat out of the sums.
var notAccepted = regexp.MustCompile(`\b(first|range|jump|quality)\b`)

// mitRecords places three half-hour records of the MIT-BIH Arrhythmia Database at start. Their
// intervals are those that `statnet ecg detect` prints.
func mitRecords(t *testing.T, start time.Time) *input {
	t.Helper()
	in := &input{sources: map[string]config.Source{}}
	for i, name := range []string{"100", "119", "208"} {
		file, err := filepath.Abs(filepath.Join(ecgtest.Dir(t), "mitdb", name))
		must.OK(t, err)
		in.sources[patientID(i)] = config.Source{Kind: config.SourceWFDB, File: file, Start: start}
		out, _ := succeeds(t, "ecg", "detect", file, "--output", "csv")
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
			in.intervals = append(in.intervals, interval{start.Add(time.Duration(math.Round(seconds*1e6)) * time.Microsecond), rr})
		}
	}
	return in
}
