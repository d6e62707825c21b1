package commands

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"statnet/internal/cli"
)

// listValue is the value of a flag that takes a list.
type listValue interface {
	pflag.Value
	pflag.SliceValue
}

// wholeList reads every line of a list flag's value, as "$(cat FILE)" gives it. pflag reads the
// first line and silently drops the others.
type wholeList struct{ listValue }

// Set implements [pflag.Value].
func (l wholeList) Set(text string) error {
	for _, line := range cli.SplitLines(text) {
		if err := l.listValue.Set(line); err != nil {
			return err
		}
	}
	return nil
}

// readWholeLists applies [wholeList] to the comma-separated flags of a command and its subcommands.
func readWholeLists(c *cobra.Command) {
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if list, ok := f.Value.(listValue); ok && list.Type() != "stringArray" { // an array takes each value as it is
			f.Value = wholeList{list}
		}
	})
	for _, sub := range c.Commands() {
		readWholeLists(sub)
	}
}
