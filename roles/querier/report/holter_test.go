package report_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/ecg/event"
	"statnet/ecg/synth"
	"statnet/roles/querier/report"
	"statnet/stat"
	"statnet/test/days"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/trends"
)

var (
	dayEnd   = time.Date(2026, 11, 18, 8, 0, 0, 0, time.UTC)
	dayStart = dayEnd.Add(-24 * time.Hour)
)

func holterOf(name string) report.Holter {
	return report.HolterOf(trends.Case(name, "p-0001", dayEnd), dayStart, dayEnd)
}

// TestEveryStripIsShown checks that strips are ordered by urgency and that each event links to its own.
func TestEveryStripIsShown(t *testing.T) {
	level.SkipIfQuick(t)
	for _, name := range slices.Concat(trends.Cases, trends.AtrialCases) {
		h := holterOf(name)
		p := h.Page("p")
		drawn := slices.DeleteFunc(slices.Clone(p.Panes), func(p report.Pane) bool { return p.ECG == "" })
		if len(drawn) != len(h.ECG) {
			t.Errorf("%s: %d strips are drawn, want %d", name, len(drawn), len(h.ECG))
		}
		if len(h.Finding.Events) == 0 {
			continue
		}
		worst, first := h.Finding.Events[0], p.Panes[0]
		if !strings.HasPrefix(h.Finding.Headline, first.Title) || !strings.Contains(string(p.Trend), `class="on">1<`) {
			t.Errorf("%s: the first strip is %q, want %q with a mark on the trend", name, first.Title, h.Finding.Headline)
		}
		if h.StripOf(worst) != nil && (p.Groups[0].Listed[0].Target != first.ID || !strings.Contains(string(first.ECG), `class="span"`)) {
			t.Errorf("%s: the first event links to %q, want %q with the event marked", name, p.Groups[0].Listed[0].Target, first.ID)
		}
	}
}

func TestHolterFigures(t *testing.T) {
	level.SkipIfQuick(t)
	for name, wants := range map[string][]string{
		"block":   {"Minimum rate 31", "Pauses over 3 s 1 longest: 4.2 s", "Ventricular beats 41 <0.1 % of beats"},
		"flutter": {"Maximum rate 165 50 s at Tue 15:01"},
		"vt":      {"Maximum rate 150 15 min at Tue 14:01", "Ventricular beats 791 0.8 % of beats"},
		"af":      {"Possible AF burden 0.7"},
	} {
		var got []string
		for _, f := range holterOf(name).Page("p").Figures {
			got = append(got, f.Name+" "+f.Value+" "+f.Note)
		}
		for _, want := range wants {
			if !strings.Contains(strings.Join(got, "\n"), want) {
				t.Errorf("%s: no %q among %q", name, want, got)
			}
		}
	}
	bySums := report.HolterOf(trends.Ward(dayEnd)[4], dayStart, dayEnd).Page("p").Figures
	if f := bySums[3]; f.Name != "Ventricular beats" || f.Value == "0" || f.Note != "not looked for" {
		t.Errorf("without an analysis of the ECG: %+v", f)
	}
}

func TestAnUnreliableRateIsNotDrawn(t *testing.T) {
	h, unreliable := holterOf("arrest"), 0
	for i, drawn := range h.Trend().Five {
		if f := h.FiveMinutes[i]; f.RateUnreliable && !f.HeartRate.Absent() {
			if unreliable++; drawn.Rate != 0 {
				t.Errorf("%v is drawn at %g/min", f.From, drawn.Rate)
			}
		}
	}
	h = holterOf("vt")
	h.Slowest, h.Fastest = nil, nil
	if f := h.Page("p").Figures[0]; f.Note != "no reliable rate" {
		t.Errorf("the rate of a VT alone gives the figure %+v", f)
	}
	if unreliable == 0 {
		t.Error("the case has no unreliable rate")
	}
}

// TestHundredsOfEvents checks that a long list of events is collapsed but complete.
func TestHundredsOfEvents(t *testing.T) {
	d := days.New(dayStart, true)
	for i := range 400 {
		d.AddEvent(event.Pause, time.Duration(i)*3*time.Minute+time.Second, 3100*time.Millisecond+time.Duration(i)*10*time.Millisecond, 0)
	}
	p := report.HolterOf(d.Trend("p-0001"), dayStart, dayEnd).Page("p")
	g := p.Groups[0]
	if len(p.Groups) != 1 || len(p.Panes) != 1 || g.Summary != "400 pauses" || len(g.All) != 400 || len(g.Listed) != 3 || g.Listed[0].Text != "7 s" || g.Unprinted != 397 {
		t.Errorf("%d groups, %d panes; %q with %d events, %d not printed, listed: %v", len(p.Groups), len(p.Panes), g.Summary, len(g.All), g.Unprinted, g.Listed)
	}
}

