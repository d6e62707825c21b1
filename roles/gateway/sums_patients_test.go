package gateway

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/ecg"
	"statnet/stat"
	"statnet/store"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

var perPatient = stat.Spec{Statistic: stat.Patients, Signal: stat.RR}

// studyMode is a way in which a gateway answers the statistic patients.
type studyMode struct{ proofs, individual bool }

// inEveryMode runs a test with and without proofs, for an audited and for an individual-level query.
func inEveryMode(t *testing.T, test func(*testing.T, studyMode)) {
	modes := []studyMode{{false, false}, {false, true}, {true, false}, {true, true}}
	if level.Quick() {
		modes = modes[1:3] // each setting has both its values
	}
	for _, mode := range modes {
		t.Run(fmt.Sprintf("%+v", mode), func(t *testing.T) { synctest.Test(t, func(t *testing.T) { test(t, mode) }) })
	}
}

// study is a gateway at rest, whose patients are in a cohort with the statistic patients.
type study struct {
	*gatewayUnderTest
	studyMode
}

// studyOf returns a study whose gateway has the given number of patients, and has stored the recordings.
func studyOf(t *testing.T, mode studyMode, protocol, patients int, recordings store.Batch) study {
	t.Helper()
	w := worldOf(t, fsmtest.Keyed(t, fsmtest.Options{Proofs: mode.proofs, Patients: patients, Protocol: protocol}))
	st := w.openStore(t)
	_, err := st.Append(recordings)
	must.OK(t, errors.Join(err, st.Close()))
	s := study{w, mode}
	if protocol == fsm.Version {
		s.grant(t)
	} else {
		s.start(t)
	}
	return s
}

// grant replaces the policy by one with the statistic patients, and restarts the gateway under it.
func (s study) grant(t *testing.T) {
	t.Helper()
	l := s.ledger.l
	ward, _ := l.Cluster.Cohort("ward-a")
	all := strings.Join(ward.Patients, ", ")
	rule := "min_cohort: 10, purpose: research"
	if s.individual {
		rule = "min_cohort: 1, purpose: clinical, patients: [" + all + "]"
	}
	s.ledger.change(func() {
		l.Must("operator/op-1", l.Policy(fmt.Sprintf("version: 1\ncohorts: [{id: ward-a, patients: [%s]}]\n"+
			"policy: [{querier: dr-a, statistics: [patients, mean, profile], signals: [rr], cohorts: [ward-a], %s}]\n", all, rule)))
	})
	s.start(t)
	s.Config.Cluster = s.inForce()
}

func (s study) start(t *testing.T) {
	t.Helper()
	s.roster = s.inForce
	s.atRest(t)
	if !s.proofs {
		s.Keys = s.keys
	}
}

// commitAll has every closed epoch accepted, if the study has proofs.
func (s study) commitAll(t *testing.T) {
	t.Helper()
	if s.proofs {
		s.stepUntilIdle(t)
		if len(s.ledger.pending()) > 0 {
			s.vote(t, record.CodeValid)
		}
		must.OK(t, s.committer.syncDecisions(t.Context()))
	}
}

// askPatients queries the whole hours around the recordings, which end long before the window.
func (s study) askPatients(t *testing.T) {
	t.Helper()
	const from = firstEpoch / 12 * 12
	s.cutAt(endOf(from + 24))
	s.at(from+24, 0)
	s.ask(from, func(q *record.Query) {
		q.Statistic, q.Params, q.To = string(stat.Patients), perPatient.Params(), (from+24)*record.WindowGrain
		if !s.individual {
			q.Purpose = "research"
		}
	})
	must.Equal(t, s.ledger.l.Query(s.id).Audited(), !s.individual)
}

// figures returns an answer that verifiers accept, and the sums that its parts decrypt to. With proofs,
// the recorder has compared each plaintext with that of the circuit.
func (s study) figures(t *testing.T) (*record.Answer, stat.Sums) {
	t.Helper()
	s.askPatients(t)
	a, wrong := s.judged(t)
	if wrong != nil || a.Declined() {
		t.Fatalf("outcome %d, judged %v\n%s", a.Outcome, wrong, s.logs)
	}
	plain := s.keys.plain
	for i := range s.rec.sums {
		plain = append(plain, s.rec.sums[i][:])
	}
	total := make([]uint32, stat.K)
	for _, part := range plain[len(plain)-len(a.Parts):] {
		for i, c := range part {
			total[i] += uint32(c)
		}
	}
	sums, err := stat.Decode(total, perPatient.Selection())
	must.OK(t, err)
	return a, sums
}

