package report

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// footnoteMark follows the names of the numbers that leave out many beats.
const footnoteMark = "*"

// These match the texts of stored pages, as every release has written them.
var (
	rejectedNote   = regexp.MustCompile(`without (\d+) % of the beats`)
	missingGateway = regexp.MustCompile(`^Gateway (\S+) is missing$`)
	flagAdvice     = regexp.MustCompile(`; --stat (?:course|trend) .* grants it| statnet query --.*| To save one, run the query with --receipt FILE\.`)
	storedReceipt  = regexp.MustCompile(`([0-9a-f]{16})[0-9a-f]{48}[/\\]receipt\.tar$`)
)

// ForDisplay returns a copy of a page, which any release may have stored, that leads with all
// intervals, states each caveat once, advises no flag and names no folder.
func (r Page) ForDisplay() Page {
	r = r.WithAllIntervalsFirst()
	r.Caution = flagAdvice.ReplaceAllString(r.Caution, "")
	r.Origin = slices.Clone(r.Origin)
	for i, l := range r.Origin {
		if path, ok := strings.CutPrefix(l.Text, verifyCommand); ok {
			r.Origin[i].Text = verifyCommand + portableName(path)
		} else if !l.Code {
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

const verifyCommand = "statnet ledger verify "

// portableName returns the name of a receipt without its folder, which the reader of a saved page lacks.
// The receipt of a stored query has the name under which the dashboard saves it.
func portableName(path string) string {
	if id := storedReceipt.FindStringSubmatch(path); id != nil {
		return "statnet-" + id[1] + "-receipt.tar"
	}
	return path[strings.LastIndexAny(path, `/\`)+1:]
}

// Number is a figure of a page or a row of its table, in a form that can be compared with another page's.
type Number struct {
	Figure         // its Name and Unit state no time
	Key    string  // equal for one number in the pages of all releases
	X      float64 // the value or its bound
	Rank   int     // lower for a number that is clinically graver
	Excess float64 // how far X lies outside the range that needs no look
}

// signs lists the numbers that can show a disorder, gravest first, with the range that needs no look.
var signs = []struct {
	key       string
	low, high float64
}{
	{displayNames["pauses_over_3s"], 0, 0},
	{displayNames["irregular_burden"], 0, 100 * burdenForFinding},
	{displayNames["heart_rate"], slowBelow, fastAbove},
	{irregularName, 0, 100 * manyRejected},
	{rejectedName, 0, 100 * manyRejected},
	{displayNames["slow_share"], 0, 100 * rateShareToMention},
	{displayNames["fast_share"], 0, 100 * rateShareToMention},
}

// numberKeys maps the names that a number has had, in any place of a page, to one.
var numberKeys = strings.NewReplacer(
	" (its square root)", "", " (root of RR variance)", "",
	"Deviation of all beats", "Pooled SD", displayNames["pooled_stddev"], "Pooled SD",
	"Recorded time", "Recorded", "0 /min", "0/min",
)

// Numbers returns the figures and rows that have a value, each once, in the order of [Page.ForDisplay].
func (r Page) Numbers() (out []Number) {
	all := slices.Clone(r.Figures)
	for _, row := range r.Table.Rows {
		name, unit, _ := strings.Cut(row.Name, ", ")
		switch {
		case row.Class == "sub":
			name = "Variance " + name
		case name == displayNames["rejected_share"] && unit == "%":
			name = rejectedName
		}
		all = append(all, Figure{Name: name, Value: strings.Join(row.Cells, " "), Unit: unit})
	}
	for _, f := range all { // a page on which notes give this share has no row for it
		if share := rejectedNote.FindStringSubmatch(f.Name + f.Note); share != nil {
			all = append(all, Figure{Name: rejectedName, Value: share[1], Unit: "% of the beats"})
			break
		}
	}
	lead := slices.IndexFunc(all, isOfAllIntervals)
	if lead > 0 {
		all = slices.Concat(all[lead:lead+1], all[:lead], all[lead+1:])
	}
	for _, f := range all {
		n, ok := parseNumber(f)
		if lead > 0 {
			n.Name = strings.ReplaceAll(acceptedNames.Replace(n.Name), ",", "") // it may stand in a list
		}
		if ok && !slices.ContainsFunc(out, func(o Number) bool { return o.Key == n.Key }) {
			out = append(out, n)
		}
	}
	return out
}

// parseNumber reads a figure, which stored pages hold as text. ok is false if it has no value.
func parseNumber(f Figure) (n Number, ok bool) {
	if note := rejectedNote.FindString(f.Name); note != "" {
		f.Name, f.Note = strings.Replace(f.Name, " ("+note+")", "", 1), note
	}
	f.Name, _, _ = strings.Cut(numberKeys.Replace(f.Name), ", ")
	if f.Unit, _, _ = strings.Cut(f.Unit, ", "); strings.HasPrefix(f.Unit, "in ") {
		f.Unit = ""
	}
	digits := f.Value[strings.LastIndex(f.Value, " ")+1:]
	x, err := strconv.ParseFloat(strings.ReplaceAll(digits, "\u202f", ""), 64)
	n = Number{Figure: f, Key: f.Name, X: x, Rank: len(signs)}
	for i, s := range signs {
		if s.key == n.Key {
			n.Rank, n.Excess = i, max(0, s.low-x, x-s.high)
		}
	}
	return n, err == nil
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
