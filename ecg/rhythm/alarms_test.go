package rhythm_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/ecg/event"
	"statnet/ecg/wfdb"
	"statnet/test/ecgtest"
	"statnet/test/must"
	"statnet/test/rhythm/evaluate"
)

// openAt opens a record, and resamples it unless hz is 0 or its own rate.
func openAt(t *testing.T, path string, hz int) *wfdb.Record {
	t.Helper()
	record, err := wfdb.Open(path)
	must.OK(t, err)
	if hz != 0 && record.Rate(0) != int64(hz)*1000 {
		record, err = evaluate.Resample(record, 0, hz)
		must.OK(t, err)
	}
	return record
}

func TestRecordedAlarms(t *testing.T) {
	for name, want := range map[string]found{
		"a142s": {event.Pause, 65.1, 70, .1, 0},
		"a604s": {event.Pause, 63.3, 70, .1, 0},
		"a670s": {event.Pause, 65.5, 69.8, .1, 0},
		"v131l": {event.VentricularTachycardia, 66.6, 68.8, .1, 168},
		"v701l": {event.VentricularTachycardia, 65.1, 67.1, .1, 122},
	} {
		for _, hz := range []int{250, 130} {
			for _, phase := range []time.Duration{0, 233 * time.Second} {
				t.Run(fmt.Sprintf("%s at %d Hz from %v", name, hz, phase), func(t *testing.T) {
					r := analyse(t, openAt(t, ecgtest.RhythmCase(t, name), hz), phase)
					r.events = slices.DeleteFunc(r.events, func(e event.Event) bool { return e.To < 60*second })
					r.only(want.kind, event.SignalLost).expect(t, want)
				})
			}
		}
	}
}

// The gates are the fewest true alarms, and the most false ones, that may be repeated.
func TestAlarmGates(t *testing.T) {
	if testing.Short() {
		t.Skip("analyses hours of ECG")
	}
	alarms, err := evaluate.ReadAlarms(ecgtest.File(t, "alarms", "labels.csv"))
	must.OK(t, err)
	gates := map[string][2]float64{
		"asystole_se":                    {10, 10},
		"asystole_false":                 {1, 1},
		"ventricular_tachycardia_se":     {39, 38},
		"ventricular_tachycardia_false":  {5, 6},
		"ventricular_fibrillation_se":    {3, 3},
		"ventricular_fibrillation_false": {4, 4},
	}
	for i, hz := range []int{250, 130} {
		figures := evaluate.AlarmFigures(alarms, func(a evaluate.Alarm) evaluate.Findings {
			return evaluate.Findings{Events: analyse(t, openAt(t, a.Path, hz), 0).events}
		})
		t.Logf("%d Hz\n%v", hz, figures)
		for name, gate := range gates {
			f, atLeast := figures.Get(name), strings.HasSuffix(name, "_se")
			if f.Of == 0 || atLeast && f.Count < gate[i] || !atLeast && f.Count > gate[i] {
				t.Errorf("%d Hz: %v, gate %g", hz, f, gate[i])
			}
		}
	}
}
