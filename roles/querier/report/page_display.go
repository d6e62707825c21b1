package report

import (
	"regexp"
	"slices"
	"strings"
)

// footnoteMark follows the names of the numbers that leave out many beats.
const footnoteMark = "*"

// These match the texts of stored pages, as every release has written them.
var (
	rejectedNote   = regexp.MustCompile(`without \d+ % of the beats`)
	missingGateway = regexp.MustCompile(`^Gateway (\S+) is missing$`)
	flagAdvice     = regexp.MustCompile(`; --stat course .* grants it| statnet query --.*| To save one, run the query with --receipt FILE\.`)
)

// ForDisplay returns a copy of a page, which any release may have stored, that leads with all
// intervals, states each caveat once and advises no flag.
func (r Page) ForDisplay() Page {
	r = r.WithAllIntervalsFirst()
	r.Caution = flagAdvice.ReplaceAllString(r.Caution, "")
	r.Origin = slices.Clone(r.Origin)
	for i, l := range r.Origin {
		if !l.Code {
			r.Origin[i].Text = flagAdvice.ReplaceAllString(l.Text, "")
		}
	}
	r.Warnings = slices.DeleteFunc(slices.Clone(r.Warnings), r.repeatsPartial)
	for i, w := range r.Warnings {
		r.Warnings[i].Text = flagAdvice.ReplaceAllString(w.Text, "")
	}
	r.joinSuppression()
	r.joinRejectedNotes()
	return r
}

// repeatsPartial reports whether a warning is about a missing gateway that Partial names too.
func (r Page) repeatsPartial(w Message) bool {
	gateway := missingGateway.FindStringSubmatch(w.Title)
	return gateway != nil && r.Partial != nil && slices.Contains(strings.Fields(r.Partial.Text), gateway[1])
}

// joinSuppression moves the warning about suppressed time into Partial, if that ends with its title.
func (r *Page) joinSuppression() {
	if r.Partial == nil {
		return
	}
	i := slices.IndexFunc(r.Warnings, func(w Message) bool { return strings.HasSuffix(r.Partial.Text, w.Title) })
	if i >= 0 {
		r.Partial = &Message{Title: r.Partial.Title, Text: r.Partial.Text + " " + r.Warnings[i].Text}
		r.Warnings = slices.Delete(r.Warnings, i, i+1)
	}
}

// joinRejectedNotes replaces the notes about rejected beats with one footnote, which begins Caution.
func (r *Page) joinRejectedNotes() {
	var footnote string
	r.Figures, r.Table.Rows = slices.Clone(r.Figures), slices.Clone(r.Table.Rows)
	for i, f := range r.Figures {
		if rejectedNote.MatchString(f.Note) {
			footnote = f.Note
			r.Figures[i].Name, r.Figures[i].Note = f.Name+footnoteMark, ""
		}
	}
	for i, row := range r.Table.Rows {
		if note := rejectedNote.FindString(row.Name); note != "" {
			footnote = note
			r.Table.Rows[i].Name = strings.Replace(row.Name, " ("+note+")", footnoteMark, 1)
		}
	}
	if footnote != "" {
		r.Caution = formatFootnote(footnote, r.Caution)
	}
}

// formatFootnote returns the footnote about rejected beats. caution may be empty.
func formatFootnote(note, caution string) string {
	return strings.TrimSpace(footnoteMark + " " + joinSentences(note) + " " + caution)
}
