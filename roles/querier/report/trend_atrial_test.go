package report

import (
	"encoding/csv"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"
	_ "time/tzdata"

	"statnet/ecg/event"
	"statnet/internal/cli"
	"statnet/stat"
	"statnet/test/days"
	"statnet/test/must"
)

const wholeDay = 24 * time.Hour

func searchedDay(from time.Time) *days.Day {
	d := days.New(from, true)
	for _, e := range d.Epoch {
		e.ECG.Scope = event.WholeECG
	}
	return d
}

// paroxysmalDay has 11,440 s of AF in three episodes. The sums show the longest as irregular rhythm.
func paroxysmalDay() *days.Day {
	d := searchedDay(midnight)
	d.AddEvent(event.AtrialFibrillation, 7*time.Hour-10*time.Second, 40*time.Second, 150)
	d.AddEvent(event.AtrialFibrillation, 9*time.Hour, 10*time.Minute, 140)
	d.AddEvent(event.AtrialFibrillation, 12*time.Hour, 3*time.Hour, 100)
	for _, e := range d.Epoch[144:180] {
		e.Irregular = 1
	}
	d.Epoch[0].ECG.SupraventricularBeats = 200
	return d
}

// mixedScopes is a paroxysmalDay that begins with an hour of sums, two of an older analysis and three of intervals.
func mixedScopes() *days.Day {
	d := paroxysmalDay()
	for i, e := range d.Epoch[:72] {
		switch {
		case i < 12:
			e.ECG = nil
		case i < 36:
			e.ECG.Scope, e.Irregular = event.ECGWithoutAtrial, 1
		default:
			e.ECG.Scope = event.IntervalsOnly
		}
	}
	return d
}

func shortRuns() *days.Day {
	d := searchedDay(midnight)
	for i := range 280 {
		d.AddEvent(event.SupraventricularTachycardia, time.Duration(i)*5*time.Minute, time.Duration(2+i%28)*time.Second, 120+i%50)
	}
	d.Epoch[0].ECG.Totals[event.SupraventricularTachycardia].Count += 20
	return d
}

func dayResult(t *testing.T, all ...stat.PatientTrend) Input {
	in := emptyInput()
	in.Output.Window = OutputWindow{From: midnight, To: midnight.Add(wholeDay)}
	in.setTrends(t, all)
	return in
}

func TestAFInTheTerminal(t *testing.T) {
	urgent := paroxysmalDay()
	urgent.AddEvent(event.Asystole, time.Hour, 15*time.Second, 0)
	text := printedAs(t, cli.Table, dayResult(t, shortRuns().Trend("p-1"), mixedScopes().Trend("p-2"), urgent.Trend("p-3")).Output)
	golden(t, "atrial.txt", text)
	must.Equal(t, brokenText.FindString(text), "")
}

func TestPagesReplaceIrregularRhythmWithAF(t *testing.T) {
	in := dayResult(t, paroxysmalDay().Trend("p-1"))
	for _, text := range []string{printedAs(t, cli.Table, in.Output), document(t, in.WriteHTML)} {
		must.Contains(t, text, "Suspected AF, 100/min for 3 h from 12:00", "burden 13.2 % of 24 h: 3 episodes, longest 3 h, mean 102/min")
		must.Equal(t, regexp.MustCompile(`[iI]rregular|ossible AF`).FindString(text), "")
	}
}

func TestCSVHasAFAndKeepsIrregularRhythm(t *testing.T) {
	in := dayResult(t, paroxysmalDay().Trend("p-1"), days.New(midnight, true).Trend("p-2"))
	lines, err := csv.NewReader(strings.NewReader(document(t, in.WriteCSV))).ReadAll()
	must.OK(t, err)
	const irregular, events, added = 7, 12, 15
	for epoch, want := range map[int]string{0: "200,0,300,0.132407,3,10800", 83: "0,10,300,,,", 84: "0,30,300,,,", 288: ",,,,,"} {
		must.Equal(t, strings.Join(lines[1+epoch][added:added+6], ","), want)
	}
	must.Equal(t, lines[1+144][irregular], "true")
	must.Contains(t, lines[1+144][events], "atrial_fibrillation 2026-11-18T12:00:00Z/", "irregular 2026-11-18T12:00:00Z/")
}

// test/fhir validates the bundle.
func TestFHIRHasAFAndKeepsIrregularRhythm(t *testing.T) {
	unread := searchedDay(midnight)
	unread.AddEvent(event.Artefact, 0, wholeDay, 0)
	text := bundleOf(t, dayResult(t, mixedScopes().Trend("p-1"), unread.Trend("p-2"), days.New(midnight, true).Trend("p-3")), "")
	keep(t, "atrial", text)
	var bundle fhirBundle
	must.OK(t, json.Unmarshal([]byte(text), &bundle))
	byCode := map[string][]resource{}
	for _, e := range bundle.Entries {
		for _, c := range e.Resource.Code.Coding {
			byCode[c.Code] = append(byCode[c.Code], e.Resource)
		}
	}
	must.Equal(t, []int{len(byCode["atrial_fibrillation"]), len(byCode["irregular"]), len(byCode["af_burden"])}, []int{3, 2, 2})
	values := []json.Number{byCode["af_burden"][0].Value.Value}
	for _, c := range byCode["af_burden"][0].Component {
		values = append(values, c.Value.Value)
	}
	must.Equal(t, values, []json.Number{"15.132", "11440", "75600", "10800", "3", "10800", "102"})
	must.Equal(t, byCode["af_burden"][1].Value, nil)
	samples := strings.Fields(byCode["af_timeline"][0].Sampled.Data)
	must.Equal(t, []string{samples[35], samples[36], samples[83], samples[144]}, []string{"E", "0", "3.33", "100"})
}

