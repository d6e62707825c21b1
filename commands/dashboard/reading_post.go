package dashboard

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"statnet/roles/querier/report"
)

// All notes and buttons of a patient's page belong to one HTML form, so that any button stores
// every note. The address to which a button sends that form names the button's subject.

// noteField returns the name of a note's field. It has a checksum of the note that the page shows,
// so that a field replaces only that note, and never one from another tab.
func noteField(finding, key, shown string) string {
	shown, _ = cleanNote(shown)
	return fmt.Sprintf("note.%s.%s.%x", finding, key, crc32.ChecksumIEEE([]byte(shown)))
}

// edit is what a request changes in the reading of one subject. A nil field stays as it is.
type edit struct {
	finding, key  string
	verdict, note *string
	field         string // from which note comes; "" stands for the subject's own field
}

// editsOf returns the changed notes of a request and its verdict. The edits of a kind's events
// together come first, so that they do not overwrite those of a single event.
func editsOf(r *http.Request) (edits []edit) {
	pressed := edit{finding: r.FormValue("finding"), key: r.FormValue("event")}
	if r.PostForm.Has("verdict") {
		pressed.verdict = new(r.PostFormValue("verdict"))
	}
	for _, field := range slices.Sorted(maps.Keys(r.PostForm)) {
		note, _ := cleanNote(r.PostFormValue(field))
		switch parts := strings.Split(field, "."); {
		case field == "note":
			pressed.note = &note
		case len(parts) != 4, field == noteField(parts[1], parts[2], note):
		case pressed.note == nil && parts[1] == pressed.finding && parts[2] == pressed.key:
			pressed.note, pressed.field = &note, field
		default:
			edits = append(edits, edit{finding: parts[1], key: parts[2], note: &note, field: field})
		}
	}
	if pressed.verdict != nil || pressed.note != nil {
		edits = append(edits, pressed)
	}
	slices.SortStableFunc(edits, func(a, b edit) int { return strings.Compare(a.key, b.key) })
	return edits
}

// quoteNotes repeats the notes of a request that has failed, or returns "".
func quoteNotes(r *http.Request) (text string) {
	for _, e := range editsOf(r) {
		if e.note != nil && *e.note != "" {
			text += " This note was not stored: “" + *e.note + "”."
		}
	}
	return text
}

// storeReading stores the notes that the doctor has changed and the verdict that she has pressed. It
// then passes a request for an ECG on.
func (s *server) storeReading(w http.ResponseWriter, r *http.Request) {
	s.workspace.readings.mu.Lock()
	defer s.workspace.readings.mu.Unlock()
	edits := editsOf(r)
	if len(edits) > 0 && !s.storeEdits(w, r, edits) {
		return
	}
	if !slices.ContainsFunc([]string{"at", "around", "near"}, r.PostForm.Has) {
		http.Redirect(w, r, addressOfForm(r), http.StatusSeeOther) //nolint:gosec // the path begins with /patients/, and the rest is escaped
		return
	}
	query := url.URL{Path: "/patients/" + r.PathValue("patient") + "/ecg", RawQuery: viewOf(r).Encode()}
	http.Redirect(w, r, query.String(), http.StatusTemporaryRedirect) //nolint:gosec // as above
}

// storeEdits stores a request's edits, or responds with an error and returns false. A verdict from
// an outdated page is refused, but the notes are stored all the same.
func (s *server) storeEdits(w http.ResponseWriter, r *http.Request, edits []edit) (ok bool) {
	rows, i, ok := s.findPatient(w, r)
	if !ok {
		return false
	}
	refuse := func(code int, title, text string) bool {
		s.renderError(w, code, title, text+quoteNotes(r))
		return false
	}
	d := rows[i].day
	who, isOutdated := d.unpack(rows[i].Trend), false
	for i, e := range edits {
		what, ok := who.findSubject(e.finding, e.key)
		_, fits := cleanNote(*cmp.Or(e.note, new("")))
		switch {
		case !ok, e.verdict != nil && *e.verdict != "" && !slices.Contains(what.verdicts(), *e.verdict):
			return refuse(http.StatusUnprocessableEntity, "There is no such finding", "Go back and reload the page.")
		case !fits:
			return refuse(http.StatusUnprocessableEntity, "The note is too long", fmt.Sprintf("Go back, and shorten it to %d characters.", maxNote))
		case d.readingsErr != nil:
			return refuse(http.StatusInternalServerError, "Your reading was not stored", d.readingsErr.Error()+".")
		case e.verdict == nil, what.has(*e.verdict, what.Note()): // as after a double click
		case r.Form.Has("revision") && r.FormValue("revision") != strconv.Itoa(what.Revision()):
			edits[i].verdict, isOutdated = nil, true
		}
	}
	if err := s.workspace.readings.add(who.applyEdits(edits, s.workspace.node.Config.ID)...); err != nil {
		return refuse(http.StatusInternalServerError, "Your reading was not stored", err.Error()+".")
	}
	if isOutdated {
		s.renderError(w, http.StatusConflict, "The reading has changed since you opened the page", "Your verdict was not stored, but any note was. Go back and reload the page.")
	}
	return !isOutdated
}

