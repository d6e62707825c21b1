package commands

import (
	"cmp"
	"errors"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"statnet/internal/cli"
)

// runHelp implements `statnet help TOPIC`. Unlike cobra's version, it fails for an unknown topic.
func runHelp(cmd *cobra.Command, args []string) error {
	topic, rest, err := cmd.Root().Find(args)
	if err != nil || len(rest) > 0 {
		return cli.Usagef("statnet --help", "statnet help %s: no such topic; try statnet help query", strings.Join(args, " "))
	}
	topic.InitDefaultHelpFlag()
	return topic.Help()
}

// maxHelpWidth is the widest line of help, in columns. It also applies if the output is no terminal.
const maxHelpWidth = 120

// wrapFlags makes the help of every command wrap its flags to the terminal's width.
func wrapFlags(root *cobra.Command) {
	template := root.UsageTemplate()
	for _, set := range []string{".LocalFlags", ".InheritedFlags"} {
		template = strings.ReplaceAll(template, set+".FlagUsages", "describeFlags . "+set)
	}
	root.SetUsageTemplate(template)
}

func init() { cobra.AddTemplateFunc("describeFlags", describeFlags) }

// describeFlags returns the help of a command's flags. A flag whose text states its default does not also
// show the value that stands for it, such as -1.
func describeFlags(cmd *cobra.Command, flags *pflag.FlagSet) string {
	shown := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.VisitAll(func(f *pflag.Flag) {
		clone := *f
		clone.DefValue = shownDefault(f)
		if strings.Contains(f.Usage, "(default: ") && f.DefValue != "" {
			clone.DefValue = "0"
		}
		shown.AddFlag(&clone)
	})
	return shown.FlagUsagesWrapped(min(cmp.Or(cli.Width(cmd.OutOrStdout()), maxHelpWidth), maxHelpWidth))
}

// shownDefault returns a flag's default as a user would type it: 15m for pflag's 15m0s, and nothing
// for an empty list.
func shownDefault(f *pflag.Flag) string {
	if _, ok := f.Value.(wholeList); ok && f.DefValue == "[]" { // pflag omits it only for its own types
		return ""
	}
	if f.Value.Type() == "duration" {
		return strings.NewReplacer("h0m0s", "h", "m0s", "m").Replace(f.DefValue)
	}
	return f.DefValue
}

// argumentError turns cobra's error about wrong arguments into a usage error that shows the usage
// line.
func argumentError(cmd *cobra.Command, args []string, err error) error {
	var known *cli.Error
	if err == nil || errors.As(err, &known) {
		return err
	}
	given := "no argument given"
	if len(args) > 0 {
		given = "unexpected argument " + args[len(args)-1]
	}
	return cli.Usagef(cmd.CommandPath()+" --help", "%s: %s; usage: %s", cmd.CommandPath(), given, strings.TrimSuffix(cmd.UseLine(), " [flags]"))
}

// examples describes valid values for each type of flag.
var examples = map[string]string{
	"int": "a whole number, e.g. 3", "uint": "a whole number, e.g. 3", "uint64": "a whole number from 0 on, e.g. 3",
	"float64": "a number, e.g. 0.9", "bool": "true or false, e.g. true",
}

// flagMessage describes an invalid flag: its name, the value given and a valid value. It replaces
// pflag's message, which quotes Go functions.
func flagMessage(cmd *cobra.Command, err error) string {
	var value *pflag.InvalidValueError
	var unknown *pflag.NotExistError
	switch {
	case errors.As(err, &value):
		f := value.GetFlag()
		must, ok := examples[f.Value.Type()]
		if !ok {
			must = strings.TrimLeft(strings.TrimPrefix(errors.Unwrap(value).Error(), value.GetValue()), ": ")
			if good := shownDefault(f); good == "0s" { // zero means "not set", so it is no useful example
				must += "; try 24h"
			} else if good != "" {
				must += "; try " + good
			}
			return "--" + f.Name + " " + value.GetValue() + ": " + must
		}
		return "--" + f.Name + " " + value.GetValue() + ": must be " + must
	case errors.As(err, &unknown):
		near := ""
		cmd.Flags().VisitAll(func(f *pflag.Flag) {
			if n := unknown.GetSpecifiedName(); !f.Hidden && len(n) > 2 && (strings.HasPrefix(n, f.Name) || strings.HasPrefix(f.Name, n)) {
				near = "; did you mean --" + f.Name + "?"
			}
		})
		return err.Error() + near
	}
	return err.Error()
}

// aliases maps the commands of the roles to the other names by which they run.
var aliases = map[string][]string{
	"gateway":  {"patch-gateway"},
	"verifier": {"verifying-node"},
	"query":    {"querier"},
}

// synonyms maps commands to other words for their role or task. They are suggested, not accepted.
var synonyms = map[string][]string{
	"gateway": {"data-provider", "provider"},
	"init":    {"deploy"},
	"ledger":  {"verify", "blockchain"},
}

// addOtherNames gives the subcommands of root their [aliases] and [synonyms].
func addOtherNames(root *cobra.Command) {
	for _, c := range root.Commands() {
		c.Aliases = append(c.Aliases, aliases[c.Name()]...)
		c.SuggestFor = synonyms[c.Name()]
	}
}

// runParent runs a command that only has subcommands. It prints help, or rejects an unknown subcommand.
func runParent(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return cmd.Help()
	}
	cmd.SuggestionsMinimumDistance = 2
	hint := ""
	if near := cmd.SuggestionsFor(args[0]); len(near) > 0 {
		hint = "; did you mean " + strings.Join(near, " or ") + "?"
	}
	return cli.Usagef(cmd.CommandPath()+" --help", "%s %s: no such command%s", cmd.CommandPath(), args[0], hint)
}
