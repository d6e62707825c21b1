package evaluate

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"statnet/ecg/event"
)

// Alarm is an alarm of a bedside monitor in the PhysioNet/Computing in Cardiology Challenge 2015.
type Alarm struct {
	Path string // of its record, without extension
	Kind event.Kind
	True bool    // the verdict of the challenge's experts
	At   float64 // seconds from the record's start
}

// alarmKinds are those that are scored. Alarms of rate are not, because a monitor raises them after a few
// beats, and an event needs [event.Sustained].
var alarmKinds = []event.Kind{event.Asystole, event.VentricularTachycardia, event.VentricularFibrillation}

// ReadAlarms returns the alarms of asystole and of ventricular rhythms in a CSV file with the columns
// record, alarm, true and alarm_s. The records lie beside the file.
func ReadAlarms(file string) (alarms []Alarm, _ error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("read alarms: %w", err)
	}
	reader := csv.NewReader(bytes.NewReader(text))
	reader.FieldsPerRecord = 4
	rows, err := reader.ReadAll()
	if err != nil {
		return nil, fmt.Errorf("read alarms in %s: %w", file, err)
	}
	for _, row := range rows {
		kind := slices.IndexFunc(alarmKinds, func(k event.Kind) bool { return k.String() == row[1] })
		if kind < 0 {
			continue
		}
		verdict, errVerdict := strconv.ParseBool(row[2])
		at, errAt := strconv.ParseFloat(row[3], 64)
		if err := errors.Join(errVerdict, errAt); err != nil {
			return nil, fmt.Errorf("read alarm %s in %s: %w", row[0], file, err)
		}
		alarms = append(alarms, Alarm{filepath.Join(filepath.Dir(file), row[0]), alarmKinds[kind], verdict, at})
	}
	return alarms, nil
}

// RepeatedBy reports whether an event like the alarm overlaps the time from 15 s before it until 1 s after it.
// A pause repeats an alarm of asystole, and either ventricular rhythm repeats an alarm of the other.
func (a Alarm) RepeatedBy(f Findings) bool {
	like := f.ventricular()
	if a.Kind == event.Asystole {
		like = f.pauses()
	}
	return like.Cover(Span{a.At - 15, a.At + 1}) > 0
}

// AlarmFigures returns, for each kind, the shares of the true and of the false alarms that are repeated.
func AlarmFigures(alarms []Alarm, find func(Alarm) Findings) (figures Figures) {
	for _, kind := range alarmKinds {
		all, repeated := map[bool]int{}, map[bool]int{}
		for _, a := range alarms {
			if a.Kind != kind {
				continue
			}
			if all[a.True]++; a.RepeatedBy(find(a)) {
				repeated[a.True]++
			}
		}
		figures = append(figures, share(kind.String()+"_se", repeated[true], all[true]), share(kind.String()+"_false", repeated[false], all[false]))
	}
	return figures
}
