package commands

import (
	"bytes"
	"errors"
	"io"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"statnet/internal/cli"
	"statnet/test/must"
	"statnet/test/testkit"
)

func run(t *testing.T, args ...string) (string, error) {
	t.Helper()
	var out, warn bytes.Buffer
	err := Run(t.Context(), args, &out, &warn)
	if isCompletion := len(args) > 0 && args[0] == "__complete"; warn.Len() > 0 && !isCompletion { // the shell discards that of a completion
		t.Errorf("%v says %q on standard error", args, &warn)
	}
	return out.String(), err
}

// TestWrongUse checks that a usage error has exit code 2, names the mistake and suggests a fix.
func TestWrongUse(t *testing.T) {
	for _, tt := range []struct{ args, what, next string }{
		{"versoin", "statnet versoin: no such command; did you mean version?", "statnet --help"},
		{"provider", "statnet provider: no such command; did you mean gateway?", "statnet --help"},
		{"querier --win 1h", "unknown flag: --win; did you mean --window?", "statnet query --help"},
		{"deploy", "statnet deploy: no such command; did you mean init?", "statnet --help"},
		{"verify", "statnet verify: no such command; did you mean ledger?", "statnet --help"},
		{"-v", "unknown shorthand flag: 'v' in -v", "statnet --help"},
		{"xyzzy", "statnet xyzzy: no such command", "statnet --help"},
		{"config validat x", "statnet config validat: no such command; did you mean validate?", "statnet config --help"},
		{"help nosuch", "statnet help nosuch: no such topic; try statnet help query", "statnet --help"},
		{"help version now", "statnet help version now: no such topic; try statnet help query", "statnet --help"},
		{"version now", "statnet version: unexpected argument now; usage: statnet version", "statnet version --help"},
		{"ledger show", "statnet ledger show: no argument given; usage: statnet ledger show INDEX", "statnet ledger show --help"},
		{"ledger show 1 2", "statnet ledger show: unexpected argument 2; usage: statnet ledger show INDEX", "statnet ledger show --help"},
		{"init", "DIR: 0 given, 1 expected, e.g. statnet init ward", "statnet init --help"}, // its own words stay
		{"version --colour", "unknown flag: --colour", "statnet version --help"},
		{"query --windows 1h", "unknown flag: --windows; did you mean --window?", "statnet query --help"},
		{"query --win 1h", "unknown flag: --win; did you mean --window?", "statnet query --help"},
		{"dashboard --des", "unknown flag: --des", "statnet dashboard --help"}, // --desk is hidden
		{"query --wi 1h", "unknown flag: --wi", "statnet query --help"},        // too short to guess
		{"query --min-cohort -1", "--min-cohort -1: must be a whole number from 0 on, e.g. 3", "statnet query --help"},
		{"query --quantile half", "--quantile half: must be a number, e.g. 0.9", "statnet query --help"},
		{"version --quiet=maybe", "--quiet maybe: must be true or false, e.g. true", "statnet version --help"},
		{"init x --history 30", "--history 30: has no unit; try 1h", "statnet init --help"},
		{"policy propose --for 30", "--for 30: has no unit; try 24h", "statnet policy propose --help"},
		{"version --config", "flag needs an argument: --config", "statnet version --help"},
	} {
		out, err := run(t, strings.Fields(tt.args)...)
		var e *cli.Error
		if !errors.As(err, &e) || e.Code != cli.Usage || e.What != tt.what || e.Next != tt.next || out != "" {
			t.Errorf("statnet %s: %q, %#v, want %q and %q", tt.args, out, err, tt.what, tt.next)
		}
	}
}

func TestTheNamesOfTheRolesAreAliases(t *testing.T) {
	for typed, want := range map[string]string{
		"patch-gateway":         "statnet gateway",
		"verifying-node":        "statnet verifier",
		"verifying-node repair": "statnet verifier repair",
		"querier":               "statnet query",
	} {
		got, _, err := Root().Find(strings.Fields(typed))
		must.OK(t, err)
		must.Equal(t, got.CommandPath(), want)
	}
}

func TestHelp(t *testing.T) {
	for args, want := range map[string]string{
		"": "\nStart here:\n", "config": "Available Commands", "help": "\nStart here:\n",
		"help version": "\nUsage:\n  statnet version [flags]\n", "help exit-codes": "  130  interrupted", "help version --help": "help", "help ledger log": "-h, --help",
		"--version": "statnet version " + cli.Version() + "\n", "__complete query --stat v": "\nvariance\n", "__complete demo --stat a": "\narrhythmia\n",
	} {
		if out, err := run(t, strings.Fields(args)...); err != nil || !strings.Contains(out, want) {
			t.Errorf("statnet %s = %q, %v, want %q", args, out, err, want)
		}
	}
}

