package stat_test

import (
	"strings"
	"testing"

	"statnet/stat"
	"statnet/test/must"
)

// sumsOfSegments returns the decrypted sums of segments with the given intervals.
func sumsOfSegments(t *testing.T, spec stat.Spec, segments ...[]int32) stat.Sums {
	t.Helper()
	all := make([]stat.Totals, len(segments))
	for i, intervals := range segments {
		for _, rr := range intervals {
			all[i].Accept(rr, 0)
		}
	}
	plain, err := stat.Encode(all, spec.Selection())
	must.OK(t, err)
	coeffs := make([]uint32, stat.K)
	for i, c := range plain {
		coeffs[i] = uint32(c)
	}
	sums, err := stat.Decode(coeffs, spec.Selection())
	must.OK(t, err)
	return sums
}

// TestSDNNOfOnePatientAcrossAMove has a constant interval in each stay, so all variation lies between them:
// the variance of 700, 700, 800, 900, 900 is 40000/4.
func TestSDNNOfOnePatientAcrossAMove(t *testing.T) {
	spec := stat.Spec{Statistic: stat.Summary, Signal: stat.RR}
	r, err := stat.ComputeSegments(spec, sumsOfSegments(t, spec, []int32{700, 700}, []int32{800}, []int32{900, 900}), 1, 1)
	must.OK(t, err)
	sdnn, _ := r.Value.Object.(stat.Members).Get("sdnn")
	must.Equal(t, sdnn.Value, "100")
	must.Equal(t, r.Patients.Count, 1)
	must.Equal(t, *r.Parts, stat.Parts{Within: "10000", Between: "0", Unit: "ms2"})
	r.ExplainUndivided("she moved")
	must.Equal(t, r.Withheld, "")
}

func TestNoFigureWithinSegmentsPassesForSDNN(t *testing.T) {
	for statistic, want := range map[stat.Statistic]string{stat.StdDev: "SDNN and the parts", stat.Variance: "the parts", stat.Series: "", stat.Mean: ""} {
		spec := stat.Spec{Statistic: statistic, Signal: stat.RR}
		r, err := stat.ComputeSegments(spec, sumsOfSegments(t, spec, []int32{700, 710}, []int32{900, 910}, []int32{800, 810}), 1, 2)
		must.OK(t, err)
		must.Equal(t, r.Patients.Count, 2)
		must.Equal(t, r.Parts, nil)
		if statistic == stat.StdDev {
			must.Equal(t, r.Also, []stat.Labelled{{Label: "sdnn", Unit: "ms"}})
		}
		r.ExplainUndivided("she moved")
		what, _, _ := strings.Cut(r.Withheld, " of the variance")
		must.Equal(t, what, want)
	}
}
