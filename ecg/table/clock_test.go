package table

import (
	"errors"
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"statnet/test/level"
	"statnet/test/must"
)

var morning = time.Date(2026, 11, 3, 9, 10, 5, 0, time.UTC)

// logOf writes n heartbeats of about 75/min after start. row gets the time of a beat and its interval in ms.
func logOf(heading string, start time.Time, n int, row func(i int, at time.Time, rr int) string) string {
	lines := []string{heading}
	for i := range n {
		rr := 800 + int(40*math.Sin(float64(i)/2))
		start = start.Add(time.Duration(rr) * time.Millisecond)
		lines = append(lines, row(i, start, rr))
	}
	return strings.Join(lines, "\n") + "\n"
}

// offeredContents returns the reason for which a table is refused, and the contents that are offered.
func offeredContents(t *testing.T, text string) (reason, offered string) {
	t.Helper()
	_, err := openFirst(text, Options{})
	refusal, ok := errors.AsType[*Ambiguity](err)
	if !ok {
		return fmt.Sprint(err), ""
	}
	for _, r := range refusal.Readings {
		offered += string(r.Options.Content)
		_, _, err := beatsOf(text, 0, r.Options)
		must.OK(t, err)
	}
	return refusal.Reason, offered
}

func TestTheTimesOfMeasurementsAreNoHeartbeats(t *testing.T) {
	level.SkipIfQuick(t)
	const rates, rateForEachBeat = "column 2 holds heart rates; the intervals between the beats are needed", "unless each row is one heartbeat"
	for _, tt := range []struct {
		heading, cell   string
		step            float64 // seconds
		reason, offered string
	}{
		{"HR [bpm]", "8%d", 1, rates, ""},
		{"heartRate", "8%d", 2, rates, ""},
		{"rate", "8%d", 1, rates, ""},
		{"Heart Beat", "8%d", 1, rates, ""},
		{"heart_beat_rate", "8%d", 1, rates, ""},
		{"Heart rate (1 s interval)", "8%d", 1, rates, ""},
		{"hr", "0", 1, rateForEachBeat, "beats"},
		{"value", "8%dbpm", 1, rateForEachBeat, "beats"},
		{"hr", "20", 1, rates, ""},
		{"Herzfrequenz", "8%d", 5, rates, ""},
		{"Fréquence cardiaque", "70", 1, rates, ""},
		{"value", "8%d", 1, "look like heart rates", ""},
		{"value", "8%d bpm", 1, rateForEachBeat, "beats"},
		{"Pulse", "8%d bpm", 1, rateForEachBeat, "beats"},
		{"hr", "53", 1, rates, ""},
		{"hr", "55", 1, rateForEachBeat, "beats"},
		{"hr", "65", 1, rateForEachBeat, "beats"},
		{"hr", "67", 1, rates, ""},
		{"Temp", "3%d", 1, "those of the signal in column 2", "beats"},
		{"pulse", "29%d", 1, rates, ""},
		{"pulse", "31%d", 1, "those of the signal in column 2", "beats"},
	} {
		t.Run(fmt.Sprint(tt.heading, " ", tt.cell), func(t *testing.T) {
			text := logOf("timestamp,"+tt.heading, morning, 300, func(i int, _ time.Time, rr int) string {
				cell := strings.ReplaceAll(tt.cell, "%d", fmt.Sprint(i/7%10))
				return fmt.Sprintf("%.3f,%s", float64(morning.Unix())+float64(i)*tt.step+float64(rr%30)/1000, cell)
			})
			reason, offered := offeredContents(t, text)
			must.Contains(t, reason, tt.reason)
			must.Equal(t, offered, tt.offered)
		})
	}
}

func TestDeclaredTimesOfHeartbeatsAreRead(t *testing.T) {
	for _, tt := range []struct {
		heading, cell string
		o             Options
		doubts        int
	}{
		{"time,flags", "16", Options{}, 0},
		{"time,hr", "19", Options{}, 0},
		{"time,heartbeat", "N", Options{}, 0},
		{"time,rate", "250", Options{}, 0},
		{"time,subject", "88", Options{}, 0},
		{"r_peak,hr", "75", Options{}, 0},
		{"time,hr", "75", Options{Content: Beats}, 0},
		{"time,hr", "75", Options{Column: "time"}, 0},
		{"time,hr", "120", Options{Content: Beats}, 1},
	} {
		table, err := openFirst(logOf(tt.heading, morning, 50, func(_ int, at time.Time, _ int) string {
			return fmt.Sprintf("%.3f,%s", at.Sub(morning).Seconds(), tt.cell)
		}), tt.o)
		must.OK(t, err)
		must.Contains(t, table.Facts().Says, "times of heartbeats")
		must.Equal(t, len(table.Facts().Doubts), tt.doubts)
	}
}