// TestReportOfATrend checks that the report is self-contained, escapes names and has no broken link.
func TestReportOfATrend(t *testing.T) {
	all := []stat.PatientTrend{trends.Case("healthy", `"><script>`, dayEnd), {Patient: "p-0002", Gateway: "gw-1", Missing: "no_answer"}, trends.Case("arrest", "p-0003", dayEnd)}
	var b strings.Builder
	r := report.WithPatients(report.Page{Origin: []report.Line{{Name: "To verify", Text: "statnet ledger verify", Code: true}}}, trends.Pack(dayEnd.Sub(dayStart), all...), dayStart, dayEnd)
	must.OK(t, r.Write(&b))
	text := b.String()
	if r.Patients[0].Summary.Patient != "p-0003" || strings.Count(text, `class="trace"`) != len(all[0].ECG)+len(all[2].ECG) {
		t.Errorf("the report begins with %s and has %d strips", r.Patients[0].Summary.Patient, strings.Count(text, `class="trace"`))
	}
	if bad := regexp.MustCompile(`<script|https?://|@import|url\([^d#]|ZgotmplZ`).FindString(text); bad != "" {
		t.Errorf("the report has %q", bad)
	}
	if !regexp.MustCompile(`<details[^>]*><summary>[^<]*</summary><dl><dt>To verify`).MatchString(text) || !strings.Contains(text, "no alarm system") {
		t.Error("the command is not folded away, or the disclaimer is missing")
	}
	links := map[string]bool{}
	for _, m := range regexp.MustCompile(`href="#([^"]*)"`).FindAllStringSubmatch(text, -1) {
		links[m[1]] = true
	}
	for id := range links {
		if n := strings.Count(text, ` id="`+id+`"`); n != 1 {
			t.Errorf("%d elements have the id %s, want 1", n, id)
		}
	}
}

// TestPaperHasTheFindingAndTwoRoutineStrips adds a strip of artefact and six routine ones to a day with a finding.
func TestPaperHasTheFindingAndTwoRoutineStrips(t *testing.T) {
	c := trends.Case("asystole", "p-0001", dayEnd)
	c.ECG = append(c.ECG, trends.ECG(dayStart.Add(2*time.Hour+7*time.Minute), synth.Sinus, 70, 0))
	for hour := range 6 {
		c.ECG = append(c.ECG, trends.ECG(dayStart.Add(time.Duration(hour)*time.Hour+31*time.Minute), synth.Sinus, 70, 0))
	}
	slices.SortFunc(c.ECG, func(a, b stat.ECG) int { return a.From.Compare(b.From) })
	p := report.HolterOf(c, dayStart, dayEnd).Page("p")
	var printed []string
	for _, pane := range p.Panes {
		if !pane.ScreenOnly {
			printed = append(printed, strings.Fields(pane.Name)[0])
		}
	}
	must.Equal(t, printed, []string{"Asystole", "ECG", "Artefact", "Slowest"})
	must.Equal(t, p.Unprinted(), "Routine strips that are not printed: 3, 5, 6, 7, 8.")
}

func TestOneEpisodeOfAFHasOneLength(t *testing.T) {
	d := days.New(dayStart, true)
	for _, e := range d.Epoch {
		e.ECG.Scope = event.WholeECG
	}
	d.AddEvent(event.AtrialFibrillation, 20*time.Hour, 595700*time.Millisecond, 90)
	must.Equal(t, report.HolterOf(d.Trend("p-0001"), dayStart, dayEnd).Page("p").AF.Figures,
		[]report.Figure{{Name: "One episode", Value: "9 min 55 s", Unit: "from 04:00"}, {Name: "Mean rate in AF", Value: "90", Unit: "/min"}})
}

func TestTheFirstSheetHasOneRowOfTheLeadingEvent(t *testing.T) {
	level.SkipIfQuick(t)
	for _, name := range []string{"vt", "block", "arrest"} {
		h := holterOf(name)
		row := h.Page("p").Excerpt
		must.HasPrefix(t, h.Finding.Headline, row.Title)
		must.Equal(t, strings.Count(string(row.ECG), `<use href="#p-ecg-1-trace"`), 1)
		must.Contains(t, string(row.ECG), `class="span"`)

		h.ECG = nil
		page, err := h.Page("p").HTML()
		must.OK(t, err)
		must.Contains(t, string(page), "no ECG of the most urgent event")
	}
}

func TestPaperHasTheTwoLongestArtefacts(t *testing.T) {
	d := days.New(dayStart, true)
	var strips []stat.ECG
	for i, seconds := range []time.Duration{4, 20, 4, 9, 5} {
		at := time.Duration(i+1) * time.Hour
		d.AddEvent(event.Artefact, at+time.Second, seconds*time.Second, 0)
		strips = append(strips, trends.ECG(dayStart.Add(at), synth.Sinus, 70, 0))
	}
	c := d.Trend("p-0001")
	c.ECG = strips
	p := report.HolterOf(c, dayStart, dayEnd).Page("p")
	must.Equal(t, len(p.Panes), 5)
	must.Equal(t, p.Unprinted(), "Strips of artefact that are not printed: 1, 3, 5.")
}

func TestACountOfVentricularBeatsBelowThatOfTheVTSaysSo(t *testing.T) {
	for name, tt := range map[string]struct {
		runs, beats int
		length      time.Duration
		isTooLow    bool
	}{
		"no VT":                   {0, 0, 0, false},
		"four beats for each run": {20, 80, time.Second, false},
		"fewer":                   {20, 79, time.Second, true},
		"half of a long VT":       {1, 90, time.Minute, false},
		"less than half":          {1, 89, time.Minute, true},
	} {
		t.Run(name, func(t *testing.T) {
			d := days.New(dayStart, true)
			for i := range tt.runs {
				d.AddEvent(event.VentricularTachycardia, time.Duration(i)*time.Hour+time.Minute, tt.length, 180)
			}
			d.SetVentricular(0, 1, tt.beats)
			all := report.HolterOf(d.Trend("p-0001"), dayStart, dayEnd).Page("p").Figures
			f := all[slices.IndexFunc(all, func(f report.Figure) bool { return f.Name == "Ventricular beats" })]
			must.ContainsIf(t, f.Note, "omits some VT beats", tt.isTooLow)
		})
	}
}
