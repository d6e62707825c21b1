//go:build e2e

package network

import (
	"fmt"
	"math"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"statnet/chain/record"
	"statnet/config"
	"statnet/roles/operator/provision"
	"statnet/roles/querier"
	"statnet/stat"
	"statnet/test/must"
)

// A study's recordings last from ten minutes before a full hour to ten minutes after it. The first
// patient of each cohort, whom the attacks try to single out, has only the second half.
//
//	window       ├────── first hour ──────┼────── second hour ──────┤
//	ten patients                     ├────┼────┤
//	the newcomer                          ├────┤
type study struct {
	*Net
	cohorts             map[string][]string
	first, second, both record.Span
	leastPolicy         uint64 // the modified querier waits for a POLICY at this leaf or later
}

const (
	researcher = "res-a"
	cohortSize = 11
)

// startStudy starts a network with disjoint cohorts, each of which has patients at every gateway. Its
// researcher may also query the pooled mean, which the ledger allows although the tools advise against it.
func startStudy(t *testing.T, opt Options, cohorts ...string) *study {
	t.Helper()
	hour := time.Now().Add(-time.Hour - 10*time.Minute).Truncate(time.Hour)
	at := uint64(hour.Unix())
	s := &study{cohorts: map[string][]string{},
		first: record.Span{From: at - 3600, To: at}, second: record.Span{From: at, To: at + 3600}, both: record.Span{From: at - 3600, To: at + 3600}}
	opt.Servers, opt.Verifiers, opt.Patients = 2, 1, cohortSize*len(cohorts)
	opt.Queriers, opt.End, opt.Timeout = []string{researcher}, hour.Add(history/2), 5*time.Minute
	for i := range opt.Patients {
		id := cohorts[i%len(cohorts)]
		s.cohorts[id] = append(s.cohorts[id], fmt.Sprintf("p-%04d", i+1))
	}
	for _, id := range cohorts {
		opt.Late = append(opt.Late, s.cohorts[id][0])
	}
	opt.Edit = func(c *config.Cluster) {
		for _, id := range cohorts {
			c.Cohorts = append(c.Cohorts, config.Cohort{ID: id, Patients: s.cohorts[id]})
		}
		c.Policy = []config.Rule{{Querier: researcher, Statistics: []string{"patients", "mean"}, Signals: []string{"rr"},
			Cohorts: append([]string{"all"}, cohorts...), MinCohort: 10, Purpose: "research"}}
	}
	s.Net = Start(t, opt)
	return s
}

// answer has the unmodified querier ask, and requires a result.
func (s *study) answer(t *testing.T, statistic stat.Statistic, cohort string, window record.Span) *querier.Result {
	t.Helper()
	r := s.Request(statistic, stat.RR)
	r.Cohort, r.MinCohort, r.Reverify = cohort, 10, true
	r.From, r.To = time.Unix(int64(window.From), 0), time.Unix(int64(window.To), 0)
	return ask(t, s.Net, r)
}

// expectFigures requires a result of the statistic patients with the figures of the patients' lists.
func (s *study) expectFigures(t *testing.T, cohort string, window record.Span, patients int) {
	t.Helper()
	a := s.answer(t, stat.Patients, cohort, window)
	got := a.Result.PerPatient
	t.Logf("cohort %s: %s", cohort, marshal(t, got))
	must.Equal(t, a.Query.Audited(), true)
	must.Equal(t, a.Query.Outcome, record.OutcomeComplete)

	var rate, rejected, sdnn, rmssd []float64
	var irregular uint64
	for _, p := range s.cohorts[cohort] {
		h := s.hearts[p]
		all := h.totals(int64(window.From/epochSeconds), int64(window.To/epochSeconds))
		if all.N == 0 {
			continue
		}
		accepted, differences := h.intervalsIn(window)
		beats := all.N + all.REJ
		rate, rejected = append(rate, float64(600*beats/all.OBS)/10), append(rejected, float64(10_000*all.REJ/beats)/100)
		_, sd := meanAndSD(accepted)
		meanSquare, _ := meanAndSD(differences)
		sdnn, rmssd = append(sdnn, math.Floor(10*sd)/10), append(rmssd, math.Floor(10*math.Sqrt(meanSquare))/10)
		if 10*all.Irregular >= all.Analysable {
			irregular++
		}
	}
	must.Equal(t, len(rate), patients)
	expectSpread(t, "heart rate", got.HeartRate, rate)
	expectSpread(t, "rejected share", got.RejectedPercent, rejected)
	expectSpread(t, "SDNN", got.SDNN, sdnn)
	expectSpread(t, "RMSSD", got.RMSSD, rmssd)
	must.Equal(t, got.Irregular, stat.Proportion{Count: irregular, N: uint64(patients)})
	must.Equal(t, got.Pauses, stat.Proportion{N: uint64(patients)})
}

// intervalsIn returns the accepted intervals of a window, and the squared differences of adjacent ones.
func (h heart) intervalsIn(window record.Span) (accepted, differences []float64) {
	for i, b := range h.beats {
		if at := uint64(b.At / 1_000_000); !b.Flags.Accepted() || at < window.From || at >= window.To {
			continue
		}
		accepted = append(accepted, float64(b.RR))
		if i > 0 && h.beats[i-1].Flags.Accepted() {
			d := float64(b.RR - h.beats[i-1].RR)
			differences = append(differences, d*d)
		}
	}
	return accepted, differences
}

