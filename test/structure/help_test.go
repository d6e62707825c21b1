package structure

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"statnet/commands"
	"statnet/test/must"
)

// helpOpening captures a help up to the line that names its page, the page, the anchor and the rest.
var helpOpening = regexp.MustCompile(`(?s)^(.*?\nManual: ([^\s#]+)#?(\S*) \(in /usr/share/doc/statnet [^\n]*\n)(.*)`)

func TestEveryHelpIsShortAndNamesItsPage(t *testing.T) {
	t.Chdir(root)
	top := commands.Root()
	top.InitDefaultCompletionCmd()
	var visit func(*cobra.Command)
	visit = func(c *cobra.Command) {
		var help strings.Builder
		c.SetOut(&help)
		must.OK(t, c.Help())
		m := helpOpening.FindStringSubmatch(help.String())
		if m == nil {
			t.Fatalf("%s names no page of the manual", c.CommandPath())
		}
		opening, page, anchor, rest := m[1], m[2], m[3], m[4]
		if n := strings.Count(opening, "\n"); n > 10 {
			t.Errorf("%s has %d lines before its usage, want at most 10", c.CommandPath(), n)
		}
		if !c.IsAdditionalHelpTopicCommand() {
			must.HasPrefix(t, rest, "\nUsage:\n")
		}
		if headings := anchors(read(t, page)); anchor != "" && !slices.Contains(headings, anchor) {
			t.Errorf("%s names %s#%s, which is no heading", c.CommandPath(), page, anchor)
		}
		if c == top {
			listed := regexp.MustCompile(`(?m)^  (\S+)  `).FindAllString(rest, 6)
			must.Equal(t, strings.Fields(strings.Join(listed, "")), []string{"demo", "up", "query", "gateway", "server", "verifier"})
		} else if page == "README.md" && c.Name() != "help" {
			t.Errorf("%s has no page of its own in commands/usage.go", c.CommandPath())
		}
		for _, sub := range c.Commands() {
			visit(sub)
		}
	}
	visit(top)
}
