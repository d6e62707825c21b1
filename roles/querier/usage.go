package querier

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"statnet/internal/cli"
	"statnet/internal/report"
	"statnet/stat"
)

// Arg is a part of a question: its asker chose or typed Value. The command line calls it
// by its flag, --window 24h, and a page as the field is called there.
type Arg struct{ Name, Value string }

func (p Arg) String() string {
	switch {
	case p.Value == "":
		return "--" + p.Name
	case strings.Contains(p.Value, " "):
		return fmt.Sprintf("--%s %q", p.Name, p.Value)
	}
	return "--" + p.Name + " " + p.Value
}

// formLabel calls a part as a page does that has a field for it, or says what was chosen there.
func (p Arg) formLabel() string {
	field := map[string]string{"window": "another time", "stat": "what", "cohort": "whom", "patient": "whom"}[p.Name]
	switch {
	case p.Value == "":
		return cmp.Or(field, p.Name)
	case p.Name == "stat":
		return report.NameOf(stat.Statistic(p.Value), stat.RR)
	case field == "":
		return p.Name + " " + p.Value
	}
	return p.Value
}

// UsageErrorf is a usage error about parts of a question: what is wrong, and what would work. A page
// calls the parts by other names.
func UsageErrorf(format string, args ...any) *cli.Error {
	e := cli.Usagef("statnet query --help", format, args...)
	args = slices.Clone(args)
	for i, a := range args {
		if part, ok := a.(Arg); ok {
			args[i] = part.formLabel()
		}
	}
	e.Err = &Plain{Text: fmt.Sprintf(format, args...), error: errors.New(e.What)}
	return e
}
