package gateway

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/roles/gateway/intake"
	"statnet/stat"
	"statnet/store"
	"statnet/test/level"
	"statnet/test/must"
)

const (
	firstHour = firstEpoch / 12 * 12 // the epoch with which the hour of firstEpoch begins
	eleventh  = "p-0011"
	imported  = `{"kind":"rr","done":true}`
)

// fileAt returns an import with a sinus rhythm in some epochs.
func fileAt(from int64, epochs int, state string) store.PatientBatch {
	b, shift := recordingOf(slices.Repeat([]epochOfBeats{sinus}, epochs)...), (from-firstEpoch)*microsPerEpoch
	for i := range b.Beats {
		b.Beats[i].At += shift
	}
	b.Segments[0].From, b.Segments[0].To, b.Until = b.Segments[0].From+shift, b.Segments[0].To+shift, b.Until+shift
	b.State = []byte(state)
	return b
}

// studyWith returns a study of ten live patients in the first hour, and an eleventh. Four hours have passed.
func studyWith(t *testing.T, mode studyMode, hers store.PatientBatch) study {
	t.Helper()
	recordings := tenRecordings(sinus)
	recordings[eleventh] = hers
	s := studyOf(t, mode, fsm.Version, 11, recordings)
	s.cutAt(endOf(firstHour + 48))
	s.at(firstHour+48, 0)
	s.commitAll(t)
	return s
}

// answerHours returns the answer, which verifiers must accept, to a query about some hours from firstHour on.
func (s study) answerHours(t *testing.T, spec stat.Spec, from, to int64) *record.Answer {
	t.Helper()
	s.ask(firstHour+12*from, func(q *record.Query) {
		q.Statistic, q.Params, q.To = string(spec.Statistic), spec.Params(), uint64(firstHour+12*to)*record.WindowGrain
		if !s.individual {
			q.Purpose = "research"
		}
	})
	a, wrong := s.judged(t)
	must.OK(t, wrong)
	return a
}

func (s study) omissionsOfEleventh(a *record.Answer) (causes []record.Cause) {
	for _, o := range a.OmissionsOf(s.memberOf(eleventh).pseudonym) {
		causes = append(causes, o.Cause)
	}
	return causes
}

var pooledMean = stat.Spec{Statistic: stat.Mean, Signal: stat.RR}

// A window that left out whole files would let the querier choose cells that no officer has signed.
func TestAWindowChoosesNoFiles(t *testing.T) {
	for name, tt := range level.Cases(t, map[string]struct {
		hers     store.PatientBatch
		from, to int64
		want     record.AnswerOutcome
	}{
		"the file is within":        {fileAt(firstHour+22, 4, imported), 0, 3, record.Answered},
		"it fills the window's end": {fileAt(firstHour+22, 2, imported), 0, 2, record.Answered},
		"its end is cut":            {fileAt(firstHour+22, 3, imported), 0, 2, record.DeclinedWindow},
		"its beginning is cut":      {fileAt(firstHour+23, 3, imported), 2, 3, record.DeclinedWindow},
		"it lies after the window":  {fileAt(firstHour+24, 2, imported), 0, 2, record.DeclinedWindow},
		"it lies before the window": {fileAt(firstHour+22, 2, imported), 2, 3, record.DeclinedWindow},
		"no window has it yet":      {fileAt(firstHour+47, 2, imported), 0, 4, record.DeclinedImporting},
		"a live patch is cut":       {fileAt(firstHour+22, 3, `{"kind":"ble"}`), 0, 2, record.Answered},
	}, "its end is cut") {
		for _, spec := range []stat.Spec{perPatient, pooledMean} {
			t.Run(name+"/"+string(spec.Statistic), func(t *testing.T) {
				inEveryMode(t, func(t *testing.T, mode studyMode) {
					s, want := studyWith(t, mode, tt.hers), tt.want
					if mode.individual {
						want = record.Answered
					}
					if got := s.answerHours(t, spec, tt.from, tt.to).Outcome; got != want && (!mode.individual || got != record.DeclinedNoData) {
						t.Errorf("outcome %d, want %d\n%s", got, want, s.logs)
					}
				})
			})
		}
	}
}

func TestAProfileForResearchDividesNoFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := studyWith(t, studyMode{}, fileAt(firstHour+22, 4, imported))
		must.Equal(t, s.answerHours(t, stat.Spec{Statistic: stat.Profile, Signal: stat.RR, Cells: 7}, 0, 3).Outcome, record.DeclinedPolicy)
		must.Contains(t, s.logs.String(), "a profile would divide the file")
	})
}

