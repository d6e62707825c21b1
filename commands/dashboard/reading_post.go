package dashboard

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"statnet/roles/querier/report"
)

// storeReading stores a doctor's reading of the event that a form names, or else of the finding's events
// together. A form without a note leaves the earlier note unchanged.
func (s *server) storeReading(w http.ResponseWriter, r *http.Request) {
	s.workspace.readings.mu.Lock()
	defer s.workspace.readings.mu.Unlock()
	rows, i, ok := s.findPatient(w, r)
	if !ok {
		return
	}
	d := rows[i].day
	who, verdict := d.unpack(rows[i].Course), r.PostFormValue("verdict")
	what, ok := who.findSubject(r.PostFormValue("finding"), r.PostFormValue("event"))
	if !ok || verdict != "" && !slices.Contains(what.verdicts(), verdict) {
		s.renderError(w, http.StatusUnprocessableEntity, "There is no such finding", "Go back and reload the page.")
		return
	}
	note, ok := cleanNote(r.PostFormValue("note"))
	if !ok {
		s.renderError(w, http.StatusUnprocessableEntity, "The note is too long", fmt.Sprintf("Your reading was not stored. Go back, and shorten the note to %d characters.", maxNote))
		return
	}
	if !r.PostForm.Has("note") {
		note = what.Note()
	}
	err := d.readingsErr
	switch {
	case err != nil:
	case what.has(verdict, note): // as after a double click
	case r.PostForm.Has("revision") && r.PostFormValue("revision") != strconv.Itoa(what.Revision()):
		s.renderError(w, http.StatusConflict, "The reading has changed since you opened the page", withNote("Your reading", note)+" was not stored. Go back and reload the page.")
		return
	default:
		err = s.workspace.readings.add(what.newReading(who.Patient, s.workspace.node.Config.ID, verdict, note))
	}
	if err != nil {
		s.renderError(w, http.StatusInternalServerError, "Your reading was not stored", err.Error())
		return
	}
	http.Redirect(w, r, addressOfForm(r, who.Patient), http.StatusSeeOther) //nolint:gosec // the path begins with /patients/, and the rest is escaped
}

// addressOfForm returns the address of the part of a patient's page from which a reading was sent.
func addressOfForm(r *http.Request, patient string) string {
	query := url.Values{}
	if of := r.FormValue("of"); of != "" {
		query.Set("of", of)
	}
	pane, _ := strconv.Atoi(r.PostFormValue("pane"))
	part := report.PaneID(holterID, max(pane, 1))
	if key := r.PostFormValue("event"); key != "" && pane == 0 {
		query.Set("open", r.PostFormValue("finding"))
		part = r.PostFormValue("finding") + "-" + key
	}
	return (&url.URL{Path: "/patients/" + patient, RawQuery: query.Encode(), Fragment: part}).String()
}
