package report

import (
	"encoding/json"
	"testing"
	"time"

	"statnet/ecg/event"
	"statnet/internal/cli"
	"statnet/stat"
	"statnet/test/must"
)

// withAll returns an epoch with the given accepted intervals, and those that only the 20 % rule rejects.
func withAll(number int64, seconds uint64, accepted, irregular []int32) stat.Epoch {
	e := stat.Epoch{Number: number, OBS: seconds, REJ: uint64(len(irregular))}
	for _, rr := range accepted {
		e.Accept(rr, rr)
	}
	e.All = e.Accepted()
	for _, rr := range irregular {
		e.All.N, e.All.S1, e.All.S2 = e.All.N+1, e.All.S1+uint64(rr), e.All.S2+uint64(rr*rr)
	}
	return e
}

// Four intervals of 900, 1100, 600 and 1400 ms have the variance (2 × 100² + 2 × 400²) / 3, and the
// first two alone 2 × 100².
func TestSeveralPatientsHaveTheirRatesAndVariances(t *testing.T) {
	in := emptyInput()
	k := in.Output.Window.From.Unix() / stat.EpochSeconds
	mixed := withAll(k, 4, []int32{900, 1100}, []int32{600, 1400})
	older := withAll(k, 1, []int32{1000}, nil)
	older.All = stat.Moments{}
	inVF := withAll(k+1, 1, []int32{500, 500}, nil)
	inVF.ECG = &event.Summary{}
	inVF.ECG.Totals[event.VentricularFibrillation].Count = 1
	all := []stat.PatientTrend{
		stat.TrendOf("p-1", "gw-1", []stat.Epoch{mixed}),
		stat.TrendOf("p-2", "gw-1", []stat.Epoch{withAll(k, 1, []int32{800}, nil)}),
		stat.TrendOf("p-3", "gw-1", []stat.Epoch{older, withAll(k+1, 2, []int32{900, 1100}, nil)}),
		stat.TrendOf("p-4", "gw-1", []stat.Epoch{withAll(k, 2, []int32{1000, 1000}, nil), inVF}),
		stat.TrendOf("p-5", "gw-1", []stat.Epoch{inVF}),
		stat.TrendOf("p-6", "gw-1", []stat.Epoch{{Number: k}}),
		{Patient: "p-7", Gateway: "gw-3", Missing: "no_answer"},
	}
	in.setPatients("p-1", "p-2", "p-3", "p-4", "p-5", "p-6", "p-7")
	in.setTrends(t, all)
	want := []string{
		"Patient      Mean heart rate  Variance of all intervals",
		"p-1                   60/min                113\u202f333 ms²",
		"p-2                   75/min                          –",
		"p-3                   60/min                not counted",
		"p-4                   80/min     83\u202f333 ms², unreliable",
		"p-5      120/min, unreliable          0 ms², unreliable",
		"p-6                        –                          –",
		"p-7                        –                          –",
		"Without unreliable time and gaps in the signal, the mean rate is 60/min for p-4.",
		"An unreliable variance includes artefact, a flat signal, asystole or a",
		"ventricular rhythm.",
		"Not counted: the sums of all intervals are missing for some of this time.",
	}
	must.Equal(t, TrendsOf(in.Output.Result).overallTable().lines(), want)
	in.Output.Verification.Proofs = "full"
	const declared = "limit the sums of irregular beats"
	inOrder(t, printedAs(t, cli.Table, in.Output), "p-7  Nothing is known", want[0], want[11], declared)
	inOrder(t, document(t, in.WriteHTML), `class="ward-list"`, "p-1</th><td>60/min</td><td>113\u202f333 ms²", "<td>not counted", want[11], declared)

	section, err := HolterOf(all[0], in.Output.Window.From, in.Output.Window.To).Page("p").HTML()
	must.OK(t, err)
	inOrder(t, string(section), "Variance of all intervals</dt><dd>113\u202f333", "Variance without irregular beats</dt><dd>20\u202f000", "50 % of the beats")
	must.Lacks(t, string(section), "RR variance")
}

func TestTheVarianceOfAllIntervalsIsStoredButNotInJSON(t *testing.T) {
	c := stat.TrendOf("p-1", "gw-1", []stat.Epoch{withAll(1, 4, []int32{900, 1100}, []int32{600, 1400})})
	packed, err := PackTrend(c, time.Hour)
	must.OK(t, err)
	stored, err := ParseTrend(packed.Bytes(), time.Hour)
	must.OK(t, err)
	must.Equal(t, stored.Summary.Overall, &stat.Overall{HeartRate: "60", AllVariance: "113333.333333"})
	text, err := json.Marshal(stored)
	must.OK(t, err)
	must.Lacks(t, string(text), "113333")
}

func TestTrendsThatAnEarlierReleaseStoredHaveNoTable(t *testing.T) {
	in := emptyInput()
	k := in.Output.Window.From.Unix() / stat.EpochSeconds
	var all []stat.PatientTrend
	for _, patient := range []string{"p-1", "p-2"} {
		c := stat.TrendOf(patient, "gw-1", []stat.Epoch{withAll(k, 4, []int32{900, 1100}, []int32{600, 1400})})
		c.Overall = nil
		all = append(all, c)
	}
	in.setPatients("p-1", "p-2")
	in.setTrends(t, all)
	page := document(t, in.WriteHTML)
	must.Contains(t, page, "RR variance</dt><dd>20\u202f000")
	must.Lacks(t, page+printedAs(t, cli.Table, in.Output), allVarianceName)
}
