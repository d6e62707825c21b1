package file_test

import (
	"fmt"
	"math"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"statnet/ecg"
	"statnet/ecg/file"
	"statnet/ecg/wfdb"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestLateTimesAreNoGaps adds jitter, bursts, stalls and real gaps to a synthetic ECG. Unless the
// result has a caution, it must have all of the logger's samples and gaps, and only true intervals.
// Most results must have none, or else a reader that always gives one would pass.
func TestLateTimesAreNoGaps(t *testing.T) {
	level.SkipIfQuick(t)
	rounds := uint64(30)
	if level.Long {
		rounds = 1000
	}
	path := filepath.Join(t.TempDir(), "ecg.csv")
	var cautious, wrong uint64
	for seed := range rounds {
		l := newLogger(t, seed, 45)
		r, err := file.Open(testkit.Write(t, path, l.text), file.Options{})
		if err != nil {
			t.Errorf("seed %d: %v\n\t%v", seed, err, l)
			continue
		}
		if len(r.Cautions) > 0 {
			cautious++
		}
		if fault := l.compare(t, r); fault != "" {
			wrong++
			t.Logf("seed %d: %s\n\t%v\n\t%s %q", seed, fault, l, r.Says, r.Warnings)
		}
	}
	// A few cannot be right: a stall may last just as long as the loss behind it, or end with the file.
	if t.Logf("%d of %d results are wrong", wrong, rounds); 100*wrong > rounds {
		t.Error("that is more than 1 in 100")
	}
	if t.Logf("%d of %d results have a caution", cautious, rounds); 2*cautious >= rounds {
		t.Error("that is too many")
	}
}

// compare returns what is wrong with a reading of the logger's text, or "".
func (l *logger) compare(t *testing.T, r *file.Recording) string {
	cautions := strings.Join(r.Cautions, "; ")
	if rate := float64(r.ECG.Rate(0)) / 1000; rate != l.hz && !mayHideALoss.MatchString(cautions) {
		return fmt.Sprintf("read at %g Hz", rate)
	}
	got, want := stretchesOf(t, r.ECG), l.stretches()
	if len(l.lost) == 0 && len(got) > 1 {
		return fmt.Sprintf("it has the stretches %v, although nothing is lost", got)
	}
	if mayHideALoss.MatchString(cautions) {
		return ""
	}
	kept := 0
	for _, s := range got {
		edge := min(int(0.01*l.hz), len(s.samples)/2) // a gap may be misplaced by less than a QRS complex
		kept, s.samples = kept+len(s.samples), s.samples[edge:len(s.samples)-edge]
		if !slices.ContainsFunc(want, s.isPartOf) {
			return fmt.Sprintf("of its stretches %v, %v is not within %v", got, s, want)
		}
	}
	if leftOut := float64(l.written()-kept) / l.hz; leftOut > 0 && (cautions == "" || leftOut > (1+l.stall)*float64(len(l.lost))) {
		return fmt.Sprintf("it leaves out %.2f s", leftOut)
	}
	if cautions != "" {
		return ""
	}
	return l.compareIntervals(t, r.ECG)
}

var mayHideALoss = regexp.MustCompile(`would go unnoticed|samples may be missing|--rate`)

// compareIntervals requires each interval to be the true one, and nearly all true ones outside the gaps.
func (l *logger) compareIntervals(t *testing.T, record *wfdb.Record) (fault string) {
	found := 0
	must.OK(t, record.Beats(0, 0, ecg.DefaultTuning(), ecg.Sink{Beat: func(_ ecg.Peak, b ecg.Beat) error {
		i, _ := slices.BinarySearch(l.beats, float64(b.At)/1e6-0.15)
		if b.Flags&ecg.First != 0 {
			return nil
		}
		if found++; l.isNearAnEnd(float64(b.At)/1e6) || l.isNearAnEnd(float64(b.At)/1e6-float64(b.RR)/1e3) {
			return nil
		}
		if i < 1 || i == len(l.beats) || math.Abs(float64(b.RR)-1000*(l.beats[i]-l.beats[i-1])) > max(5, 1000/l.hz) {
			fault = fmt.Sprintf("the interval of %d ms at %.1f s is not the true one", b.RR, float64(b.At)/1e6)
		}
		return nil
	}}))
	if want := l.unbrokenIntervals(); found < want-2*(len(l.lost)+1) {
		return fmt.Sprintf("it has %d intervals, want %d", found, want)
	}
	return fault
}

// isNearAnEnd reports whether a gap or the end may cut off a QRS complex at that time.
func (l *logger) isNearAnEnd(at float64) bool {
	near := func(sample int) bool { return math.Abs(float64(sample)/l.hz-at) < 0.12 }
	return near(len(l.samples)) || slices.ContainsFunc(l.lost, func(s span) bool { return near(s.from) || near(s.to) })
}

func (l *logger) unbrokenIntervals() (n int) {
	for i, at := range l.beats[1:] {
		spans := func(s span) bool { return float64(s.from) < at*l.hz && float64(s.to) > l.beats[i]*l.hz }
		if !slices.ContainsFunc(l.lost, spans) {
			n++
		}
	}
	return n
}

// stretch is a run of samples without a gap.
type stretch struct {
	from    int
	samples []int32
}

func (s stretch) String() string { return fmt.Sprintf("%d+%d", s.from, len(s.samples)) }

func (s stretch) isPartOf(whole stretch) bool {
	for i := 0; i+len(s.samples) <= len(whole.samples); i++ {
		if slices.Equal(s.samples, whole.samples[i:][:len(s.samples)]) {
			return true
		}
	}
	return false
}

func (l *logger) written() (samples int) {
	for _, s := range l.stretches() {
		samples += len(s.samples)
	}
	return samples
}

func (l *logger) stretches() (out []stretch) {
	from := 0
	for _, s := range append(slices.Clone(l.lost), span{from: len(l.samples)}) {
		out, from = append(out, stretch{from, l.samples[from:s.from]}), s.to
	}
	return out
}

func stretchesOf(t *testing.T, record *wfdb.Record) []stretch {
	out := []stretch{{}}
	must.OK(t, record.Scan(0, func(v int32) error {
		last := &out[len(out)-1]
		last.samples = append(last.samples, v)
		return nil
	}, func(n int64) error {
		last := out[len(out)-1]
		out = append(out, stretch{from: last.from + len(last.samples) + int(n)})
		return nil
	}))
	return out
}