func TestPulseIntervalsAreNoHeartRates(t *testing.T) {
	for _, heading := range []string{"pulse interval", "hr_interval", "Pulse period", "pulse to pulse (ms)", "heart beat"} {
		text := logOf("time,"+heading, morning, 300, func(_ int, at time.Time, rr int) string {
			return fmt.Sprintf("%.3f,%d", at.Sub(morning).Seconds(), rr)
		})
		_, err := openFirst(text, Options{})
		must.OK(t, err)
	}
}

// spanOf returns the seconds from the first beat of a table to its last, and its facts.
func spanOf(t *testing.T, text string) (int, Facts) {
	t.Helper()
	beats, _, err := beatsOf(text, 0, Options{})
	must.OK(t, err)
	table, _ := openFirst(text, Options{})
	return int(math.Round(float64(beats[len(beats)-1].At-beats[0].At) / 1e6)), table.Facts()
}

func TestADateIsNoClock(t *testing.T) {
	level.SkipIfQuick(t)
	dates := map[string]func(time.Time) string{
		"a spreadsheet's day": func(at time.Time) string { return fmt.Sprint(at.Unix()/86400 + 25569) },
		"a session's start":   func(time.Time) string { return fmt.Sprint(morning.Unix()) },
	}
	for _, layout := range []string{"02.01.2006", "20060102", "2006-01-02 00:00:00", "2006-01-02 15:04:00"} {
		dates[layout] = func(at time.Time) string { return at.Format(layout) }
	}
	for name, date := range dates {
		for _, start := range []time.Time{morning, time.Date(2026, 11, 29, 23, 57, 0, 0, time.UTC), time.Date(2026, 11, 30, 23, 57, 0, 0, time.UTC)} {
			for heading, tt := range map[string]struct {
				row               string
				seconds, cautions int
			}{
				"Date;Time;RR":    {"%[1]s;%[2]s;%[4]d", 420, 0},
				"RR;Zeit;Datum":   {"%[4]d;%[2]s;%[1]s", 420, 0},
				"Datum;Offset;RR": {"%[1]s;%.3[3]f;%[4]d", 420, 0},
				"Date;RR":         {"%[1]s;%[4]d", 320, 1},
				"Date;T;RR":       {"%[1]s;-%[4]d;%[4]d", 320, 1}, // the height of T waves
			} {
				t.Run(fmt.Sprint(name, start.Format(" Jan 2 "), heading), func(t *testing.T) {
					seconds, facts := spanOf(t, logOf(heading, start, 400, func(i int, at time.Time, rr int) string {
						at = at.Add(time.Duration(i/200) * 100 * time.Second)
						return fmt.Sprintf(tt.row, date(at), at.Format("15:04:05.000"), at.Sub(start).Seconds(), rr)
					}))
					must.Equal(t, seconds, tt.seconds)
					must.Equal(t, len(facts.Cautions), tt.cautions)
				})
			}
		}
	}
}

func TestTimesThatManyIntervalsShareAreNotRead(t *testing.T) {
	for _, tt := range []struct {
		rows, step int // that share a time, and its step
		heading    string
		isRead     bool
	}{
		{32, 26, "time [s]", true},
		{33, 26, "time [s]", false},
		{40, 10, "time [s]", true},
		{40, 11, "time [s]", false},
		{80, 1, "time", false}, // five values
		{79, 1, "time", true},
	} {
		table, err := openFirst(logOf(tt.heading+",rr", morning, 400, func(i int, _ time.Time, rr int) string {
			return fmt.Sprint(i/tt.rows*tt.step, ",", rr)
		}), Options{Content: RR})
		must.OK(t, err)
		if got := !table.Facts().TimesUnread; got != tt.isRead {
			t.Errorf("%+v: got %v", tt, got)
		}
	}
}

func TestTimesOfDayWithoutColonsAreNotRead(t *testing.T) {
	seconds, facts := spanOf(t, logOf("date,time,rr", morning, 400, func(_ int, at time.Time, rr int) string {
		return fmt.Sprint(at.Format("20060102,150405,"), rr)
	}))
	must.Equal(t, seconds, 320)
	must.Contains(t, strings.Join(facts.Cautions, ""), "column 2 has times of day without colons")

	seconds, facts = spanOf(t, logOf("time,rr", morning, 400, func(i int, at time.Time, rr int) string {
		return fmt.Sprint(int(at.Sub(morning).Seconds())+i/200*40, ",", rr)
	}))
	must.Equal(t, seconds/5, 360/5)
	must.Equal(t, len(facts.Cautions), 0)
}

