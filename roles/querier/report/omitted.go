package report

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"statnet/internal/cli"
)

// Omitted names the patients whose trends the querier may see, but whom a query about all her patients has left out.
// It is stored with a [Page].
type Omitted struct {
	Patients []string `json:"Patients"`
	Commands []string `json:"Commands"` // that query them over the same window, one for each rule of the policy
}

// omittedNote begins the note that names the omitted patients in JSON.
const omittedNote = "not included: "

// Omit states in a result which patients it leaves out.
func (o *Output) Omit(m Omitted) {
	o.Omitted = &m
	note := omittedNote + strings.Join(m.Patients, ", ") + ", whom another rule of the policy names"
	if len(m.Commands) > 0 {
		note += "; query them with " + strings.Join(m.Commands, "; ")
	}
	o.Notes = append(slices.Clip(o.Notes), note)
}

// Title names every omitted patient.
func (m *Omitted) Title() string {
	return "Not in this result: " + strings.Join(m.Patients, ", ") + "."
}

// Text says why they are omitted.
func (m *Omitted) Text() string {
	if len(m.Commands) == 0 {
		return "The policy no longer grants their trends."
	}
	return "Another rule of the policy names them, and a query must fit one rule."
}

// AddFlag appends a flag and its quoted value to each command that a result advises.
func (o *Output) AddFlag(flag string) {
	for i := range o.TrendCommands {
		o.TrendCommands[i] += " " + flag
	}
	if o.Omitted != nil {
		for i := range o.Omitted.Commands {
			o.Omitted.Commands[i] += " " + flag
		}
	}
}

// lines returns the lines below a terminal's answer. The commands are not wrapped, so that they can be copied.
func (m *Omitted) lines() []string {
	if m == nil {
		return nil
	}
	text := m.Title() + " " + m.Text()
	if len(m.Commands) > 0 {
		text += " Run:"
	}
	lines := cli.WrapWords(text, terminalWidth)
	for _, command := range m.Commands {
		lines = append(lines, "  "+command)
	}
	return lines
}

// Print writes those lines beside an output that has no place for them. m may be nil.
func (m *Omitted) Print(w io.Writer) {
	for _, line := range m.lines() {
		fmt.Fprintln(w, line)
	}
}
