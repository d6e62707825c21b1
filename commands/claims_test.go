package commands

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"statnet/test/must"
	"statnet/test/testkit"
)

// releaseNotice must be part of every text that tells a newcomer what statnet protects.
const releaseNotice = "Named patients' trends and ECG can be released to their doctor"

// overclaim matches promises that docs/protocol.md contradicts: the policy can release individual
// data, every node learns metadata, and a threshold of servers can decrypt sums.
var overclaim = regexp.MustCompile(`(?i)shows nobody anything|without showing any of them|heartbeats to itself|nobody else does\.</td>|which only the doctor who asked can read`)

// unwrap joins the lines of a text and normalises its apostrophes.
func unwrap(text string) string {
	return strings.Join(strings.Fields(strings.NewReplacer("\n//", " ", "’", "'").Replace(text)), " ")
}

// TestDescriptionsStateWhatIsReleased checks the texts that introduce statnet. The manual pages
// are generated from the help.
func TestDescriptionsStateWhatIsReleased(t *testing.T) {
	help, err := run(t, "--help")
	must.OK(t, err)
	t.Chdir("..")
	firstScreen, _, _ := strings.Cut(string(testkit.Read(t, "README.md")), "make demo")
	must.Contains(t, unwrap(firstScreen), "A doctor can also see a named patient's events and ECG") // trends come later
	texts := map[string]string{"statnet --help": help}
	for _, file := range []string{"main.go", "deploy/deb/nfpm.yaml", "docs/security.md", "docs/data-protection.md", "commands/dashboard/ask.html"} {
		texts[file] = string(testkit.Read(t, file))
	}
	for name, text := range texts {
		if !strings.Contains(unwrap(text), releaseNotice) {
			t.Errorf("%s lacks %q", name, releaseNotice)
		}
	}
}

// TestDescriptionsBeginAlike checks that the help and the Debian package begin with the README's first sentence.
func TestDescriptionsBeginAlike(t *testing.T) {
	_, readme, _ := strings.Cut(string(testkit.Read(t, "../README.md")), "\n\n")
	sentence, _, _ := strings.Cut(unwrap(readme), ". ")
	help, err := run(t, "--help")
	must.OK(t, err)
	must.HasPrefix(t, unwrap(help), sentence)
	_, description, _ := strings.Cut(string(testkit.Read(t, "../deploy/deb/nfpm.yaml")), "description: |-\n")
	_, belowSynopsis, _ := strings.Cut(description, "\n")
	must.HasPrefix(t, unwrap(belowSynopsis), sentence)
}

// TestNoTextOverstatesPrivacy checks the help of every command, the manual and the dashboard.
func TestNoTextOverstatesPrivacy(t *testing.T) {
	check := func(name, text string) {
		if claim := overclaim.FindString(unwrap(text)); claim != "" {
			t.Errorf("%s claims %q; see docs/protocol.md", name, claim)
		}
	}
	var visit func(*cobra.Command)
	visit = func(c *cobra.Command) {
		check(c.CommandPath(), c.Short+"\n"+c.Long)
		for _, sub := range c.Commands() {
			visit(sub)
		}
	}
	visit(Root())
	t.Chdir("..")
	for _, pattern := range []string{"main.go", "README.md", "docs/*.md", "docs/reference/*.md", "deploy/*.yaml", "deploy/deb/nfpm.yaml", "commands/dashboard/*.html", "commands/dashboard/*/*.html"} {
		files, err := filepath.Glob(pattern)
		if err != nil || len(files) == 0 {
			t.Fatalf("%s matches no file: %v", pattern, err)
		}
		for _, file := range files {
			check(file, string(testkit.Read(t, file)))
		}
	}
}
