package trends

import (
	"time"

	"statnet/ecg/event"
	"statnet/test/days"
)

// AtrialCases names further days that [Case] builds. Unlike [Cases], they were searched for AF and SVT.
var AtrialCases = []string{"paroxysmal", "af and vt", "svt"}

// addAtrial adds the events of one of [AtrialCases] to a day.
func addAtrial(d *days.Day, name string) {
	const h, m, s = time.Hour, time.Minute, time.Second
	for i, e := range d.Epoch {
		e.ECG.Scope, e.ECG.SupraventricularBeats = event.WholeECG, i%3
	}
	switch name {
	case "svt":
		for i := range 300 {
			d.AddEvent(event.SupraventricularTachycardia, time.Duration(i)*283*s+20*s, time.Duration(2+i%9)*s, 120+i%50)
		}
		return
	case "af and vt":
		d.AddEvent(event.VentricularTachycardia, 20*h+m, 45*s, 170)
	}
	d.AddEvent(event.AtrialFibrillation, 3*h-15*s, 40*s, 138)
	d.AddEvent(event.AtrialFibrillation, 7*h, 10*m, 118)
	d.AddEvent(event.AtrialFibrillation, 14*h, h, 104) // the gateway restarts within this episode of three hours
	d.AddEvent(event.SignalLost, 15*h, 2*m, 0)
	d.AddEvent(event.AtrialFibrillation, 15*h+2*m, 2*h-2*m, 104)
	d.AddEvent(event.SupraventricularTachycardia, 5*h+m, 4*s, 145)
	d.SetRate(84, 86, 118)
	d.SetRate(168, 204, 104)
	for _, e := range d.Epoch[168:204] {
		e.Irregular, e.ECG.SupraventricularBeats = 1, 0
	}
	clear(d.Epoch[132:138])
}
