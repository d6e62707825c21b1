package evaluate

import (
	"path/filepath"
	"testing"

	"statnet/ecg/event"
	"statnet/test/must"
	"statnet/test/testkit"
)

func TestAnAlarmIsRepeatedByALikeEventNearIt(t *testing.T) {
	file := filepath.Join(t.TempDir(), "labels.csv")
	testkit.Write(t, file, "record,alarm,true,alarm_s\n"+
		"a,asystole,1,58.9\nb,asystole,1,59.1\nc,asystole,1,78.9\nd,asystole,0,79.1\n"+
		"e,ventricular_tachycardia,1,62\nf,ventricular_fibrillation,0,102\ng,bradycardia,1,62\n")
	alarms, err := ReadAlarms(file)
	must.OK(t, err)
	found := Findings{Events: []event.Event{{Kind: event.Pause, From: 60e6, To: 64e6}, {Kind: event.VentricularTachycardia, From: 100e6, To: 102e6}}}
	must.Equal(t, AlarmFigures(alarms, func(Alarm) Findings { return found }), Figures{
		share("asystole_se", 2, 3), share("asystole_false", 0, 1),
		share("ventricular_tachycardia_se", 0, 1), share("ventricular_tachycardia_false", 0, 0),
		share("ventricular_fibrillation_se", 0, 0), share("ventricular_fibrillation_false", 1, 1),
	})
}

func TestDamagedAlarmsAreRefused(t *testing.T) {
	for _, row := range []string{"a,asystole,1", "a,asystole,perhaps,70", "a,asystole,1,late"} {
		file := filepath.Join(t.TempDir(), "labels.csv")
		testkit.Write(t, file, row)
		if _, err := ReadAlarms(file); err == nil {
			t.Errorf("%q: got no error", row)
		}
	}
}
