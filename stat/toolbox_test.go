package stat_test

import (
	"encoding/json"
	"math"
	"testing"

	"statnet/stat"
	"statnet/test/ecgtest"
	"statnet/test/must"
	"statnet/test/testkit"
)

type hrv struct {
	N, Sum, Sumsq, M, Sumdsq, NN50 uint64
	MeanRR                         float64 `json:"mean_rr_ms"`
	MeanHR                         float64 `json:"mean_hr_bpm"`
	Var                            float64 `json:"var_ms2"`
	SDNN                           float64 `json:"sdnn_ms"`
	RMSSD                          float64 `json:"rmssd_ms"`
	PNN50                          float64
	CV                             float64
}

// TestReferenceToolbox compares derived values with those of a published HRV
// toolbox, for the normal and for all intervals of each record, to its six
// printed decimals.
func TestReferenceToolbox(t *testing.T) {
	b := testkit.Read(t, ecgtest.File(t, "ecg", "hrv_reference.json"))
	var rows map[string]map[string]json.RawMessage
	must.OK(t, json.Unmarshal(b, &rows))
	for _, record := range ecgtest.Names {
		for _, kind := range []string{"nn", "all"} {
			var want hrv
			if err := json.Unmarshal(rows[record][kind], &want); err != nil {
				t.Errorf("%s %s: %v", record, kind, err)
				continue
			}
			compareReference(t, record+" "+kind, want)
		}
	}
}

func compareReference(t *testing.T, name string, want hrv) {
	t.Helper()
	s := stat.Sums{Gateways: 1, Patients: 1, N: want.N, S1: want.Sum, S2: want.Sumsq, M: want.M, D2: want.Sumdsq, NN50: want.NN50, Sel: 0xffff}
	for _, tt := range []struct {
		spec stat.Spec
		want float64
	}{
		{stat.Spec{Statistic: stat.Mean, Signal: stat.RR}, want.MeanRR},
		{stat.Spec{Statistic: stat.Mean, Signal: stat.HR}, want.MeanHR},
		{stat.Spec{Statistic: stat.Variance, Signal: stat.RR}, want.Var},
		{stat.Spec{Statistic: stat.StdDev, Signal: stat.RR}, want.SDNN},
		{stat.Spec{Statistic: stat.RMSSD, Signal: stat.RR}, want.RMSSD},
		{stat.Spec{Statistic: stat.PNN50, Signal: stat.RR}, want.PNN50},
		{stat.Spec{Statistic: stat.CV, Signal: stat.RR}, want.CV},
	} {
		r := compute(t, tt.spec, s, 1)
		if got, _ := r.Value.Number.Float(); math.Abs(got-tt.want) > 1.5e-6 {
			t.Errorf("%s: %s of %s = %s, want %f", name, tt.spec.Statistic, tt.spec.Signal, r.Value.Number, tt.want)
		}
	}
}

// TestPooledRecords checks the arithmetic on the normal intervals of all 48
// records, of which only the sums are shared.
func TestPooledRecords(t *testing.T) {
	s := stat.Sums{Patients: 48, N: 82809, S1: 66375764, S2: 56528846236, M: 78364, D2: 711801965, NN50: 16738, Sel: 0xffff}
	for statistic, want := range map[stat.Statistic]float64{stat.Mean: 801.5525, stat.Variance: 40155.3502, stat.RMSSD: 95.3062} {
		r := compute(t, stat.Spec{Statistic: statistic, Signal: stat.RR}, s, 1)
		if got, _ := r.Value.Number.Float(); math.Abs(got-want) > 5e-5 {
			t.Errorf("pooled %s = %s, want %.4f", statistic, r.Value.Number, want)
		}
	}
}

// TestAnnotatedIntervals checks that the sums of one record's intervals, taken
// from its annotations, equal the reference integers.
func TestAnnotatedIntervals(t *testing.T) {
	for _, tt := range []struct {
		record                 string
		nn                     bool
		n, s1, s2, m, d2, nn50 uint64
	}{
		{"100", true, 2204, 1752197, 1395859515, 2169, 1639192, 116},
		{"100", false, 2272, 1805309, 1439900145, 2271, 9082666, 218},
		{"108", true, 1718, 1762400, 1826603540, 1697, 13249639, 671},
		{"113", true, 1782, 1795708, 1825559716, 1775, 15637557, 994},
		{"203", true, 2201, 1406745, 974810781, 1931, 94552633, 1520},
		{"207", true, 1438, 1297421, 1182330553, 1428, 1479311, 145},
		{"208", false, 2953, 1802133, 1147439151, 2951, 122555627, 2191},
		{"232", true, 117, 189741, 343229729, 27, 29971121, 22},
		{"232", false, 1748, 1683548, 2060191484, 1716, 783541438, 760},
	} {
		var got stat.Totals
		var prev int32
		for _, iv := range intervals(t, tt.record) {
			rr := iv.rr
			if rr < stat.MinRR || rr > stat.MaxRR || (tt.nn && !iv.nn) {
				rr = 0
			}
			if rr != 0 {
				got.Accept(rr, prev)
			}
			prev = rr
		}
		if got.N != tt.n || got.S1 != tt.s1 || got.S2 != tt.s2 || got.M != tt.m || got.D2 != tt.d2 || got.NN50 != tt.nn50 {
			t.Errorf("%s nn=%v: %d %d %d %d %d %d, want %d %d %d %d %d %d", tt.record, tt.nn,
				got.N, got.S1, got.S2, got.M, got.D2, got.NN50, tt.n, tt.s1, tt.s2, tt.m, tt.d2, tt.nn50)
		}
	}
}
