package table

import (
	"cmp"
	"fmt"
)

// maxHeading is the number of characters of a heading that a message shows.
const maxHeading = 40

// String returns the summary as one line, with the heading shortened and escaped.
func (s Summary) String() string {
	line := fmt.Sprint(s.Number)
	if s.Section > 0 {
		line += fmt.Sprint("@", s.Section)
	}
	if heading := []rune(s.Heading); len(heading) > maxHeading {
		line += fmt.Sprintf(" %q", string(heading[:maxHeading])+"…")
	} else if len(heading) > 0 {
		line += fmt.Sprintf(" %q", s.Heading)
	}
	if s.Holds != "" {
		line += ": " + s.Holds
	}
	return line
}

// Over returns the options that select the reading, completed by those that the user has given
// and that do not contradict it.
func (r Reading) Over(given Options) Options {
	o := r.Options
	o.Content, o.Column, o.RateHz = cmp.Or(o.Content, given.Content), cmp.Or(o.Column, given.Column), cmp.Or(o.RateHz, given.RateHz)
	if voltage := given.Unit == "uV" || given.Unit == "mV" || given.Unit == "V"; o.Content == "" || voltage == (o.Content == ECG) {
		o.Unit = cmp.Or(o.Unit, given.Unit)
	}
	return o
}