func TestTimesOfHeartbeatsBeginAtTheStart(t *testing.T) {
	const startUs = 1_800_000_000_000_000
	first := 800 * time.Millisecond
	for name, tt := range map[string]struct {
		spell   func(time.Time) string
		isDated bool
		lead    time.Duration
	}{
		"Unix seconds":        {func(at time.Time) string { return fmt.Sprintf("%.3f", float64(at.UnixMilli())/1000) }, true, 0},
		"Unix milliseconds":   {func(at time.Time) string { return fmt.Sprint(at.UnixMilli()) }, true, 0},
		"ISO dates":           {func(at time.Time) string { return at.Format(time.RFC3339Nano) }, true, 0},
		"times of day":        {func(at time.Time) string { return at.Format("15:04:05.000") }, false, 0},
		"ambiguous dates":     {func(at time.Time) string { return at.Format("1/2/2006 15:04:05.000") }, false, 0},
		"seconds":             {func(at time.Time) string { return fmt.Sprint(at.Sub(morning).Seconds()) }, false, first},
		"minutes and seconds": {func(at time.Time) string { return time.Time{}.Add(at.Sub(morning)).Format("4:05.000") }, false, first},
	} {
		t.Run(name, func(t *testing.T) {
			text := logOf("time", morning, 50, func(_ int, at time.Time, _ int) string { return tt.spell(at) })
			beats, _, err := beatsOf(text, startUs, Options{})
			must.OK(t, err)
			must.Equal(t, beats[0].At, startUs+tt.lead.Microseconds())
			must.Equal(t, len(intervalsOf(beats)), 49)

			_, facts := spanOf(t, text)
			must.Equal(t, facts.Dated, tt.isDated)
			beats, _, _ = beatsOf(text, 0, Options{})
			must.Equal(t, beats[0].At == morning.Add(first).UnixMicro(), tt.isDated)
		})
	}
}

func TestTimesThatCatchUpAreThoseOfArrival(t *testing.T) {
	type shifts map[int]int // milliseconds by which the times move from a row on
	for name, tt := range map[string]struct {
		shifts shifts
		drift  int // milliseconds a row
		want   clock
	}{
		"a row is 100 ms late":            {shifts{50: 100, 51: -100}, 0, timesEnd},
		"a row is 101 ms late":            {shifts{50: 101, 51: -101}, 0, timesCame},
		"a backlog of 5 s":                {shifts{50: 5000, 51: -2500, 52: -2500}, 0, timesCame},
		"a late row and a short gap":      {shifts{50: 300, 51: -300, 90: 800}, 0, timesCame},
		"a late row and two short gaps":   {shifts{50: 300, 51: -300, 90: 800, 120: 800}, 0, timesEnd},
		"a time falls among short gaps":   {shifts{50: 1200, 51: -1200, 90: 800, 120: 800}, 0, timesCame},
		"a delay grows slowly":            {shifts{48: 90, 49: 90, 50: -180}, 0, timesCame},
		"shorter steps without a delay":   {shifts{50: -300, 90: -300, 120: -300}, 0, timesEnd},
		"the clock is set back by 2.9 s":  {shifts{50: -2900}, 0, timesCame},
		"the clock is set back by 3.1 s":  {shifts{50: -3100}, 0, timesEnd},
		"the times are 3 % too slow":      {shifts{50: 300, 51: -300}, -24, timesCame},
		"the times are 7 % too slow":      {shifts{50: 300, 51: -300}, -56, timesEnd},
		"a set-back after a shorter step": {shifts{50: 300, 51: -300, 90: -60_000}, 0, timesEnd},
	} {
		t.Run(name, func(t *testing.T) {
			shift := 0
			table, err := openFirst(logOf("time [ms],rr [ms]", morning, 200, func(i int, at time.Time, rr int) string {
				shift += tt.shifts[i] + tt.drift
				return fmt.Sprint(at.UnixMilli()+int64(shift), ",", rr)
			}), Options{Unit: "ms"})
			must.OK(t, err)
			must.Equal(t, table.clock, tt.want)
		})
	}
}

func TestARepeatedRowIsNoLateOne(t *testing.T) {
	_, _, err := beatsOf(logOf("time,rr", morning, 100, func(i int, at time.Time, rr int) string {
		row := fmt.Sprint(at.UnixMilli(), ",", rr)
		return row + strings.Repeat("\n"+row, i/99)
	}), 0, Options{})
	must.Contains(t, fmt.Sprint(err), "its time does not rise")
}