func isUncommitted(o record.Omission) bool { return o.Cause == record.CauseNotCommitted }

// epochOfBeats is an observed epoch whose intervals alternate, in ms.
type epochOfBeats struct {
	rr    [2]int32
	flags ecg.Flags
}

var (
	sinus    = epochOfBeats{rr: [2]int32{990, 1010}}                  // 60/min; SDNN 10 ms, RMSSD 20 ms
	bigeminy = epochOfBeats{rr: [2]int32{500, 1000}, flags: ecg.Jump} // 80/min
	noise    = epochOfBeats{rr: [2]int32{300, 300}, flags: ecg.Quality}
)

// recordingOf returns consecutive epochs from firstEpoch on, with a watermark that closes them.
func recordingOf(epochs ...epochOfBeats) store.PatientBatch {
	at, end := int64(firstEpoch*microsPerEpoch), (firstEpoch+int64(len(epochs)))*microsPerEpoch
	b := store.PatientBatch{Segments: []store.Segment{{From: at, To: end}}, Until: end + microsPerSecond}
	at -= 1000 // the last beat of each epoch lies just before its end
	for _, e := range epochs {
		for i := range 2 * 300_000 / (e.rr[0] + e.rr[1]) {
			at += int64(e.rr[i%2]) * 1000
			b.Beats = append(b.Beats, ecg.Beat{At: at, RR: e.rr[i%2], Flags: e.flags})
		}
	}
	return b
}

// mixedRecordings has a sinus rhythm and a pure bigeminy, each with noise, and a patch with noise alone.
func mixedRecordings() store.Batch {
	return store.Batch{"p-0001": recordingOf(sinus, sinus, noise), "p-0002": recordingOf(noise, bigeminy, noise), "p-0003": recordingOf(noise, noise)}
}

var mixedFigures = stat.FigureSums{
	Rate: stat.FigureSum{Sum: 600 + 800, Squares: 600*600 + 800*800}, Rejected: stat.FigureSum{Sum: 10_000, Squares: 10_000 * 10_000},
	SDNN: stat.FigureSum{Sum: 100, Squares: 100 * 100}, RMSSD: stat.FigureSum{Sum: 200, Squares: 200 * 200},
	Observed: 2, Analysable: 1,
}

// sinusFigures are those of mixedRecordings in an audited answer, which lacks the bigeminy.
var sinusFigures = stat.FigureSums{
	Rate: stat.FigureSum{Sum: 600, Squares: 600 * 600}, SDNN: mixedFigures.SDNN, RMSSD: mixedFigures.RMSSD, Observed: 1, Analysable: 1,
}

func TestPatientsCountsABigeminyOnlyForADoctorAndNoNoise(t *testing.T) {
	inEveryMode(t, func(t *testing.T, mode studyMode) {
		s := studyOf(t, mode, fsm.Version, 4, mixedRecordings())
		s.commitAll(t)
		a, sums := s.figures(t)
		of := func(id string) record.Pseudonym { return record.PseudonymOf(s.Config.Cluster.Name, id) }
		figures, patients, spent := sinusFigures, []record.Pseudonym{of("p-0001")}, []uint64{1, 0}
		if mode.individual {
			figures, patients, spent = mixedFigures, append(patients, of("p-0002")), []uint64{1, 1}
		}
		must.Equal(t, sums.Figures, figures)
		must.Equal(t, a.AllPatients(), record.SortPseudonyms(patients))
		must.Equal(t, slices.ContainsFunc(a.Omissions, isUncommitted), false)
		must.Equal(t, s.spent(t), spent)
		if s.ledger.l.Query(s.id).Declares() {
			must.Equal(t, a.Recorded[0].Spans(), []record.Span{spanOf(store.Run{From: firstEpoch, To: firstEpoch + 2})})
		}
	})
}

