package intake

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"path/filepath"
	"testing"
	"time"

	"statnet/config"
	"statnet/store"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

const firstFree = 6_000_000 // an epoch after listStart

// openStudy admits every file, and keeps the last recording.
type openStudy struct {
	recording []store.PatientBatch
	overtakes int64 // the number of recordings that come too late
	earliest  int64
}

func (*openStudy) IsStudy() bool                                      { return true }
func (*openStudy) IsUnprovable(context.Context, string) (bool, error) { return false, nil }
func (*openStudy) Inspect(string) (int64, bool, error)                { return 0, true, nil }

func (*openStudy) Patients() ([]string, error) { return nil, nil }

// lateClock shows a time after every recording.
type lateClock struct{ Clock }

func (lateClock) Now() time.Time { return time.UnixMicro(endOfTime) }

func (s *openStudy) Admit(context.Context, string) (Room, error) {
	return Room{Earliest: firstFree + s.earliest}, nil
}

func (s *openStudy) Replace(_ string, _ int64, recording []store.PatientBatch) error {
	if s.earliest < s.overtakes {
		s.earliest++
		return ErrOvertaken
	}
	s.recording = recording
	return nil
}

// run returns the warning of an import, and the batches that it has delivered as on a ward.
func (s *openStudy) run(t *testing.T, src config.Source, state []byte) (warning string, resumed []store.PatientBatch) {
	t.Helper()
	s.recording = nil
	source := studySource{&fileSource{cfg: src, log: slog.New(slog.DiscardHandler)}, s, patient, &Collector{cfg: Config{Clock: lateClock{}}}}
	must.OK(t, source.Run(t.Context(), state, func(b store.PatientBatch) error { resumed = append(resumed, b); return nil }))
	var st PatchStatus
	source.addStatus(&st)
	return st.Warning, resumed
}

// editedState returns the state of a ward's import of a source, after a change.
func editedState(t *testing.T, src config.Source, change func(*sourceState)) []byte {
	batches := batchesOf(t, replay(src), nil)
	var state sourceState
	must.OK(t, json.Unmarshal(batches[len(batches)-1].State, &state))
	change(&state)
	return state.bytes()
}

func TestAStudyDividesAFileFromItsBeginningWhateverItsStart(t *testing.T) {
	level.SkipIfQuick(t)
	for _, src := range minuteFiles(t) {
		src.Start = time.UnixMicro((firstFree + 1) * microsPerEpoch)
		want, s := batchesOf(t, replay(src), nil)[0].Beats, &openStudy{overtakes: 1}
		for _, src.Start = range []time.Time{{}, src.Start.AddDate(0, 0, -3000).Add(4*time.Minute + 31*time.Second)} {
			s.run(t, src, nil)
			must.Equal(t, s.recording[0].Beats, want)
		}
	}
}

func TestTheFirstBeatOfAListBeginsAnEpoch(t *testing.T) {
	list := testkit.Write(t, filepath.Join(t.TempDir(), "rr.csv"), "time (s),RR (ms)\n"+rowsOf(0, 75, func(i int) string { return fmt.Sprintf("%.1f,800", 100+0.8*float64(i)) }))
	s := new(openStudy)
	s.run(t, config.Source{Kind: config.SourceRR, File: list}, nil)
	must.Equal(t, s.recording[0].Beats[0].At, firstFree*microsPerEpoch)
}

func TestAStudyKeepsTheImportsOfEarlierReleases(t *testing.T) {
	level.SkipIfQuick(t)
	for _, src := range minuteFiles(t) {
		undated, later := src, src
		undated.Start, later.Start = time.Time{}, src.Start.Add(time.Hour)
		for _, state := range [][]byte{editedState(t, src, func(*sourceState) {}), editedState(t, src, func(s *sourceState) { s.Bytes = "" })} {
			s := new(openStudy)
			for _, same := range []config.Source{src, undated} {
				warning, resumed := s.run(t, same, state)
				must.Equal(t, warning, "")
				must.Equal(t, len(withoutNotedBytes(resumed))+len(s.recording), 0)
			}
			warning, _ := s.run(t, later, state)
			must.Contains(t, warning, "has replaced")
		}
		s := new(openStudy)
		_, resumed := s.run(t, src, editedState(t, src, func(s *sourceState) { s.Bytes, s.Done, s.Until = "", false, 0 }))
		must.Equal(t, resumed[0].Beats, batchesOf(t, replay(src), nil)[0].Beats)
		must.Equal(t, len(s.recording), 0)
	}
}

func TestAnotherReadingOfAnOlderImportReplacesNothing(t *testing.T) {
	level.SkipIfQuick(t)
	src, s := minuteFiles(t)[0], new(openStudy)
	s.run(t, src, editedState(t, src, func(s *sourceState) { s.Digest = "another reading" }))
	must.Equal(t, len(s.recording), 0)
	warning, _ := s.run(t, src, editedState(t, src, func(s *sourceState) { s.Digest, s.Bytes = "another reading", "" }))
	must.Contains(t, warning, "results keep an earlier import")
	must.Equal(t, len(s.recording), 0)
}

func TestAnotherDeclarationReplacesARecording(t *testing.T) {
	src, s := minuteFiles(t)[0], new(openStudy)
	s.run(t, src, nil)
	src.RateHz = 200
	warning, _ := s.run(t, src, s.recording[0].State)
	must.Contains(t, warning, "has replaced")
}
