package commands

import (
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

// readWholeList applies [wholeList] to a flag if it is comma-separated.
func readWholeList(f *pflag.Flag) {
	if list, ok := f.Value.(listValue); ok && list.Type() != "stringArray" { // an array takes each value as it is
		f.Value = wholeList{list}
	}
}
