package explain

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/querier/report"
	"statnet/stat"
)

// Arg is an argument of a query, as the user chose or typed it. The command line names it by its
// flag, as in --window 24h, and the dashboard by its form field.
type Arg struct{ Name, Value string }

func (a Arg) String() string {
	switch {
	case a.Value == "":
		return "--" + a.Name
	case strings.Contains(a.Value, " "):
		return fmt.Sprintf("--%s %q", a.Name, a.Value)
	}
	return "--" + a.Name + " " + a.Value
}

// FormLabels holds, by flag, the label of the field in the dashboard's form.
var FormLabels = map[string]string{"window": "Period", "stat": "Statistic", "cohort": "Patients", "patient": "Patients"}

// inForm returns the argument as the dashboard words it: the value, or the field's label if
// there is no value.
func (a Arg) inForm() string {
	label := FormLabels[a.Name]
	switch {
	case a.Value == "":
		return cmp.Or(label, a.Name)
	case a.Name == "stat":
		return report.NameOf(stat.Statistic(config.StoredName(a.Value)), stat.RR)
	case label == "":
		return a.Name + " " + a.Value
	}
	return a.Value
}

// Usagef returns an error with exit code 2. It formats each [Arg] in args as a flag for the terminal, and
// as a form field for the dashboard.
func Usagef(format string, args ...any) error { return usage(format, args...).asError(cli.Usage, nil) }

func usage(format string, args ...any) wording {
	terminal := Text{What: fmt.Sprintf(format, args...), Cause: "invalid command line", Next: "statnet query --help"}
	args = slices.Clone(args)
	for i, a := range args {
		if arg, ok := a.(Arg); ok {
			args[i] = arg.inForm()
		}
	}
	return wording{terminal, Text{What: fmt.Sprintf(format, args...)}}
}

// onPage replaces the dashboard's text of a usage error, whose example would be a flag's value.
func (w wording) onPage(what, next string) wording {
	w.page = Text{What: what, Next: next}
	return w
}

// because replaces the cause in the terminal's text of a usage error.
func (w wording) because(cause string) wording {
	w.terminal.Cause = cause
	return w
}
