package dashboard

import (
	"fmt"
	"html/template"
	"net/http"
	"net/url"
	"slices"
	"time"

	"statnet/internal/chart"
	"statnet/internal/page"
	"statnet/stat"
)

type patientPage struct {
	frame
	Day     day
	Patient patient
	Next    *patient // by urgency
	Figures []page.Figure
	Chart   template.HTML
	Events  []event
	NoECG   string // why some have none
	Hatch   template.HTML
}

// onePatient finds the patient of a request, in the answer that its address names or in the newest.
func (s *server) onePatient(w http.ResponseWriter, r *http.Request) (d day, i int, ok bool) {
	entries, err := s.desk.entries()
	e, found := newestDay(entries, s.desk.named())
	of := r.FormValue("of")
	if j := slices.IndexFunc(entries, func(e entry) bool { return e.ID == of && e.isCourse() && e.Readable() }); of != "" {
		if found = j >= 0; found {
			e = entries[j]
		}
	}
	if err == nil && found {
		d, err = s.desk.day(e)
	}
	if i = slices.IndexFunc(d.Patients, func(p patient) bool { return p.Patient == r.PathValue("patient") }); err != nil || i < 0 {
		s.wrong(w, http.StatusNotFound, "Nothing is known of this patient", "No answer on this computer is about a patient of this name. Ask again under Today.")
		return d, i, false
	}
	if of != "" {
		d.Of = "?of=" + url.QueryEscape(of)
	}
	return d, i, true
}

func (s *server) patient(w http.ResponseWriter, r *http.Request) {
	d, i, ok := s.onePatient(w, r)
	if !ok {
		return
	}
	who := d.Patients[i]
	p := patientPage{frame: s.frame("Today"), Day: d, Patient: who, Figures: who.figures(), Events: who.events(), Hatch: chart.Hatch}
	p.NoECG = s.noECG(d, who)
	p.Title = who.Patient // browsers keep titles, and some send them elsewhere
	if i+1 < len(d.Patients) {
		p.Next = &d.Patients[i+1]
	}
	if len(who.FiveMinutes) > 0 {
		var marks []chart.Mark
		for _, e := range p.Events {
			marks = append(marks, chart.Mark{At: e.At, Number: e.Number})
		}
		p.Chart = who.course().Day(marks)
	}
	s.render(w, "patient", p)
}

// read keeps what a doctor says of a finding.
func (s *server) read(w http.ResponseWriter, r *http.Request) {
	d, i, ok := s.onePatient(w, r)
	if !ok {
		return
	}
	who, verdict := d.Patients[i], r.PostFormValue("verdict")
	j := slices.IndexFunc(who.Found, func(f found) bool { return f.Kind == r.PostFormValue("finding") })
	if j < 0 || verdict != "" && !slices.Contains(verdicts, verdict) {
		s.wrong(w, http.StatusUnprocessableEntity, "There is no such finding", "Go back, and read the page again.")
		return
	}
	err := s.desk.readings.put(reading{Patient: who.Patient, Finding: who.Found[j].Kind, Verdict: verdict, Read: time.Now().UTC().Truncate(time.Second), Times: who.Found[j].Times})
	if err != nil {
		s.wrong(w, http.StatusInternalServerError, "Your reading was not kept", err.Error())
		return
	}
	http.Redirect(w, r, "/patients/"+url.PathEscape(who.Patient)+d.Of+"#"+who.Found[j].Kind, http.StatusSeeOther)
}

// course is what charts need of a patient.
func (p patient) course() chart.Course {
	c := chart.Course{From: p.from, To: p.to, Pauses: drawn(p.Pauses)}
	noted := map[int64]int{} // pauses, by the five minutes in which they ended
	for _, q := range p.Pauses {
		noted[q.From.Add(time.Duration(q.Ms)*time.Millisecond).Unix()/stat.EpochSeconds]++
	}
	for _, f := range p.FiveMinutes {
		drawn := chart.FiveMinutes{From: f.From.Local(), Pauses: max(int(f.Pauses)-noted[f.From.Unix()/stat.EpochSeconds], 0)}
		if f.ObservedSeconds >= stat.MinRhythmSeconds {
			drawn.Rate = rateOf(f.HeartRate)
		}
		c.Five = append(c.Five, drawn)
	}
	c.Known = p.hasKnownAF() || slices.ContainsFunc(p.Found, func(f found) bool { return f.Kind == irregular && !f.New })
	if p.Finding.Irregular { // else the rule takes it for chance
		for _, e := range p.Episodes {
			c.Irregular = append(c.Irregular, chart.Span{From: e.From.Local(), To: e.To.Local()})
		}
	}
	c.Label = "Heart rate: nothing is known"
	if r := p.Range(); r != "" {
		c.Label = "Heart rate " + r + " a minute, recorded for " + p.Recorded()
	}
	for _, f := range p.Found {
		c.Label += "; " + p.headOf(f)
	}
	return c
}

func (p patient) figures() []page.Figure {
	if len(p.FiveMinutes) == 0 {
		return nil
	}
	analysable, flagged := 0, 0
	for _, f := range p.FiveMinutes {
		if f.Analysable {
			analysable++
		}
		if f.Irregular {
			flagged++
		}
	}
	out := p.pauseFigures()
	if analysable > 0 {
		out = append(out, page.Figure{Name: "Irregular", Value: chart.Grouped(100*float64(flagged)/float64(analysable), 0), Unit: "% of time", Look: p.Finding.Irregular})
	}
	for _, x := range []struct {
		name string
		*stat.Extreme
		look bool
	}{{"Slowest 5 min", p.Slowest, p.Finding.Slow}, {"Fastest 5 min", p.Fastest, p.Finding.Fast}} {
		if x.Extreme != nil {
			out = append(out, page.Figure{Name: x.name, Value: fmt.Sprintf("%.0f", rateOf(x.HeartRate)), Unit: "/min at " + p.clock(x.From), Look: x.look})
		}
	}
	return append(out, page.Figure{Name: "Recorded", Value: fmt.Sprintf("%.1f", float64(p.RecordedSeconds)/3600), Unit: fmt.Sprintf("of %.0f h", p.to.Sub(p.from).Hours())})
}
