package report

import (
	"encoding/json"
	"strconv"
	"time"

	"statnet/stat"
)

// eventSystem is the code system of the kinds of events, whose codes are those of the JSON.
const eventSystem = "urn:statnet:event"

// addFinding puts a patient's finding into the conclusion of a report, and adds an Observation for
// each reported event and those for ectopic beats and AF.
func (b *bundler) addFinding(c stat.PatientTrend, report *resource) {
	window := report.Effective.End.Sub(report.Effective.Start)
	c = c.UntilFileEnd()
	f := FindingOf(c, window)
	report.Conclusion = f.Title + " " + f.Text + " " + automatic
	if b.meta.Security != nil {
		report.Conclusion = "This result includes synthetic patients. " + report.Conclusion
	}
	var all []resource
	if c.AnalysedSeconds > 0 {
		all = append(all, ectopyObservation("Ventricular beats", c.VentricularBeats, c.VentricularShare, describeVentricular(c)))
	}
	clock := ClockUntil(report.Effective.End, window)
	for _, e := range reportedEvents(patientFinding{c, f}) {
		words := describeWithLoss(c, e, clock)
		e.EndsSignal = AsWorded(c, e).EndsSignal
		all = append(all, eventObservation(e, words))
	}
	if atrialSeconds(c) > 0 {
		all = append(all, ectopyObservation("Supraventricular beats", c.SupraventricularBeats, c.SupraventricularShare, describeSupraventricular(c)))
	}
	if c.AF != nil {
		all = append(all, afObservations(c, report.Effective)...)
	}
	for _, made := range all {
		b.completeObservation(&made, *report)
		report.Result = append(report.Result, reference{Reference: b.add(made), Display: made.Code.Text})
	}
}

func ucumQuantity(value, unit string) *fhirQuantity {
	return &fhirQuantity{Value: json.Number(value), Unit: unit, System: "http://unitsofmeasure.org", Code: unit}
}

func eventObservation(e stat.Event, words string) resource {
	made := resource{Code: concept{Coding: []coding{{System: eventSystem, Code: e.Kind.String()}}, Text: e.Name()},
		Effective: period{e.From, e.To}, Text: words}
	switch e.Source {
	case stat.FromIntervals:
		made.Note = []annotation{{"From RR intervals, without ECG."}}
	case stat.FromSums:
		made.Note = []annotation{{"From five-minute sums."}}
	}
	if e.Untimed == 0 {
		made.Component = append(made.Component, component{concept{Text: "Duration"}, durationOf(e)})
	}
	if e.HeartRate > 0 {
		made.Component = append(made.Component, component{concept{Coding: []coding{meanHeartRate}, Text: "Mean heart rate"},
			ucumQuantity(strconv.Itoa(e.HeartRate), ucum["1/min"])})
	}
	return made
}

func durationOf(e stat.Event) *fhirQuantity {
	length := ucumQuantity(strconv.FormatFloat(e.Duration().Round(time.Millisecond).Seconds(), 'f', -1, 64), ucum["s"])
	if e.Ongoing || e.BeganEarlier {
		length.Comparator = comparators["at least"]
	}
	return length
}

func ectopyObservation(name string, beats uint64, shareOfAll func() (float64, bool), note string) resource {
	made := resource{Code: concept{Text: name}, Value: ucumQuantity(strconv.FormatUint(beats, 10), ucum["beats"]), Note: []annotation{{note}}}
	if share, ok := shareOfAll(); ok {
		made.Component = []component{{concept{Text: "Share of all beats"}, ucumQuantity(strconv.FormatFloat(100*share, 'f', 3, 64), "%")}}
	}
	return made
}
