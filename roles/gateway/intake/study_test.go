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
	"statnet/ecg"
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

func (*openStudy) EachBeat(string, func(ecg.Beat) error) error { return nil }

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

func TestWhereAStudyPlacesARecording(t *testing.T) {
	const day = 24 * time.Hour
	at := func(text string) time.Time {
		parsed, err := time.Parse("2006-01-02 15:04", text)
		must.OK(t, err)
		return parsed
	}
	epoch := func(text string) int64 { return at(text).UnixMicro() / microsPerEpoch }
	room := Room{Earliest: epoch("2026-11-14 12:00"), Preferred: epoch("2026-11-15 12:00"), Passed: epoch("2026-11-20 11:00")}
	for name, c := range map[string]struct {
		start  time.Time
		length time.Duration
		want   string
	}{
		"an old morning":            {at("2019-03-14 09:00"), day, "2026-11-16 09:00"},
		"an old afternoon":          {at("2024-07-01 14:33"), day, "2026-11-15 14:30"},
		"the first safe time":       {at("2019-03-14 12:00"), day, "2026-11-15 12:00"},
		"a recent one":              {at("2026-11-18 08:00"), day, "2026-11-18 08:00"},
		"one that is still running": {at("2026-11-20 08:00"), day, "2026-11-20 08:00"},
		"undated":                   {time.Time{}, day, "2026-11-15 12:00"},
		"undated, of five days":     {time.Time{}, 5 * day, "2026-11-15 11:00"},
		"five days":                 {at("2019-03-14 09:00"), 5 * day, "2026-11-15 09:00"},
		"two weeks":                 {at("2019-03-14 13:00"), 14 * day, "2026-11-14 13:00"},
	} {
		if got := room.place(c.start, c.length); got != epoch(c.want) {
			t.Errorf("%s: begins at %s, want %s", name, time.UnixMicro(got*microsPerEpoch).UTC(), c.want)
		}
	}

	run := func(from, to string) store.Run { return store.Run{From: epoch(from), To: epoch(to)} }
	kept, pilot := run("2023-05-17 09:00", "2023-05-17 10:00"), run("2026-10-30 05:00", "2026-11-06 06:00")
	for name, c := range map[string]struct {
		kept, demanded store.Run
		start          time.Time
		want           string
	}{
		"beside kept dates":           {kept, store.Run{}, at("2023-02-01 11:00"), "2023-02-01 11:00"},
		"too early for kept dates":    {kept, store.Run{}, at("2019-03-14 11:00"), "2023-05-17 11:00"},
		"too late for kept dates":     {kept, store.Run{}, at("2026-11-18 08:00"), "2023-05-18 08:00"},
		"undated, beside kept dates":  {kept, store.Run{}, time.Time{}, "2023-05-17 09:00"},
		"old, after a pilot":          {store.Run{}, pilot, at("2019-03-14 09:00"), "2026-11-05 09:00"},
		"recent, after a pilot":       {store.Run{}, pilot, at("2026-11-18 04:00"), "2026-11-06 04:00"},
		"undated, after a pilot":      {store.Run{}, pilot, time.Time{}, "2026-11-06 05:00"},
		"before a pilot's kept dates": {kept, kept, at("2023-02-01 09:00"), "2023-05-17 09:00"},
		"at another time of day":      {kept, kept, at("2023-02-01 11:00"), "2023-02-01 11:00"},
	} {
		room.Kept, room.Demanded = c.kept, c.demanded
		if got := room.place(c.start, time.Hour); got != epoch(c.want) {
			t.Errorf("%s: begins at %s, want %s", name, time.UnixMicro(got*microsPerEpoch).UTC(), c.want)
		}
	}
}