// TestErrorsOfACommandStay checks that only errors before a command starts become usage errors.
func TestErrorsOfACommandStay(t *testing.T) {
	file := testkit.Write(t, filepath.Join(t.TempDir(), "file"), "")
	if _, err := run(t, "ecg", "synth", "--seconds", "1", "--out", filepath.Join(file, "x")); cli.CodeOf(err) != cli.Unexpected {
		t.Errorf("a folder that cannot be made: %v, want exit code 1", err)
	}
	for begins, want := range map[bool]cli.Code{true: cli.Unexpected, false: cli.Usage} {
		failed := errors.New("failed")
		c := &cobra.Command{Use: "x", RunE: func(*cobra.Command, []string) error { return failed }}
		if !begins {
			c.Args = func(*cobra.Command, []string) error { return failed }
		}
		c.SilenceErrors, c.SilenceUsage = true, true
		c.SetArgs(nil)
		started := prepare(c)
		if err := c.ExecuteContext(t.Context()); *started != begins || cli.CodeOf(err) != want {
			t.Errorf("started = %t, %v, want %t and exit code %d", *started, err, begins, want)
		}
	}
}

// TestGlobalFlags checks that the global flags exist and have no effect unless they are given.
func TestGlobalFlags(t *testing.T) {
	f := Root().PersistentFlags()
	for _, name := range []string{cli.FlagConfig, cli.FlagDataDir, cli.FlagLogLevel, cli.FlagOutput} {
		if value, err := f.GetString(name); err != nil || value != "" {
			t.Errorf("--%s = %q, %v, want none", name, value, err)
		}
	}
	if quiet, err := f.GetBool(cli.FlagQuiet); err != nil || quiet {
		t.Errorf("--quiet = %t, %v, want false", quiet, err)
	}
}

// TestEveryCommandHasAGroup keeps a new command from landing under "Additional Commands".
func TestEveryCommandHasAGroup(t *testing.T) {
	var ungrouped []string
	for _, c := range Root().Commands() {
		if c.IsAvailableCommand() && c.GroupID == "" {
			ungrouped = append(ungrouped, c.Name())
		}
	}
	must.Equal(t, ungrouped, []string{"version"})
}

// TestObsoleteItemsAreHiddenAndStillWork checks help and completion. The manual pages omit what the
// help omits.
func TestObsoleteItemsAreHiddenAndStillWork(t *testing.T) {
	for _, tt := range []struct{ parent, hidden, shown, use, says string }{
		{"ecg", "score", "synth", "score a b --window-ms 0", "--window-ms 0: must be above 0"},
	} {
		for _, args := range []string{tt.parent + " --help", cobra.ShellCompRequestCmd + " " + tt.parent + " " + tt.hidden[:1]} {
			var out bytes.Buffer
			must.OK(t, Run(t.Context(), strings.Fields(args), &out, io.Discard))
			if strings.Contains(out.String(), tt.hidden) || !strings.Contains(out.String(), tt.shown) {
				t.Errorf("statnet %s prints\n%s\nwant %s without %s", args, &out, tt.shown, tt.hidden)
			}
		}
		if _, err := run(t, strings.Fields(tt.parent+" "+tt.use)...); err == nil || !strings.Contains(err.Error(), tt.says) {
			t.Errorf("statnet %s %s: %v, want the command's own check %q", tt.parent, tt.use, err, tt.says)
		}
	}
}

// TestHelpFitsATerminal reads the help of every command that is not hidden.
func TestHelpFitsATerminal(t *testing.T) {
	var visit func(path []string, c *cobra.Command)
	visit = func(path []string, c *cobra.Command) {
		var out strings.Builder
		must.OK(t, Run(t.Context(), append([]string{"help"}, path...), &out, &out))
		for line := range strings.SplitSeq(out.String(), "\n") {
			if utf8.RuneCountInString(line) > maxHelpWidth {
				t.Errorf("%s: a line is wider than %d columns: %s", c.CommandPath(), maxHelpWidth, line)
			}
		}
		if twice := regexp.MustCompile(`\(default: [^)]*\)\s+\(default`).FindString(out.String()); twice != "" {
			t.Errorf("%s: a flag has two defaults: %s", c.CommandPath(), twice)
		}
		for _, sub := range c.Commands() {
			if !sub.Hidden {
				visit(append(slices.Clone(path), sub.Name()), sub)
			}
		}
	}
	visit(nil, Root())
}
