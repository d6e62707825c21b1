package trends

import (
	"fmt"
	"math"
	"slices"
	"time"

	"statnet/ecg/event"
	"statnet/ecg/synth"
	"statnet/stat"
	"statnet/test/days"
)

// Cases names the days that [Case] builds, in the order of [Holter].
var Cases = []string{"healthy", "af", "flutter", "block", "vt", "arrest", "asystole", "runs", "ended", "late"}

// Holter returns the analysed 24 hours before a time of ten patients, p-0001 to p-0010: one for each of [Cases].
func Holter(to time.Time) (out []stat.PatientTrend) {
	for n, name := range Cases {
		out = append(out, Case(name, fmt.Sprintf("p-%04d", n+1), to))
	}
	return out
}

// Case returns the analysed 24 hours before a time of one of [Cases] or [AtrialCases], with strips of the worst events.
func Case(name, patient string, to time.Time) stat.PatientTrend {
	const h, m, s = time.Hour, time.Minute, time.Second
	d := days.New(to.Add(-24*h), true)
	for i, e := range d.Epoch {
		e.Totals, e.ECG.VentricularBeats = heart{rate: 68}.epoch(e.Number, i, len(name)).Totals, i%7/6
	}
	d.AddEvent(event.Artefact, 2*h+7*m, 8*s, 0)
	d.AddEvent(event.SignalLost, 9*h+m, 40*s, 0)
	switch name {
	case "healthy":
	case "af":
		d.SetRate(72, 74, 108)
		d.Epoch[72].Irregular, d.Epoch[73].Irregular = 1, 1
	case "flutter":
		d.SetRate(72, 96, 132)
		d.AddEvent(event.Tachycardia, 6*h, 2*h, 132)
		d.AddEvent(event.Tachycardia, 7*h+m, 50*s, 165)
	case "block":
		d.SetRate(72, 96, 31)
		d.AddEvent(event.Bradycardia, 6*h, 2*h, 31)
		d.AddEvent(event.Pause, 7*h+2*m, 4200*time.Millisecond, 0)
	case "vt":
		d.SetRate(72, 75, 150)
		d.Epoch[73].ECG.VentricularBeats = 750
		d.AddEvent(event.VentricularTachycardia, 6*h+m, 15*m, 150)
		d.AddEvent(event.SignalLost, 6*h+16*m+30*s, 3*m, 0)
	case "arrest":
		d.SetRate(218, 230, 0)
		clear(d.Epoch[230:])
		d.AddEvent(event.VentricularFibrillation, 18*h+m, 8*m, 0)
		d.AddEvent(event.Asystole, 18*h+9*m, h, 0)
		d.AddEvent(event.SignalLost, 19*h+9*m, m, 0)
	case "asystole":
		d.AddEvent(event.Asystole, 14*h-6*s, 15*s, 0)
	case "runs": // one epoch has more of them than slots
		for i := range 30 {
			d.AddEvent(event.VentricularTachycardia, 10*h+time.Duration(i)*17*m+9*s, time.Duration(2+i%4)*s, 150+i)
		}
		d.Epoch[120].ECG.Totals[event.VentricularTachycardia], d.Epoch[120].ECG.VentricularBeats = event.Total{Count: 15, Seconds: 40}, 110
	case "ended":
		clear(d.Epoch[216:])
	case "late":
		clear(d.Epoch[:240])
	default:
		if !slices.Contains(AtrialCases, name) {
			panic("courses: unknown case " + name)
		}
		addAtrial(d, name)
	}
	c := d.Trend(patient)
	addStrips(&c)
	return c
}

// addStrips adds a strip of the onset of each priority's worst event, and one of the slowest five minutes.
func addStrips(c *stat.PatientTrend) {
	events := c.ForDisplay().Events
	for i, e := range events {
		if !e.Kind.Unread() && (i == 0 || e.Priority() != events[i-1].Priority()) {
			c.ECG = append(c.ECG, onset(e))
		}
	}
	rate, _ := c.Slowest.HeartRate.Float()
	c.ECG = append(c.ECG, ECG(c.Slowest.From.Add(time.Minute), synth.Sinus, rate, 0))
	slices.SortFunc(c.ECG, func(a, b stat.ECG) int { return a.From.Compare(b.From) })
}

// onset returns a sketch of the ECG from ten seconds before an event.
func onset(e stat.Event) stat.ECG {
	const before = 10
	s := ECG(e.From.Add(-before*time.Second), synth.Sinus, 70, 0)
	during := s.Microvolts[before*rateHz:]
	during = during[:int(min(float64(len(during)), e.Duration().Seconds()*rateHz))]
	switch e.Kind {
	case event.Irregular, event.AtrialFibrillation:
		copy(during, ECG(e.From, synth.AF, float64(e.HeartRate), 0).Microvolts)
	case event.Bradycardia, event.Tachycardia, event.SupraventricularTachycardia:
		copy(during, ECG(e.From, synth.Sinus, float64(e.HeartRate), 0).Microvolts)
	default:
		for i := range during {
			x := 2 * math.Pi * float64(i) / rateHz
			beat := x * float64(e.HeartRate) / 60
			during[i] = map[event.Kind]int32{
				event.VentricularTachycardia:  int32(1200*math.Sin(beat) + 400*math.Sin(2*beat+1)),
				event.VentricularFibrillation: int32(400*math.Sin(4.7*x) + 250*math.Sin(5.9*x) + 150*math.Sin(3.1*x)),
			}[e.Kind] + int32(10*(i*i%3))
		}
	}
	return s
}