func TestOnlySustainedSVTNeedsALook(t *testing.T) {
	d := shortRuns()
	p := HolterOf(d.Trend("p-1"), midnight, midnight.Add(wholeDay)).Page("p")
	must.Equal(t, p.Finding.Title, "Nothing found in 24 h except short SVT.")
	must.Equal(t, p.Finding.Look, false)
	must.Equal(t, len(p.Groups[0].Listed), 3)
	d.AddEvent(event.SupraventricularTachycardia, time.Minute, 30*time.Second, 140)
	f := FindingOf(d.Trend("p-1"), wholeDay)
	must.Equal(t, f.Title, "Supraventricular tachycardia, 140/min for 30 s from 00:01. Look at the ECG.")
	must.Contains(t, f.Text, "300 short SVT runs, longest 29 s, fastest 169/min")
}

func TestTimeThatWasNotSearchedIsNotFreeOfAF(t *testing.T) {
	d := searchedDay(midnight)
	for _, e := range d.Epoch[:276] {
		e.ECG.Scope, e.Irregular = event.ECGWithoutAtrial, 1
	}
	must.Equal(t, HolterOf(d.Trend("p-1"), midnight, midnight.Add(wholeDay)).burdenFigure(),
		Figure{Name: "AF burden", Value: "0", Unit: "%", Note: "of 1 h; 23 h not searched, with possible AF", Look: true})
	h := HolterOf(mixedScopes().Trend("p-1"), midnight, midnight.Add(wholeDay))
	must.Contains(t, h.Finding.Text, "in 1 h known from five-minute means", "in 3 h known from RR intervals", "in 2 h known from an older analysis")
	must.Contains(t, string(h.AFRow()), `<rect x="0" y="7" width="57" height="12" class="unsearched"/>`) // an eighth of the row
}

func TestAFOfAMovedPatient(t *testing.T) {
	d := paroxysmalDay()
	clear(d.Epoch[156:168])
	c := d.Trend("p-1")
	c.AddAbsence(stat.Absence{Reason: "gateway_silent", Gateway: "gw-2", From: midnight.Add(13 * time.Hour), To: midnight.Add(14 * time.Hour)})
	h := HolterOf(c, midnight, midnight.Add(wholeDay))
	must.Contains(t, h.Finding.Text, "AF burden 9.5 % of 23 h: 4 episodes, longest 1 h", "Missing from 13:00 to 14:00")
	must.Contains(t, string(h.AFRow()), `<rect x="247" y="7" width="19" height="12" class="unread"/>`)
}

// The week includes the day of 25 hours on which summer time ends.
func TestAWeekShowsAnEpisodeOf40Seconds(t *testing.T) {
	zone, err := time.LoadLocation("Europe/Berlin")
	must.OK(t, err)
	from := time.Date(2026, 10, 22, 8, 0, 0, 0, zone)
	var epochs []stat.Epoch
	for i := range time.Duration(7) {
		d := searchedDay(from.Add(i * wholeDay))
		if i == 3 {
			d.AddEvent(event.AtrialFibrillation, 5*time.Hour, 40*time.Second, 130) // Sunday, 12:00
		}
		for _, e := range d.Epoch {
			epochs = append(epochs, *e)
		}
	}
	h := HolterOf(stat.TrendOf("p-1", "gw-1", epochs), from, from.Add(7*wholeDay))
	h.From = from // in its zone
	timeline := h.afTimeline()
	var rows []string
	for _, r := range timeline.Rows {
		rows = append(rows, fmt.Sprint(len(r.Epochs)/12, " h"))
	}
	must.Equal(t, strings.Join(rows, ", "), "16 h, 24 h, 24 h, 25 h, 24 h, 24 h, 24 h, 7 h")
	must.Contains(t, string(timeline.Whole()), "AF burden &lt;0.1 % of 168 h: 1 episode, 40 s", "Sat 24: 0 %; Sun 25: &lt;0.1 %",
		`<rect x="370" y="92" width="2" height="4" class="af"/>`, `<path d="M370 79l`) // on paper, the middle of the fourth row
}

func TestHundredsOfAFEpisodesFillOnlyTheirShare(t *testing.T) {
	d := searchedDay(midnight)
	for i := range time.Duration(days.Epochs) {
		d.AddEvent(event.AtrialFibrillation, i*5*time.Minute+time.Minute, 75*time.Second, 120)
	}
	p := HolterOf(d.Trend("p-1"), midnight, midnight.Add(wholeDay)).Page("p")
	must.Contains(t, p.Finding.Text, "AF burden 25.0 % of 24 h: 288 episodes, longest 75 s, mean 120/min")
	must.Equal(t, len(p.Groups[0].Listed), 3)
	must.Contains(t, string(p.AF.Timeline), `width="608" height="8" class="af"`)
}
