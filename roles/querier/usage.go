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

// Arg is an argument of a query, as the user chose or typed it. The command line names it by its
// flag, as in --window 24h, and the dashboard by its form field.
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

// formLabel returns the argument as the dashboard words it: the value, or the field's label if
// there is no value.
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

// UsageErrorf returns a usage error. It formats each [Arg] in args twice: as a flag for the command
// line, and as a form field for the [PlainError] error beneath.
func UsageErrorf(format string, args ...any) *cli.Error {
	e := cli.Usagef("statnet query --help", format, args...)
	args = slices.Clone(args)
	for i, a := range args {
		if part, ok := a.(Arg); ok {
			args[i] = part.formLabel()
		}
	}
	e.Err = &PlainError{Text: fmt.Sprintf(format, args...), error: errors.New(e.What)}
	return e
}