func meanAndSD(values []float64) (mean, sd float64) {
	n := float64(len(values))
	for _, x := range values {
		mean += x / n
	}
	for _, x := range values {
		sd += (x - mean) * (x - mean) / (n - 1)
	}
	return mean, math.Sqrt(sd)
}

func expectSpread(t *testing.T, name string, got stat.Spread, values []float64) {
	t.Helper()
	mean, sd := meanAndSD(values)
	differs := func(d stat.Decimal, want float64) bool {
		x, err := strconv.ParseFloat(string(d), 64)
		return err != nil || math.Abs(x-want) > 0.001
	}
	if got.N != uint64(len(values)) || differs(got.Mean, mean) || differs(got.SD, sd) {
		t.Errorf("%s = %+v, want %d patients with mean %.4f and SD %.4f", name, got, len(values), mean, sd)
	}
}

// TestProvenFiguresOfPatientsAreThoseOfTheLists has parts of at most four patients, for which other
// statistics use the smaller circuit. Proofs take both processors, so no other network runs beside it.
func TestProvenFiguresOfPatientsAreThoseOfTheLists(t *testing.T) {
	s := startStudy(t, Options{Gateways: 3, Proofs: testKeys(t)}, "a")
	s.expectFigures(t, "a", s.both, cohortSize)
	s.expectNoTally(t, s.draft(stat.Patients, "a", s.second), record.OutcomeNoAnswers)
}

// TestAModifiedQuerierSinglesOutNoPatient gives each attack a cohort of its own, because a result uses
// up its patients. Every answer of gw-2 follows two false ones.
func TestAModifiedQuerierSinglesOutNoPatient(t *testing.T) {
	t.Parallel()
	s := startStudy(t, Options{Gateways: 2, Doubles: map[string]any{"gw-2": countsTwice}}, "a", "b", "c", "d", "e")

	t.Run("a silent gateway uses up nothing", func(t *testing.T) { // the results below have the same patients
		s.Kill("gw-1")
		defer s.Run("gw-1")
		q := s.draft(stat.Patients, "all", s.both)
		q.TimeoutMS = record.MinTimeoutMS
		s.expectNoTally(t, q, record.OutcomeNoAnswers)
	})
	t.Run("gaps", func(t *testing.T) {
		q := s.draft(stat.Patients, "a", s.both)
		q.Without = []record.Gap{{Patient: record.PseudonymOf(s.Cluster.Name, s.cohorts["a"][0]), From: s.both.From, To: s.both.To}}
		s.expectRefusal(t, q, "the statistic patients suppresses nothing")
	})
	t.Run("a window that cuts the files uses up nothing", func(t *testing.T) {
		for _, statistic := range []stat.Statistic{stat.Patients, stat.Mean} {
			s.expectNoTally(t, s.draft(statistic, "a", s.first), record.OutcomeNoAnswers)
			s.expectNoTally(t, s.draft(statistic, "a", s.second), record.OutcomeNoAnswers)
		}
		s.expectFigures(t, "a", s.both, cohortSize)
	})
	t.Run("a shorter window without her", func(t *testing.T) {
		s.expectFigures(t, "b", s.both, cohortSize)
		s.expectNoTally(t, s.draft(stat.Patients, "b", s.first), record.OutcomeNoAnswers)
	})
	t.Run("the pooled mean afterwards", func(t *testing.T) {
		s.expectFigures(t, "c", s.both, cohortSize)
		s.expectNothing(t, stat.Mean, "c", s.both)
	})
	t.Run("the pooled mean before", func(t *testing.T) {
		must.Equal(t, s.answer(t, stat.Mean, "d", s.both).Query.Participants(), cohortSize)
		s.expectNothing(t, stat.Patients, "d", s.both)
	})
	t.Run("an exact repeat", func(t *testing.T) {
		s.expectFigures(t, "a", s.both, cohortSize)
		q, err := s.submit(t, s.draft(stat.Patients, "b", s.both)) // so the modified querier's records are valid
		must.OK(t, err)
		must.Equal(t, q.Outcome, record.OutcomeComplete)
	})
	t.Run("a dishonest gateway", func(t *testing.T) {
		heard(t, s.Net, "gw-2", "repeats a patient", "not asked for or is not its own")
	})
	t.Run("a moved patient", func(t *testing.T) {
		key := filepath.Join(filepath.Dir(s.Dir("op-1")), provision.OfficerKey)
		mustRun(t, s.On("op-1", "patient", "move", s.cohorts["e"][1], "--gateway", "gw-2", "--officer-key", key, "--yes")...)
		s.leastPolicy = 1
		// The window reaches beyond the move, which takes effect with the next epoch. The ledger checks
		// the stays before it checks that a window has ended.
		across := record.Span{From: s.both.From, To: s.both.To + 4*3600}
		s.expectRefusal(t, s.draft(stat.Patients, "e", across), "would count twice")
		s.expectRefusal(t, s.draft(stat.Patients, "e", across), "states other stays", func(q *record.Query) { q.Stays = nil })
		s.expectFigures(t, "e", s.both, cohortSize) // the window before her move
	})
}