// applyEdits returns the readings that edits of the patient's subjects make, newest first.
func (p patient) applyEdits(edits []edit, reader string) (out []reading) {
	before := p
	read := func(what subject, verdict *string, note, replaces string) {
		parts := []subject{what}
		if verdict == nil {
			parts = what.splitByVerdict()
		}
		for _, part := range parts {
			if verdict := *cmp.Or(verdict, new(part.Verdict())); replaces != "" || !part.has(verdict, note) {
				r := part.newReading(p.Patient, reader, verdict, note)
				r.Replaces = &replaces
				out, p.History = slices.Insert(out, 0, r), slices.Concat([]*reading{&r}, p.History)
			}
		}
		p.Found = nil
		p.reviewEvents()
	}
	for _, e := range edits {
		shown, _ := before.findSubject(e.finding, e.key)
		what, _ := p.findSubject(e.finding, e.key)
		note, replaces := what.Note(), ""
		switch other, text := p.subjectOfNote(what, e.field); {
		case e.note == nil:
		case e.field == "", e.field == noteField(e.finding, e.key, shown.Note()):
			if *e.note == "" || *e.note != note && !p.borrowsNote(what) {
				replaces = note
			}
			note = *e.note
		case text != "":
			read(other, nil, *e.note, text)
			what, _ = p.findSubject(e.finding, e.key)
			note = what.Note()
		case *e.note != "": // another tab has changed the field's note, which stays beside this one
			note = *e.note
		}
		if e.verdict != nil || replaces != "" || note != what.Note() {
			read(what, e.verdict, note, replaces)
		}
	}
	return out
}

// subjectOfNote returns the note of a field, and what the reader saw of the subject when she wrote it.
// The note is "" if it is no longer in force.
func (p patient) subjectOfNote(s subject, field string) (seen subject, note string) {
	seen = subject{found: s.found, Key: s.Key}
	for _, n := range s.notes() {
		isListed := func(v review) bool { return v.Event == n.seen }
		if field == noteField(findingKey(s.Topic), s.Key, n.Note) && !slices.ContainsFunc(seen.Targets, isListed) {
			seen.Targets, note = append(seen.Targets, reviewOf(n.seen, p.History)), n.Note
		}
	}
	return seen, note
}

// borrowsNote reports whether the page is that of an hour, and the subject's field shows the note of a
// longer episode. A note on the hour does not replace that one.
func (p patient) borrowsNote(s subject) bool {
	own, window := s.Note(), p.To.Sub(p.From)
	return window <= time.Hour && slices.ContainsFunc(s.notes(), func(n eventNote) bool {
		return n.Note == own && (n.seen.From.Before(p.From) || n.seen.To.After(p.To))
	})
}

// addressOfForm returns the address of the part of a patient's page from which its form was sent,
// with the time that the page shows, and one that the doctor has typed but not queried.
func addressOfForm(r *http.Request) string {
	query := viewOf(r)
	if typed := r.PostFormValue("time"); typed != r.PostFormValue("proposed") {
		query.Set("time", typed)
	}
	pane, _ := strconv.Atoi(r.FormValue("pane"))
	part := report.PaneID(holterID, max(pane, 1))
	if key := r.FormValue("event"); key != "" && pane == 0 {
		query.Set("open", r.FormValue("finding"))
		part = r.FormValue("finding") + "-" + key
	}
	return (&url.URL{Path: "/patients/" + r.PathValue("patient"), RawQuery: query.Encode(), Fragment: part}).String()
}
