package ward

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"statnet/commands/roster"
)

// Remedies and warnings are worded for the command line, in clauses that semicolons divide. The
// staff have no shell, so the pages omit the clauses that advise a flag.

var hasFlag = regexp.MustCompile(`(^|\s)--?[a-z]`).MatchString

var (
	label     = regexp.MustCompile(`\bstrap-(\d+)\b`)
	patchWord = regexp.MustCompile(`(statnet)? patch(es)?\b([-/]| of her own)?`)
)

// withStraps words a sentence of the terminal for staff, who read "strap 7" for strap-7, and "strap" for a
// numbered patch. Commands and the ids of entries stay as they are.
func withStraps(clause string) string {
	return patchWord.ReplaceAllStringFunc(label.ReplaceAllString(clause, "strap $1"), func(found string) string {
		return cmp.Or(map[string]string{" patch": " strap", " patches": " straps"}[found], found)
	})
}

// withoutFlags returns a warning without its advice on flags. The first clause is the warning itself.
func withoutFlags(warning string) string {
	clauses := strings.Split(warning, "; ")
	return strings.Join(slices.Concat(clauses[:1], slices.DeleteFunc(clauses[1:], hasFlag)), "; ")
}

// adviseOperator words a remedy. From the first step that needs a flag, it refers to the command that prints them all.
func adviseOperator(remedy string) string {
	const rest = "statnet status prints the steps"
	if remedy == "" {
		return "Tell the operator."
	}
	steps := strings.Split(remedy, "; ")
	if i := slices.IndexFunc(steps, hasFlag); i >= 0 {
		steps = append(steps[:i], rest)
	}
	return "For the operator: " + strings.Join(steps, "; ") + "."
}

// exactLines returns the preview of a change without the warnings that the page shows above it.
func exactLines(c *roster.Change) (lines []string) {
	for _, line := range c.Lines {
		text, isWarning := strings.CutPrefix(line, "! ")
		switch {
		case !isWarning:
			lines = append(lines, withStraps(line))
		case !slices.Contains(c.Warnings, text) && !slices.Contains(c.Notes, text):
			lines = append(lines, withStraps(withoutFlags(line)))
		}
	}
	return lines
}

// once returns a caveat, or "" if an earlier problem has it.
func (p *wardPage) once(caveat string) string {
	if slices.ContainsFunc(p.Needs, func(n need) bool { return strings.Contains(n.Text, caveat) }) {
		return ""
	}
	return caveat
}
