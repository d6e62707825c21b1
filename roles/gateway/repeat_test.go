package gateway

import (
	"bytes"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/store"
	"statnet/test/level"
	"statnet/test/must"
)

func tenRecordings(first epochOfBeats) store.Batch {
	recordings := store.Batch{patient: recordingOf(first, first)}
	for i := 2; i <= 10; i++ {
		recordings[fmt.Sprintf("p-%04d", i)] = recordingOf(sinus, sinus)
	}
	return recordings
}

// release has the ledger release the last query, with answers of its own making.
func (s study) release(t *testing.T) {
	t.Helper()
	l := s.ledger.l
	s.ledger.change(func() {
		l.Must(l.Verifiers[0], l.TallyRecord(s.id))
		l.Cut(20)
		l.Finish(s.id)
	})
	must.Equal(t, l.Query(s.id).Released(), true)
}

// replaceStore gives the gateway another store, which fill makes.
func (s study) replaceStore(t *testing.T, fill func(*store.Loader)) {
	t.Helper()
	l, err := store.NewLoader(filepath.Join(t.TempDir(), StoreFile), store.Options{})
	must.OK(t, err)
	t.Cleanup(l.Discard)
	fill(l)
	s.Store = l.Store
}

// Verifiers take two answers with equal declarations for an exact repeat.
func TestARepeatAfterAReplacedRecordingShowsNoPatient(t *testing.T) {
	fast := epochOfBeats{rr: [2]int32{580, 620}}
	replacements := map[string]func(*testing.T, study){
		"another source": func(t *testing.T, s study) {
			must.OK(t, s.Store.Forget(patient))
			_, err := s.Store.Append(store.Batch{patient: recordingOf(fast, fast)})
			must.OK(t, err)
		},
		"a lost disk": func(t *testing.T, s study) {
			s.replaceStore(t, func(l *store.Loader) {
				_, err := l.Append(tenRecordings(fast))
				must.OK(t, err)
			})
		},
	}
	for name, replace := range level.Cases(t, replacements, "another source") {
		for reason, isReleased := range map[string]bool{"has been replaced or lost": true, "is still open": false} {
			t.Run(fmt.Sprintf("%s, released %t", name, isReleased), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					s := studyOf(t, studyMode{}, fsm.Version, 10, tenRecordings(sinus))
					s.figures(t)
					if isReleased {
						s.release(t)
					}
					replace(t, s)
					s.askPatients(t)
					must.Equal(t, s.answered(t).Outcome, record.DeclinedPolicy)
					must.Equal(t, strings.Contains(s.logs.String(), reason), true)
				})
			})
		}
	}
}

func TestARepeatOfPatientsIsAnsweredAfterThinningAndARestore(t *testing.T) {
	level.SkipIfQuick(t)
	synctest.Test(t, func(t *testing.T) {
		s := studyOf(t, studyMode{}, fsm.Version, 10, tenRecordings(sinus))
		must.OK(t, s.Store.Forget(patient)) // a replacement before the first result does no harm
		_, err := s.Store.Append(store.Batch{patient: recordingOf(sinus, bigeminy, noise)})
		must.OK(t, err)
		for id := range tenRecordings(sinus) {
			must.OK(t, s.Store.CloseEpochs(id, firstEpoch+24))
		}
		var dumps bytes.Buffer
		keepState := func(state []byte, _ int64) []byte { return state }
		mark, err := s.Store.Dump(&dumps, store.Mark{}, keepState)
		must.OK(t, err)
		_, want := s.figures(t)
		s.release(t)
		_, err = s.Store.Dump(&dumps, mark, keepState)
		must.OK(t, err)

		for more := true; more; {
			more, err = s.Store.Tidy(endOf(firstEpoch).AddDate(0, 0, 100), store.Keep{Hours: true, Runs: true})
			must.OK(t, err)
		}
		_, got := s.figures(t)
		must.Equal(t, got.Figures, want.Figures)
		s.release(t)

		s.replaceStore(t, func(l *store.Loader) { must.OK(t, l.Load(&dumps)) })
		_, got = s.figures(t)
		must.Equal(t, got.Figures, want.Figures)
	})
}

func TestPooledResearchIsNotRepeatedWithAnotherFile(t *testing.T) {
	for name, c := range map[string]struct {
		epochs epochOfBeats
		want   record.AnswerOutcome
	}{"the same file": {sinus, record.Answered}, "another file": {epochOfBeats{rr: [2]int32{580, 620}}, record.DeclinedPolicy}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := studyWith(t, studyMode{}, fileAt(firstEpoch, 2, imported))
				s.answerHours(t, pooledMean, 0, 2)
				s.release(t)
				id := s.id
				counted, err := s.Store.Counted(eleventh, id)
				next := recordingOf(c.epochs, c.epochs)
				next.State = []byte(imported)
				must.OK(t, errors.Join(err, s.Store.Replace(eleventh, []store.PatientBatch{next})))
				must.OK(t, s.Store.SaveCounted(id, map[string][32]byte{eleventh: counted}))
				must.Equal(t, s.answerHours(t, pooledMean, 0, 3).Outcome, c.want)
			})
		})
	}
}

func TestPooledResearchIsNotRepeatedFromAStoreThatLacksTheResult(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := studyWith(t, studyMode{}, fileAt(firstEpoch, 2, imported))
		s.answerHours(t, pooledMean, 0, 2)
		s.release(t)
		s.replaceStore(t, func(l *store.Loader) {
			recordings := tenRecordings(sinus)
			recordings[eleventh] = fileAt(firstEpoch, 2, imported)
			_, err := l.Append(recordings)
			must.OK(t, err)
		})
		must.Equal(t, s.answerHours(t, pooledMean, 0, 2).Outcome, record.DeclinedPolicy)
		must.Contains(t, s.logs.String(), "has been replaced or lost")
	})
}

// The other half of such a result may have only one patient with an analysable epoch.
func TestAResultOfTheLastReleaseIsNotSplit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := studyOf(t, studyMode{}, fsm.Version, 10, tenRecordings(sinus))
		s.figures(t)
		s.release(t)
		first, m := s.ledger.l.Query(s.id), s.memberOf(patient)
		sums, err := s.closedBeats(patient, 0, endless)
		must.OK(t, err)
		figures, err := figuresDigest(sums, perPatient)
		must.OK(t, err)
		half := &fsm.Query{Patients: first.Patients[:5]}
		must.OK(t, s.checkSplit(half, m, figures))

		must.OK(t, s.Store.SaveCounted(first.ID, map[string][32]byte{patient: figures})) // as 0.11 stored it
		must.Contains(t, fmt.Sprint(s.checkSplit(half, m, figures)), "statnet 0.11 answered query")
		s.figures(t) // the repeat
	})
}

func TestPooledResearchIsNotRepeatedAfterAChangeOfSource(t *testing.T) {
	for _, proofs := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			s := studyWith(t, studyMode{proofs: proofs}, fileAt(firstEpoch, 2, imported))
			s.answerHours(t, pooledMean, 0, 2)
			s.releaseWithout(t)
			must.OK(t, forgettingStore{s.Store, s.Gateway}.Forget(eleventh))
			_, err := s.Store.Append(store.Batch{eleventh: fileAt(firstHour+22, 4, imported)})
			must.OK(t, err)
			s.commitAll(t)
			must.Equal(t, s.answerHours(t, pooledMean, 0, 2).Outcome, record.DeclinedWindow)
			if !proofs {
				must.Equal(t, s.answerHours(t, pooledMean, 0, 3).Outcome, record.DeclinedPolicy)
			}
		})
	}
}
