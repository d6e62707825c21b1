package commands

import (
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"statnet/test/must"
)

func TestTheKeysOfAWardSayTrend(t *testing.T) {
	help, err := run(t, "help", "config")
	must.OK(t, err)
	cluster, ward, _ := strings.Cut(unwrap(help), "ward.yaml, for statnet up")
	must.Contains(t, cluster, "series course ecg")
	must.Contains(t, ward, "series trend ecg")
}

// goDefault matches a default as Go prints an empty list or a whole number of minutes.
var goDefault = regexp.MustCompile(`\(default (\[\]|\S*m0s)?\)`)

func TestHelpShowsDefaultsAsTheyAreTyped(t *testing.T) {
	var visit func(*cobra.Command)
	visit = func(c *cobra.Command) {
		if shown := goDefault.FindString(unwrap(c.UsageString())); shown != "" {
			t.Errorf("%s shows %s", c.CommandPath(), shown)
		}
		for _, sub := range c.Commands() {
			visit(sub)
		}
	}
	visit(Root())
	for command, want := range map[string]string{
		"notify": "(default 15m)", "patch scan": "(default 10s)", "issuer create": "(default [gateway,server,",
	} {
		help, err := run(t, strings.Fields(command+" --help")...)
		must.OK(t, err)
		must.Contains(t, unwrap(help), want)
	}
}

func TestAWrongDurationSuggestsTheDefaultAsItIsTyped(t *testing.T) {
	_, err := run(t, "notify", "--every", "soon")
	if err == nil || !regexp.MustCompile(`; try 15m\b`).MatchString(err.Error()) {
		t.Errorf("got %v, want the advice to try 15m", err)
	}
}
