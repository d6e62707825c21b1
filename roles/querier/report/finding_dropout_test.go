package report

import (
	"strings"
	"testing"
	"time"

	"statnet/ecg/event"
	"statnet/stat"
	"statnet/test/days"
	"statnet/test/must"
)

func TestTimeNotReadWithoutECGMayHideAPause(t *testing.T) {
	const day, h, s = 24 * time.Hour, time.Hour, time.Second
	from := time.Date(2026, 11, 23, 0, 0, 0, 0, time.UTC)
	for name, tt := range map[string]struct {
		scope    event.Scope
		at, lost time.Duration
		isFile   bool
		want     bool
	}{
		"all was read":                {event.IntervalsOnly, 0, 0, false, false},
		"a dropout":                   {event.IntervalsOnly, h + s, 3 * s, false, true},
		"one across two epochs":       {event.IntervalsOnly, h - 2*s, 4 * s, false, true},
		"one as the window begins":    {event.IntervalsOnly, 0, 3 * s, false, true},
		"a gap in an ECG":             {event.WholeECG, h, 20 * s, false, false},
		"the end of a list":           {event.IntervalsOnly, 0, 0, true, false},
		"a dropout in its last epoch": {event.IntervalsOnly, fileLength - 30*s, 3 * s, true, true},
	} {
		t.Run(name, func(t *testing.T) {
			d := days.New(from, true)
			for _, e := range d.Epoch {
				e.ECG.Scope = tt.scope
			}
			d.AddEvent(event.SignalLost, tt.at, tt.lost, 0)
			if tt.isFile {
				d.AddEvent(event.SignalLost, fileLength, 3*time.Minute, 0)
				clear(d.Epoch[6*12+1:])
			} else {
				d.Epoch[287] = nil // on its way to the ledger
			}
			for _, e := range d.Epoch {
				if e != nil {
					e.OBS -= uint64(e.ECG.Totals[event.SignalLost].Seconds)
				}
			}
			c, other := d.Trend("p-1"), days.New(from, true).Trend("p-2")
			if tt.isFile {
				c.AfterFile = afterFile(from, fileLength)
			}
			for _, title := range []string{FindingOf(c, day).Title, FindingOfAll(pack(t, []stat.PatientTrend{c, other}, day), day).Title} {
				must.HasPrefix(t, title, "Nothing found")
				must.Equal(t, strings.HasSuffix(title, ", but the time not read may hide a pause."), tt.want)
			}
		})
	}
}
