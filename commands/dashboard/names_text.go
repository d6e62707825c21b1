package dashboard

import (
	"regexp"
	"slices"
	"strings"

	"statnet/roles/querier/report"
)

// knownNames returns the names that can be read. The page Today reports the faults of their files.
func (d *desk) knownNames() names { return readNameFiles(d.querier.Dir).names() }

// idLike matches a word that may be a patient's id.
var idLike = regexp.MustCompile(`\w+(?:[-.]\w+)*`)

// mayBeAWord reports whether an id consists of digits or of letters alone, so that it may be a number or a word of a sentence.
func mayBeAWord(id string) bool {
	const digits = "0123456789"
	return !strings.ContainsAny(id, digits+"-") || strings.Trim(id, digits) == ""
}

// insert puts each patient's name before her id in a sentence, unless the id may be a word.
func (n names) insert(text string) string {
	return idLike.ReplaceAllStringFunc(text, func(id string) string {
		if name := n.of(id).Name; name != "" && !mayBeAWord(id) {
			return name + " (" + id + ")"
		}
		return id
	})
}

// inPage returns a copy of a page with names in its warnings and in what it lacks.
func (n names) inPage(p report.Page) report.Page {
	if p.Partial != nil {
		p.Partial = &report.Message{Title: p.Partial.Title, Text: n.insert(p.Partial.Text)}
	}
	p.Warnings = slices.Clone(p.Warnings)
	for i, w := range p.Warnings {
		p.Warnings[i].Text = n.insert(w.Text)
	}
	return p
}

// inTasks puts names into the explanations of a copy of the tasks, and returns that copy.
func (n names) inTasks(tasks []task) []task {
	for i, t := range tasks {
		if t.Why != nil {
			why := *t.Why
			why.What = n.insert(why.What)
			tasks[i].Why = &why
		}
	}
	return tasks
}