func TestAnOldFileStopsNoPooledResearchOfAWard(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := studyWith(t, studyMode{}, fileAt(firstHour+24, 2, imported))
		s.collector = fakeCollector{collector: s.collector, status: intake.Status{Patches: []intake.PatchStatus{{Patient: patient, State: intake.Running}}}}
		must.Equal(t, s.answerHours(t, pooledMean, 0, 2).Patients(), 10)
		must.Equal(t, s.answerHours(t, perPatient, 0, 2).Outcome, record.DeclinedWindow)
	})
}

func TestAWardsReportMayCutAFile(t *testing.T) {
	resting(t, func(t *testing.T, w *gatewayUnderTest) {
		w.storeSourceState(t, "rr")
		w.accept(t, 3)
		w.ask(firstEpoch + 1)
		must.Equal(t, w.ledger.l.Query(w.id).Audited(), true)
		must.Equal(t, slices.Contains(w.answered(t).AllPatients(), w.memberOf(patient).pseudonym), true)
	})
}

func TestAFailedImportIsLeftOutOfResearch(t *testing.T) {
	failed := fileAt(firstHour+22, 3, `{"kind":"rr"}`)
	failed.Until -= microsPerEpoch // its last epoch stays open
	for _, spec := range []stat.Spec{perPatient, pooledMean} {
		inEveryMode(t, func(t *testing.T, mode studyMode) {
			s := studyWith(t, mode, failed)
			a := s.answerHours(t, spec, 0, 3)
			must.Equal(t, slices.Contains(a.AllPatients(), s.memberOf(eleventh).pseudonym), mode.individual)
			if !mode.individual {
				must.Equal(t, a.Patients(), 10)
				must.Equal(t, s.omissionsOfEleventh(a), []record.Cause{record.CauseNoBeats})
			}
		})
	}
}

func TestAFileWithAnUnprovablePartIsLeftOutOfResearch(t *testing.T) {
	level.SkipIfQuick(t)
	for _, spec := range []stat.Spec{perPatient, pooledMean} {
		synctest.Test(t, func(t *testing.T) {
			recordings := tenRecordings(sinus)
			recordings[eleventh] = fileAt(firstEpoch, 3, imported)
			s := studyOf(t, studyMode{proofs: true}, fsm.Version, 11, recordings)
			s.accept(t, 2)
			must.OK(t, s.committer.syncDecisions(t.Context()))
			s.cutAt(endOf(firstHour + 24).Add(fsm.MaxSampleAge))
			s.at(firstHour+24, fsm.MaxSampleAge)
			a := s.answerHours(t, spec, 0, 2)
			must.Equal(t, a.Patients(), 10)
			must.Equal(t, len(s.omissionsOfEleventh(a)), 1)
		})
	}
}

// Verifiers count the patients of an answer as cover, so each must have every figure.
func TestEveryPatientOfACellGivesCover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		twenty := tenRecordings(sinus)
		twenty[eleventh] = recordingOf(sinus)
		for i := 12; i <= 20; i++ {
			twenty[fmt.Sprintf("p-%04d", i)] = recordingOf(bigeminy)
		}
		a, sums := studyOf(t, studyMode{}, fsm.Version, 20, twenty).figures(t)
		must.Equal(t, a.Patients(), 11)
		must.Equal(t, sums.Figures.Analysable, 11)
	})
}

// Eleven such files and one of AF would give a burden that is hers alone.
func TestPooledResearchLeavesOutAFileWithoutAnAnalysableEpoch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		short := recordingOf(sinus)
		short.Beats, short.State = short.Beats[:10], []byte(imported)
		s := studyWith(t, studyMode{}, short)
		must.Equal(t, s.answerHours(t, pooledMean, 0, 2).Patients(), 10)
		s.releaseWithout(t) // as 0.11 did
		must.Equal(t, s.answerHours(t, pooledMean, 0, 2).Patients(), 11)
	})
}

// releaseWithout has the ledger release the last query, with an answer of its own making that lacks some patients.
func (s study) releaseWithout(t *testing.T, lacks ...record.Pseudonym) {
	t.Helper()
	l := s.ledger.l
	s.ledger.change(func() {
		answers := map[string]*record.Answer{}
		for _, g := range l.Query(s.id).Asked {
			answers[g] = l.AnswerWithout(s.id, g, record.CauseNoBeats, lacks...)
		}
		l.Settle(s.id, l.RepliesOf(s.id, answers))
		l.Cut(20)
		l.Finish(s.id)
	})
	must.Equal(t, l.Query(s.id).Released(), true)
}