func TestPatientsCountsAPause(t *testing.T) {
	inEveryMode(t, func(t *testing.T, mode studyMode) {
		b := recordingOf(sinus)
		b.Beats = slices.Delete(b.Beats, 100, 103)
		b.Beats[100].RR, b.Beats[100].Flags = 4000, ecg.Range
		s := studyOf(t, mode, fsm.Version, 4, store.Batch{patient: b})
		s.commitAll(t)
		_, sums := s.figures(t)
		must.Equal(t, [2]uint64{sums.Figures.Paused, sums.Figures.Rate.Sum}, [2]uint64{1, 594})
	})
}

func TestPatientsCoversCommitmentsOfTheSecondSystem(t *testing.T) {
	level.SkipIfQuick(t)
	synctest.Test(t, func(t *testing.T) {
		s := studyOf(t, studyMode{proofs: true, individual: true}, 7, 4, mixedRecordings())
		s.commitAll(t)
		must.Equal(t, s.storedStates(t, 2)[1].All.N, 0)
		s.upgradeTo8()
		s.activateThirdSystem()
		s.grant(t)
		a, sums := s.figures(t)
		must.Equal(t, a.ProofSystem, record.ProofAllIntervals)
		must.Equal(t, sums.Figures, mixedFigures)
	})
}

func TestSeventeenPatientsCountOnceInTwoParts(t *testing.T) {
	level.SkipIfQuick(t)
	inEveryMode(t, func(t *testing.T, mode studyMode) {
		recordings := store.Batch{}
		for i := range 17 {
			recordings[fmt.Sprintf("p-%04d", i+1)] = recordingOf(sinus)
		}
		s := studyOf(t, mode, fsm.Version, 17, recordings)
		s.commitAll(t)
		a, sums := s.figures(t)
		must.Equal(t, len(a.Parts), 2)
		must.Equal(t, sums.Figures.Rate, stat.FigureSum{Sum: 17 * 600, Squares: 17 * 600 * 600})
		must.Equal(t, [2]uint64{sums.Figures.Observed, sums.Figures.Analysable}, [2]uint64{17, 17})
	})
}

// TestALaggingGatewayStatesUncommittedTimeUntilItHasCaughtUp relies on [fsm.Query.Incomplete], which
// allows no TALLY with such an omission.
func TestALaggingGatewayStatesUncommittedTimeUntilItHasCaughtUp(t *testing.T) {
	level.SkipIfQuick(t)
	for name, lag := range map[string]func(*testing.T, study) (end func()){
		"an epoch is not proven": func(t *testing.T, s study) func() {
			s.accept(t, 1)
			return func() {}
		},
		"a file is being imported": func(t *testing.T, s study) func() {
			s.commitAll(t)
			idle := s.collector
			s.collector = importingCollector{idle, "p-0004"}
			return func() { s.collector = idle }
		},
		"an open epoch has a bigeminy": func(t *testing.T, s study) func() {
			s.commitAll(t)
			_, err := s.Store.Append(store.Batch{"p-0002": {Beats: []ecg.Beat{{At: (firstEpoch+3)*microsPerEpoch + 2*microsPerSecond, RR: 500, Flags: ecg.Jump}}}})
			must.OK(t, err)
			return func() { must.OK(t, s.Store.CloseEpochs("p-0002", firstEpoch+4)) }
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := studyOf(t, studyMode{proofs: true}, fsm.Version, 4, mixedRecordings())
				end := lag(t, s)
				a, _ := s.figures(t)
				must.Equal(t, slices.ContainsFunc(a.Omissions, isUncommitted), true)
				end()
				s.commitAll(t)
				a, sums := s.figures(t)
				must.Equal(t, slices.ContainsFunc(a.Omissions, isUncommitted), false)
				must.Equal(t, sums.Figures.Observed, 1)
			})
		})
	}
}

// omissionOf returns an omission of the first patient. The epochs count from firstEpoch.
func (s study) omissionOf(from, to int64, cause record.Cause) record.Omission {
	x := segment{pseudonym: record.PseudonymOf(s.Config.Cluster.Name, patient)}
	return x.omission(spanOf(store.Run{From: firstEpoch + from, To: firstEpoch + to}), cause)
}

func TestAnEpochThatIsLostForGoodDoesNotBlockPatients(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := studyOf(t, studyMode{proofs: true}, fsm.Version, 4, store.Batch{patient: recordingOf(sinus, sinus, sinus)})
		s.accept(t, 1)
		s.commit(t)
		s.vote(t, record.CodeInvalid)
		for range 3 {
			s.commitAll(t)
		}
		a, _ := s.figures(t)
		must.Equal(t, a.Omissions, []record.Omission{s.omissionOf(1, 2, record.CauseLost)})
	})
}

