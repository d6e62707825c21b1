package stat_test

import (
	"slices"
	"testing"

	"statnet/ecg/wfdb"
	"statnet/stat"
	"statnet/test/ecgtest"
	"statnet/test/must"
)

// interval is the RR that ends in a beat; rr is 0 at the start and over flutter.
type interval struct {
	at int64 // ms
	rr int32
	nn bool // both beats normal
}

// intervals are those between the annotated beats of a shared record, which has 360 Hz.
func intervals(t testing.TB, record string) (out []interval) {
	t.Helper()
	anns, err := wfdb.ReadAnnotations(ecgtest.File(t, "ecg", "mitdb", record+".atr"))
	must.OK(t, err)
	var last *wfdb.Annotation
	for _, a := range anns {
		switch {
		case a.Code >= 31 && a.Code <= 33: // flutter: ! [ ]
			last = nil
		case a.IsBeat():
			iv := interval{at: a.Sample * 1000 / 360}
			if last != nil {
				iv.rr = int32(((a.Sample-last.Sample)*1000 + 180) / 360)
				iv.nn = a.IsNormal() && last.IsNormal()
			}
			out = append(out, iv)
			last = &a
		}
	}
	return out
}

// beat is an accepted interval and the accepted one just before it, or 0.
type beat struct{ rr, prev int32 }

// accepted applies the range and the 20 % rule (Malik).
func accepted(ivs []interval) (out []beat, rejected uint64) {
	var prev, lastAccepted int32
	for _, iv := range ivs {
		jump := prev >= stat.MinRR && prev <= stat.MaxRR && 5*max(iv.rr-prev, prev-iv.rr) > prev
		switch {
		case iv.rr == 0:
			lastAccepted = 0
		case iv.rr < stat.MinRR || iv.rr > stat.MaxRR || jump:
			rejected++
			lastAccepted = 0
		default:
			out = append(out, beat{iv.rr, lastAccepted})
			lastAccepted = iv.rr
		}
		prev = iv.rr
	}
	return out, rejected
}

func clean(ivs []interval) stat.Totals {
	beats, rejected := accepted(ivs)
	t := stat.Totals{REJ: rejected}
	for _, b := range beats {
		t.Accept(b.rr, b.prev)
	}
	return t
}

// rawWindow is the irregularity of 128 raw intervals.
type rawWindow struct {
	at        int64 // of its last beat, ms
	irregular bool
}

// rawWindows cuts the intervals into windows of 128, restarting after a gap or an interval out of
// range, and applies the raw rule: of the 127 differences at least 73 exceed 6.25 % of the 65th
// smallest interval.
func rawWindows(ivs []interval) (out []rawWindow, largest int) {
	var run []int32
	for _, iv := range ivs {
		if iv.rr < stat.MinRR || iv.rr > stat.MaxRR {
			run = nil
			continue
		}
		if run = append(run, iv.rr); len(run) < 128 {
			continue
		}
		med := slices.Sorted(slices.Values(run))[64]
		n := 0
		for i := 1; i < len(run); i++ {
			if 16*max(run[i]-run[i-1], run[i-1]-run[i]) > med {
				n++
			}
		}
		out, largest, run = append(out, rawWindow{iv.at, n >= 73}), max(largest, n), nil
	}
	return out, largest
}