// Releases up to 0.11 counted a patient without an analysable epoch, and a part of a file.
func TestAResultOfAnEarlierReleaseRepeats(t *testing.T) {
	level.SkipIfQuick(t)
	unanalysable := recordingOf(bigeminy)
	unanalysable.State = []byte(imported)
	for _, hers := range []store.PatientBatch{unanalysable, fileAt(firstHour+22, 3, imported)} {
		synctest.Test(t, func(t *testing.T) {
			s := studyWith(t, studyMode{proofs: true}, hers)
			must.Equal(t, s.answerHours(t, perPatient, 0, 2).Patients() < 11, true)
			s.releaseWithout(t)
			must.Equal(t, s.answerHours(t, perPatient, 0, 2).Patients(), 11)
			must.Equal(t, s.answerHours(t, perPatient, 0, 1).Patients() < 11, true)
		})
	}
}

func TestALateFileStopsNoRepeat(t *testing.T) {
	level.SkipIfQuick(t)
	for _, from := range []int64{firstHour + 22, firstHour + 24} { // it is cut, or outside
		synctest.Test(t, func(t *testing.T) {
			s := studyWith(t, studyMode{}, store.PatientBatch{})
			must.Equal(t, s.answerHours(t, perPatient, 0, 2).Patients(), 10)
			s.releaseWithout(t, s.memberOf(eleventh).pseudonym)
			_, err := s.Store.Append(store.Batch{eleventh: fileAt(from, 3, imported)})
			must.OK(t, err)
			must.Equal(t, s.answerHours(t, perPatient, 0, 2).Patients(), 10)
			must.Equal(t, s.answerHours(t, perPatient, 0, 1).Outcome, record.DeclinedWindow)
			must.Equal(t, s.answerHours(t, perPatient, 0, 3).Patients(), 11)
		})
	}
}

func TestAReplacedFileLeavesAResultComplete(t *testing.T) {
	level.SkipIfQuick(t)
	inEveryMode(t, func(t *testing.T, mode studyMode) {
		s := studyWith(t, mode, fileAt(firstEpoch, 2, imported))
		must.OK(t, forgettingStore{s.Store, s.Gateway}.Forget(eleventh))
		must.Equal(t, s.omissionsOfEleventh(s.answerHours(t, pooledMean, 0, 3))[0], record.CauseErased)
		_, err := s.Store.Append(store.Batch{eleventh: fileAt(firstHour+30, 3, imported)})
		must.OK(t, err)
		s.commitAll(t)
		a := s.answerHours(t, perPatient, 0, 3)
		must.Equal(t, a.Patients(), 11)
		must.Equal(t, s.omissionsOfEleventh(a), []record.Cause{record.CauseNoBeats})
	})
}

// This states a limit, for which verifiers require the same window of results without proofs.
func TestAGatewayMissesAReplacedFileInAnotherWindow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := studyWith(t, studyMode{}, fileAt(firstEpoch, 2, imported))
		s.answerHours(t, perPatient, 0, 2)
		s.release(t)
		must.OK(t, s.Store.Forget(patient))
		fast := epochOfBeats{rr: [2]int32{580, 620}}
		_, err := s.Store.Append(store.Batch{patient: recordingOf(fast, fast)})
		must.OK(t, err)
		must.Equal(t, s.answerHours(t, perPatient, 0, 3).Outcome, record.Answered)
	})
}

func TestAFileCountsAfterItsSumsAreThinnedOut(t *testing.T) {
	level.SkipIfQuick(t)
	synctest.Test(t, func(t *testing.T) {
		s := studyWith(t, studyMode{}, fileAt(firstEpoch, 2, imported))
		must.Equal(t, s.answerHours(t, pooledMean, 0, 2).Patients(), 11)
		s.release(t)
		for more := true; more; {
			var err error
			more, err = s.Store.Tidy(endOf(firstEpoch).AddDate(0, 0, 100), store.Keep{Hours: true, Runs: true})
			must.OK(t, err)
		}
		must.Equal(t, s.answerHours(t, pooledMean, 0, 3).Patients(), 11)
		_, isAnalysable, err := studyImports{s.Gateway}.Inspect(eleventh)
		must.OK(t, err)
		must.Equal(t, isAnalysable, true)
	})
}