// interrupted returns two epochs of a recording whose import has failed in the second one.
func interrupted() store.PatientBatch {
	b := recordingOf(sinus, sinus)
	b.Beats, b.Until = b.Beats[:450], b.Beats[449].At
	b.Segments[0].To = b.Until
	return b
}

func TestAFailedImportBlocksPatientsUntilItIsRepeated(t *testing.T) {
	level.SkipIfQuick(t)
	inEveryMode(t, func(t *testing.T, mode studyMode) {
		s := studyOf(t, mode, fsm.Version, 4, store.Batch{patient: interrupted()})
		s.commitAll(t)
		a, _ := s.figures(t)
		must.Equal(t, a.Omissions, []record.Omission{s.omissionOf(1, 2, record.CauseNotCommitted)})
		whole := recordingOf(sinus, sinus)
		whole.DiscardFrom = firstEpoch * microsPerEpoch
		_, err := s.Store.Append(store.Batch{patient: whole})
		must.OK(t, err)
		s.commitAll(t)
		a, _ = s.figures(t)
		must.Equal(t, len(a.Omissions), 0)
	})
}

func TestAFailedImportIsLostOnceTheGatewayHasCommittedPastIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := studyOf(t, studyMode{proofs: true}, fsm.Version, 4, store.Batch{patient: interrupted(), "p-0002": recordingOf(sinus, sinus, sinus)})
		s.commitAll(t)
		s.commitAll(t)
		a, _ := s.figures(t)
		must.Equal(t, a.Omissions, []record.Omission{s.omissionOf(1, 2, record.CauseLost)})
	})
}

func TestThinningChangesNoPatientsFigure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := studyOf(t, studyMode{}, fsm.Version, 4, mixedRecordings())
		later := endOf(firstEpoch).AddDate(0, 0, 100)
		s.cutAt(later)
		s.Config.Clock = clockOf(func() time.Time { return later })
		must.OK(t, s.tidy(t.Context()))
		for id, want := range map[string][3]uint64{"p-0001": {600, 0, 600}, "p-0002": {0, 400, 300}, "p-0003": {}} {
			got := s.thinnedTotals(t, id)
			must.Equal(t, [3]uint64{got.N, got.REJ, got.OBS}, want)
		}
	})
}

// An earlier release has left one row of the hour, which holds the bigeminy together with the noise.
func TestAnHourThinnedByAnOlderBuildKeepsItsBigeminy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := studyOf(t, studyMode{}, fsm.Version, 4, mixedRecordings())
		for more := true; more; {
			var err error
			more, err = s.Store.Tidy(endOf(firstEpoch).AddDate(0, 0, 100), store.Keep{Hours: true})
			must.OK(t, err)
		}
		must.Equal(t, s.thinnedTotals(t, "p-0002").REJ, 400+1000)
		must.Equal(t, hasRecorded(s.thinnedTotals(t, "p-0003")), false)
	})
}

// thinnedTotals returns a patient's totals in the whole hours around the recordings.
func (s study) thinnedTotals(t *testing.T, id string) stat.Totals {
	t.Helper()
	const from = firstEpoch / 12 * 12
	must.OK(t, s.Store.CloseEpochs(id, from+24))
	q := &fsm.Query{Record: &record.Query{Statistic: string(stat.Patients), Cohort: "ward-a"}, Protocol: fsm.Version}
	x, err := s.readSpan(q, stay{id: id}, fsm.Bound{Span: spanOf(store.Run{From: from, To: from + 24})})
	must.OK(t, err)
	return x.window
}

func TestImpossibleTotalsOfOnePatientFailThePart(t *testing.T) {
	w, p := &Gateway{}, &plan{spec: perPatient}
	part := []contribution{{window: stat.Totals{REJ: 400, OBS: 300}}, {window: stat.Totals{REJ: 1, OBS: 300, Analysable: 1}}}
	must.Equal(t, p.qualifies(&part[1]), true)
	_, err := w.makePart(t.Context(), p, nil, 0, part)
	must.Is(t, err, stat.ErrImpossible)
}
