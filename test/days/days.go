// Package days builds the epochs of a synthetic patient's day, with events, for tests of trends.
package days

import (
	"time"

	"statnet/ecg/event"
	"statnet/stat"
)

// Epochs is the number of epochs in a day.
const Epochs = 288

const epochMicros = stat.EpochSeconds * 1_000_000

// Day is a window of 24 hours.
type Day struct {
	From  time.Time
	Epoch [Epochs]*stat.Epoch // nil: not committed
}

// New returns a day at 70/min without events. If analysed is false, its epochs have sums only.
func New(from time.Time, analysed bool) *Day {
	d := &Day{From: from}
	for i := range d.Epoch {
		d.Epoch[i] = &stat.Epoch{Number: from.Unix()/stat.EpochSeconds + int64(i)}
		if analysed {
			d.Epoch[i].ECG = &event.Summary{}
		}
	}
	d.SetRate(0, Epochs, 70)
	return d
}

// SetRate gives the epochs [from, to) a heart rate, 1/min. With 0 they are beatless.
func (d *Day) SetRate(from, to int, rate uint64) {
	for _, e := range d.Epoch[from:to] {
		if e.Totals = (stat.Totals{}); rate > 0 {
			e.Totals = stat.Totals{OBS: stat.EpochSeconds, Analysable: 1, N: 5 * rate, S1: 1000 * stat.EpochSeconds}
		}
	}
}

// SetVentricular gives each of the analysed epochs [from, to) so many ventricular beats.
func (d *Day) SetVentricular(from, to, beats int) {
	for _, e := range d.Epoch[from:to] {
		e.ECG.VentricularBeats = beats
	}
}

// AddEvent cuts an event that begins so long after d.From into the summaries of the analysed epochs.
// It leaves their sums as they are.
func (d *Day) AddEvent(kind event.Kind, at, length time.Duration, rate int) {
	from, to := d.From.Add(at).UnixMicro(), d.From.Add(at+length).UnixMicro()
	for _, e := range d.Epoch {
		if e == nil || e.ECG == nil {
			continue
		}
		begin, end := e.Number*epochMicros, (e.Number+1)*epochMicros
		p := event.Event{Kind: kind, From: max(from, begin), To: min(to, end), Rate: rate, Continued: from < begin, Continues: to > end}
		if p.From < p.To {
			e.ECG.Events = append(e.ECG.Events, p)
			e.ECG.Totals[kind].Count++
			e.ECG.Totals[kind].Seconds += int(p.Duration().Seconds())
		}
	}
}

// Trend returns the day as the result of a query has it, with the pauses that version 1 of the notes lists.
func (d *Day) Trend(patient string, pauses ...stat.Pause) stat.PatientTrend {
	return d.Window(patient, d.From, d.From.Add(24*time.Hour), pauses...)
}

// Window is [Day.Trend] for the part [from, to) of the day.
func (d *Day) Window(patient string, from, to time.Time, pauses ...stat.Pause) stat.PatientTrend {
	var epochs []stat.Epoch
	for _, e := range d.Epoch {
		if e != nil && from.UnixMicro() <= e.Number*epochMicros && e.Number*epochMicros < to.UnixMicro() {
			epochs = append(epochs, *e)
		}
	}
	c := stat.TrendOf(patient, "gw-1", epochs)
	c.Pauses = append(c.Pauses, pauses...)
	c.FindEvents(epochs, from, to)
	return c
}
