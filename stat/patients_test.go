package stat

import (
	"encoding/json"
	"errors"
	"testing"

	"statnet/test/must"
)

var perPatientSpec = Spec{Statistic: Patients, Signal: RR}

// alternating returns a patient with 200 accepted intervals that alternate around a mean, in one analysable epoch.
func alternating(mean, step int32) (t Totals) {
	var previous int32
	for i := range int32(200) {
		rr := mean - step/2 + i%2*step
		t.Accept(rr, previous)
		previous = rr
	}
	t.OBS, t.Analysable = t.S1/1000, 1
	return t
}

func perPatientOf(t *testing.T, patients ...Totals) Result {
	t.Helper()
	sums, err := decodedPart(t, perPatientSpec.Selection(), patients...)
	must.OK(t, err)
	r, err := ComputeCohort(perPatientSpec, sums, 10)
	must.OK(t, err)
	return r
}

// The patients have the rates 60, 75 and 80/min, the SDNNs 10.0 and 30.0 ms, and the RMSSDs 20 and 60 ms.
func TestEachPatientCountsOnce(t *testing.T) {
	paused := alternating(800, 60)
	paused.Pauses, paused.Irregular = 3, 1
	pureBigeminy := Totals{REJ: 400, OBS: 300}
	r := perPatientOf(t, alternating(1000, 20), paused, pureBigeminy, Totals{OBS: 300})
	must.Equal(t, *r.PerPatient, PerPatient{
		HeartRate: Spread{3, "71.666667", "10.40833"}, RejectedPercent: Spread{3, "33.333333", "57.735027"},
		SDNN: Spread{2, "20", "14.142136"}, RMSSD: Spread{2, "40", "28.284271"},
		Irregular: Proportion{1, 2}, Pauses: Proportion{1, 3},
	})
	must.Equal(t, r.Patients, Cell{Count: 3})
	must.Equal(t, r.Beats.Hidden(), true)
}

func TestAFigureWithoutPatientsIsAbsent(t *testing.T) {
	text, err := json.Marshal(perPatientOf(t, Totals{REJ: 400, OBS: 300}).PerPatient)
	must.OK(t, err)
	must.Contains(t, string(text), `"heart_rate":{"n":1,"mean":80,"sd":null},"sdnn":{"n":0,"mean":null,"sd":null}`)
}

func TestATenthOfTheEpochsMakesAPatientIrregular(t *testing.T) {
	for analysable, want := range map[uint64]uint64{10: 1, 11: 0} {
		patient := alternating(1000, 20)
		patient.Analysable, patient.Irregular = analysable, 1
		must.Equal(t, perPatientOf(t, patient).PerPatient.Irregular.Count, want)
	}
}

func TestTheHeartRateOfAPatientIsCapped(t *testing.T) {
	must.Equal(t, perPatientOf(t, Totals{REJ: 2000, OBS: 1}).PerPatient.HeartRate.Mean, "300")
}

func TestFiguresThatNoPatientsHaveAreRefused(t *testing.T) {
	honest, err := decodedPart(t, perPatientSpec.Selection(), alternating(1000, 20), alternating(800, 60))
	must.OK(t, err)
	for name, change := range map[string]func(*Sums){
		"pauses":           func(s *Sums) { s.Figures.Paused = 3 },
		"irregular":        func(s *Sums) { s.Figures.Irregular = 3 },
		"analysable":       func(s *Sums) { s.Figures.Analysable, s.Patients = 3, 3 },
		"without beats":    func(s *Sums) { s.Patients = 1 },
		"rate too high":    func(s *Sums) { s.Figures.Rate = FigureSum{3001, 3001 * 3001} },
		"share too high":   func(s *Sums) { s.Figures.Rejected = FigureSum{10_001, 10_001 * 10_001} },
		"negative spread":  func(s *Sums) { s.Figures.SDNN.Squares /= 2 },
		"squares too high": func(s *Sums) { s.Figures.RMSSD.Squares <<= 20 },
	} {
		s := honest
		if change(&s); !errors.Is(s.check(), ErrImpossible) {
			t.Errorf("%s: the sums are accepted", name)
		}
	}
}

func TestNoPooledSumAccompaniesTheFigures(t *testing.T) {
	sel := perPatientSpec.Selection()
	for bit := range selCells + NumCells {
		if wider := sel | 1<<bit; wider != sel && wider.Validate() == nil {
			t.Errorf("bit %d may be selected with the figures", bit)
		}
	}
	for _, statistic := range Statistics() {
		must.Equal(t, Spec{Statistic: statistic, Signal: RR}.Selection().Figures(), false)
	}
	for i := figuresEnd; i < K; i++ {
		must.Equal(t, limitOf(i, sel), 0)
	}
}
