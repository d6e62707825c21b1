package dashboard

import (
	"cmp"
	"fmt"
	"html/template"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"statnet/chain/record"
	"statnet/internal/report"
	"statnet/internal/report/chart"
)

// holterID begins the element ids of the report on a patient's page.
const holterID = "patient"

type patientPage struct {
	frame
	Day     day
	Patient patient
	Next    *patient // by urgency
	Moves   string   // see describeMoves
	Holter  template.HTML
	Hatch   template.HTML
}

// findPatient returns the patient that a request names, in the result that its form or address
// names, or else in the newest. A reading names the result that the doctor saw, because a newer one
// may have further events. If there is no such patient, it responds with 404.
func (s *server) findPatient(w http.ResponseWriter, r *http.Request) (d day, i int, ok bool) {
	entries, err := s.desk.listEntries()
	e, found := newestDay(entries, s.desk.nameablePatients())
	of := r.FormValue("of")
	id := cmp.Or(r.PostFormValue("seen"), of)
	if j := slices.IndexFunc(entries, func(e entry) bool { return e.ID == id && e.isCourse() && e.Readable() }); id != "" {
		if found = j >= 0; found {
			e = entries[j]
		}
	}
	if err == nil && found {
		d, err = s.desk.loadDay(e)
	}
	if i = slices.IndexFunc(d.Patients, func(p patient) bool { return p.Patient == r.PathValue("patient") }); err != nil || i < 0 {
		s.renderError(w, http.StatusNotFound, "No data for this patient", "No result on this computer includes this patient. Repeat the query on the Today page.")
		return d, i, false
	}
	if of != "" {
		d.Of = "?of=" + url.QueryEscape(of)
	}
	return d, i, true
}

func (s *server) servePatient(w http.ResponseWriter, r *http.Request) {
	d, i, ok := s.findPatient(w, r)
	if !ok {
		return
	}
	who := d.Patients[i]
	p := patientPage{frame: s.frame("Today"), Day: d, Patient: who, Hatch: chart.Hatch}
	p.Title = who.Patient // browsers keep titles, and some send them elsewhere
	stays := d.Record.StaysOf(record.PseudonymOf(s.desk.node.Cluster.Name, who.Patient))
	p.Moves = describeMoves(stays, report.Clock(d.To().Sub(d.From())))
	if i+1 < len(d.Patients) {
		p.Next = &d.Patients[i+1]
	}
	var err error
	if p.Holter, err = s.drawHolter(&d, who); err != nil {
		s.renderError(w, http.StatusInternalServerError, "The patient cannot be shown", err.Error())
		return
	}
	s.render(w, "patient", p)
}

// drawHolter draws a patient's report, with a form under the first strip of each finding.
func (s *server) drawHolter(d *day, who patient) (template.HTML, error) {
	h := who.Page(holterID)
	h.Title = who.Title()
	if len(who.ECG) == 0 {
		h.NoECG = s.noECG(*d, who)
	}
	for i, pane := range h.Panes {
		var forms strings.Builder
		for _, f := range who.Found {
			if !slices.Contains(pane.Kinds, f.Kind.String()) {
				continue
			}
			if err := pages.ExecuteTemplate(&forms, "reading", f.form(d, who.Patient, pane.Number)); err != nil {
				return "", err
			}
		}
		h.Panes[i].Forms = template.HTML(forms.String()) //nolint:gosec // html/template has escaped it
	}
	return h.HTML()
}

// storeReading stores a doctor's reading of a finding. A form without a note leaves the earlier note
// unchanged.
func (s *server) storeReading(w http.ResponseWriter, r *http.Request) {
	d, i, ok := s.findPatient(w, r)
	if !ok {
		return
	}
	who, verdict := d.Patients[i], r.PostFormValue("verdict")
	j := slices.IndexFunc(who.Found, func(f found) bool { return findingKey(f.Kind) == r.PostFormValue("finding") })
	if j < 0 || verdict != "" && !slices.Contains(verdicts, verdict) {
		s.renderError(w, http.StatusUnprocessableEntity, "There is no such finding", "Go back and reload the page.")
		return
	}
	f := who.Found[j]
	note, ok := cleanNote(r.PostFormValue("note"))
	if !ok {
		s.renderError(w, http.StatusUnprocessableEntity, "The note is too long", fmt.Sprintf("Your reading was not stored. Go back, and shorten the note to %d characters.", maxNote))
		return
	}
	if !r.PostForm.Has("note") && f.Reading != nil {
		note = f.Reading.Note
	}
	err := s.desk.readings.put(reading{Patient: who.Patient, Finding: findingKey(f.Kind), Verdict: verdict, Note: note,
		Read: time.Now().UTC().Truncate(time.Second), Times: epochsOf(f.Events...)})
	if err != nil {
		s.renderError(w, http.StatusInternalServerError, "Your reading was not stored", err.Error())
		return
	}
	pane, _ := strconv.Atoi(r.PostFormValue("pane"))
	http.Redirect(w, r, "/patients/"+url.PathEscape(who.Patient)+d.Of+"#"+report.PaneID(holterID, max(pane, 1)), http.StatusSeeOther)
}
