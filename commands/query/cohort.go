package query

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"statnet/internal/cli"
)

// cohortFlag holds the values of --cohort. As with any string flag, only the last one applies.
type cohortFlag []string

// Set adds a value.
func (c *cohortFlag) Set(value string) error {
	*c = append(*c, value)
	return nil
}

// Type returns the name of the flag's type in the help.
func (*cohortFlag) Type() string { return "string" }

// String returns the selected cohort, or "".
func (c *cohortFlag) String() string {
	if len(*c) == 0 {
		return ""
	}
	return (*c)[len(*c)-1]
}

// warnOfIgnored names the cohorts that a later value has replaced, if there are any.
func (c *cohortFlag) warnOfIgnored(w io.Writer) {
	ignored := slices.DeleteFunc(slices.Clone(*c), func(id string) bool { return id == "" || id == c.String() })
	if len(ignored) > 0 {
		fmt.Fprintln(w, cli.Printable(fmt.Sprintf("warning: only the last --cohort applies, so this query ignores %s; run one query for each cohort", strings.Join(ignored, ", "))))
	}
}
