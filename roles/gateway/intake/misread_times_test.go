package intake

import (
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"statnet/config"
	"statnet/roles/node/filesource"
	"statnet/store"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// misreadLists writes tables whose times 0.11 misread. The start of 1970 is the one that it advised.
func misreadLists(t *testing.T) map[string]config.Source {
	dir, first := t.TempDir(), listStart.Add(-50*time.Hour+5*time.Second)
	source := func(name, heading string, start time.Time, row func(i int, at time.Time, rr int) string) config.Source {
		at := first
		text := rowsOf(0, 400, func(i int) string {
			rr := 760 + i*i%83
			at = at.Add(time.Duration(rr) * time.Millisecond)
			return row(i, at, rr)
		})
		return config.Source{Kind: config.SourceRR, File: testkit.Write(t, filepath.Join(dir, name), heading+"\n"+text), Start: start}
	}
	return map[string]config.Source{
		"heart rates": source("hr.csv", "time,hr", listStart, func(i int, _ time.Time, rr int) string {
			return fmt.Sprint(1000*i+rr, ",", 85+i/50)
		}),
		"a date": source("date.csv", "Datum;Zeit;RR", listStart, func(_ int, at time.Time, rr int) string {
			return fmt.Sprint(at.Format("02.01.2006;15:04:05;"), rr)
		}),
		"a session's start": source("session.csv", "session_start,rr", time.Time{}, func(_ int, _ time.Time, rr int) string {
			return fmt.Sprint(first.Format(time.RFC3339), ",", rr)
		}),
		"dated heartbeats": source("beats.csv", "time", time.Unix(50*3600, 0), func(_ int, at time.Time, _ int) string {
			return fmt.Sprint(at.UnixMilli())
		}),
		"heartbeats by the time of day": source("day.csv", "time", listStart, func(_ int, at time.Time, _ int) string {
			return at.Format("15:04:05.000")
		}),
		"late rows": source("late.csv", "time,rr", listStart.Add(7*time.Second), func(i int, at time.Time, rr int) string {
			return fmt.Sprint(at.UnixMilli()+int64(i%20/19*300), ",", rr)
		}),
	}
}

// misreadStates are the states that 0.11.0 stored for misreadLists.
var misreadStates = map[string]string{
	"a date":                        `{"kind":"rr","digest":"fb7e29ece8ac12bc59b9597373f2aa5231f91a7c9b6532a247448ddde737efe1","done":true,"until":1794268825523001}`,
	"a session's start":             `{"kind":"rr","digest":"6d25ae21cb4aec34d7b10b28b54ce0a47fc0c77f3cdd6d73f3be1c10eeb125a3","done":true,"until":1794088805000001}`,
	"dated heartbeats":              `{"kind":"rr","digest":"410e4805f1623b294800cd04979751cf3fc59c4c28d2e4f6e12de0aec75558dc","done":true,"until":1794269124277001}`,
	"heart rates":                   `{"kind":"rr","digest":"45b06b476997416c175d2f2fc7a2ee9874eaf9260e98c6b5439f3c7607314f7a","done":true,"until":1794269199767001}`,
	"heartbeats by the time of day": `{"kind":"rr","digest":"b2c47ee5812e3b36669c0dfedef9f73b326ab08789d8d3efee735363c826d399","done":true,"until":1794348324277001}`,
	"late rows":                     `{"kind":"rr","digest":"c07ac7881b4d0b148dfe666548da594842a278902f8a806193aecaf6241118ce","done":true,"until":1794269126577001}`,
}

func TestAMisreadListStaysImported(t *testing.T) {
	level.SkipIfQuick(t)
	for name, src := range misreadLists(t) {
		t.Run(name, func(t *testing.T) {
			state, ward, study := []byte(misreadStates[name]), replay(src), &openStudy{}
			must.Equal(t, len(batchesOf(t, ward, state)), 0)
			must.Equal(t, ward.warning.Load() != nil, name == "heart rates")
			if name == "heart rates" { // see TestAStudyLeavesOutARefusedListWithoutItsStart
				return
			}
			warning, resumed := study.run(t, src, state)
			must.Equal(t, warning, "")
			must.Equal(t, len(resumed)+len(study.recording), 0)

			src.Start = time.Time{} // stands for the start that the earlier release chose
			_, resumed = study.run(t, src, state)
			must.Equal(t, len(resumed)+len(study.recording), 0)
		})
	}
}

func TestAMisreadListIsNotRepeatedUnderAnotherStart(t *testing.T) {
	level.SkipIfQuick(t)
	for name, src := range misreadLists(t) {
		t.Run(name, func(t *testing.T) {
			want := "imported before with start: " + filesource.FormatTime(src.Start)
			if name == "heart rates" {
				want = "holds heart rates"
			} else if src.Start.IsZero() {
				want = "imported before with its own dates"
			}
			src.Start = listStart.AddDate(0, 0, 2)
			err := replay(src).Run(t.Context(), []byte(misreadStates[name]), func(store.PatientBatch) error {
				t.Error("got a batch, want none")
				return nil
			})
			must.Contains(t, fmt.Sprint(err), want)
		})
	}
}

// studyFromListStart has a stored recording that begins at listStart.
type studyFromListStart struct{ openStudy }

func (*studyFromListStart) Inspect(string) (int64, bool, error) {
	return listStart.UnixMicro() / microsPerEpoch, true, nil
}

func TestAStudyLeavesOutARefusedListWithoutItsStart(t *testing.T) {
	src, study := misreadLists(t)["heart rates"], &studyFromListStart{}
	src.Start = time.Time{}
	source := studySource{&fileSource{cfg: src, log: slog.New(slog.DiscardHandler)}, study, patient, nil}
	must.Is(t, source.Run(t.Context(), []byte(misreadStates["heart rates"]), nil), errRefusedSince)
}

func TestAStartSurvivesAnotherLength(t *testing.T) {
	const length = 600 * microsPerSecond
	for _, tt := range []struct {
		second, lasted time.Duration // of the start, and as the list was read then
		isOlder        bool
	}{{0, 602 * time.Second, false}, {7 * time.Second, 629 * time.Second, true}, {7 * time.Second, 58 * time.Second, true}} {
		start := listStart.Add(tt.second)
		f := finishedImport{Until: start.Add(tt.lasted).UnixMicro() + 1, isOlder: tt.isOlder}
		must.Equal(t, slices.ContainsFunc(f.possibleStarts(0, length), start.Equal), true)
	}
}
