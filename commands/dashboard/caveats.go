package dashboard

import (
	"fmt"
	"slices"
	"strings"

	"statnet/roles/querier/report"
	"statnet/stat"
)

// caveats are the statements of one or more results, as a page places them: what is wrong with a result and
// the mark for synthetic data stand above the patients, and all else under "Source and verification".
type caveats struct {
	report.Caveats
	Trouble  []string // what is wrong with the files on this computer
	Handling string
	Weakest  report.Page // of the least verified result, whose badge and provenance stand for all
}

// Caveats returns the statements of the list's results, with the patients' names.
func (o overview) Caveats() caveats {
	c := caveats{Trouble: slices.Concat(o.NameFaults, o.Trouble), Handling: o.Page().Handling, Weakest: o.Page()}
	for _, p := range o.Results {
		page := p.Page()
		if c.Weakest.Badge.Icon == report.IconOK && page.Badge.Icon != report.IconOK {
			c.Weakest = page
		}
		own := page.Caveats()
		if page.Partial != nil {
			own.Faults = slices.Insert(own.Faults, 0, *page.Partial)
		}
		for _, m := range own.Faults {
			if ours, others := p.namedBy(m, p.patients); ours || !others {
				c.Faults = appendNew(c.Faults, report.Message{Title: m.Title, Text: insertNames(o.known, m.Text)})
			}
		}
		c.Permanent = appendNew(c.Permanent, own.Permanent...)
	}
	if len(o.Results) > 1 || o.hasOutdatedRows() {
		c.Weakest.Badge.Text = "" // it counts the gateways of one query
	}
	if omitted := o.Page().Omitted; omitted != nil && o.Of != "" { // the page Today has rows for them
		c.Faults = append(c.Faults, report.Message{Text: insertNames(o.known, omitted.Title()) + " The page Today shows all your patients."})
	}
	if len(o.Uncovered) > 0 {
		c.Faults = append(c.Faults, report.Message{Title: o.Uncovered[0], Text: strings.Join(o.Uncovered[1:], " ")})
	}
	c.Synthetic = o.syntheticMark()
	return c
}

// caveatsOf returns the statements of a result for the page of one patient. That page may be printed for her
// record, so it has none about other patients of the result or the ward. Her finding says what time of her own is missing.
func (d day) caveatsOf(r row, ward []string) caveats {
	page := d.Page()
	c := caveats{Caveats: page.Caveats(), Trouble: d.Trouble, Handling: page.Handling, Weakest: page}
	patients := slices.Concat(ward, d.included())
	namesOther := func(text string) bool {
		isOther := func(word string) bool { return word != r.Patient && slices.Contains(patients, word) }
		return slices.ContainsFunc(idLike.FindAllString(text, -1), isOther)
	}
	c.Faults = slices.DeleteFunc(c.Faults, func(m report.Message) bool {
		_, others := d.namedBy(m, []string{r.Patient})
		return others || namesOther(m.Title+" "+m.Text)
	})
	if r.Outdated != "" {
		c.Weakest.Badge.Text = "" // it counts the gateways of an earlier query
	}
	switch {
	case namesOther(r.Outdated):
		c.Faults = append(c.Faults, report.Message{Text: "This result is not current. The page Today says why."})
	case r.Outdated != "":
		c.Faults = append(c.Faults, report.Message{Text: r.Outdated})
	}
	if len(c.Synthetic) > 0 && !d.isAllSynthetic() {
		c.Synthetic[0] = report.Message{Title: report.MayBeSynthetic}
	}
	return c
}

// namedBy reports whether a message names some of the given patients or their gateways, and whether it names
// any other patient or gateway of the result.
func (d day) namedBy(m report.Message, patients []string) (ours, others bool) {
	words := slices.DeleteFunc(idLike.FindAllString(m.Title+" "+m.Text, -1), mayBeAWord)
	var own []string
	trends := d.Shown.Trends.Summaries()
	for _, c := range trends {
		if slices.Contains(patients, c.Patient) {
			own = append(own, idsOf(c)...)
		}
	}
	for _, c := range trends {
		for _, id := range idsOf(c) {
			if !slices.Contains(words, id) {
				continue
			}
			isOwn := slices.Contains(own, id)
			ours, others = ours || isOwn, others || !isOwn
		}
	}
	return ours, others
}

// idsOf returns the ids of a trend's patient and of the gateways that held her.
func idsOf(c stat.PatientTrend) []string {
	ids := []string{c.Patient, c.Gateway}
	for _, a := range c.Absences {
		ids = append(ids, a.Gateway)
	}
	return ids
}

// syntheticMark returns the mark for synthetic data of all results together, or nil if none has it.
func (o overview) syntheticMark() (mark []report.Message) {
	if len(o.Results) == 1 {
		return o.Page().Caveats().Synthetic
	}
	amount := "all"
	for _, p := range o.Results {
		own := p.Page().Caveats().Synthetic
		if !p.isAllSynthetic() {
			amount = "some"
		}
		mark = append(mark, own...)
	}
	if len(mark) == 0 {
		return nil
	}
	return []report.Message{{Title: "Synthetic patients: " + amount + ".", Text: mark[0].Text}}
}

// isAllSynthetic reports whether the result counts all its patients as synthetic.
func (d day) isAllSynthetic() bool {
	marks := d.Page().Caveats().Synthetic
	if len(marks) == 0 {
		return false
	}
	var synthetic, all int
	_, err := fmt.Sscanf(marks[0].Title, "Synthetic patients: %d of %d.", &synthetic, &all)
	return err == nil && synthetic >= all
}

// appendNew appends the messages that a list does not have yet.
func appendNew(list []report.Message, more ...report.Message) []report.Message {
	for _, m := range more {
		if !slices.Contains(list, m) {
			list = append(list, m)
		}
	}
	return list
}
