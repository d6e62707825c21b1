package structure

import (
	"go/ast"
	"go/parser"
	"go/token"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"statnet/test/must"
)

// citedSection captures the heading that is quoted before the name of a page of remedies, and that name.
var citedSection = regexp.MustCompile(`(?:"([^"]+)" in )?(docs/(?:troubleshooting|backup)\.md)`)

// TestMessagesQuoteAHeadingOfTroubleshooting checks that every message that sends its reader to the
// troubleshooting or the backup page says to which section, and that the page has that section.
func TestMessagesQuoteAHeadingOfTroubleshooting(t *testing.T) {
	t.Chdir(root)
	citations := 0
	for _, file := range files(t, ".go") {
		isHelp := file == "commands/usage.go" // the test of the help checks its anchors
		if isHelp || strings.HasSuffix(file, "_test.go") || !strings.Contains(read(t, file), "docs/") {
			continue
		}
		for _, m := range citedSection.FindAllStringSubmatch(stringLiterals(t, file), -1) {
			citations++
			switch heading, page := m[1], m[2]; {
			case heading == "":
				t.Errorf(`%s cites no section, want "HEADING" in %s within one string literal`, file, page)
			case !strings.Contains(read(t, page), "# "+heading+"\n"):
				t.Errorf("%s quotes %q, which is no heading of %s", file, heading, page)
			}
		}
	}
	if citations == 0 {
		t.Error("no message cites a page of remedies")
	}
}

func TestAlertsQuoteHeadingsThatExist(t *testing.T) {
	t.Chdir(root)
	alerts := read(t, "deploy/alerts.yaml")
	citations := regexp.MustCompile(` '([^']+)' in (docs/\S+\.md)`).FindAllStringSubmatch(alerts, -1)
	must.Equal(t, len(citations), max(1, strings.Count(alerts, "' in docs/")))
	for _, m := range citations {
		must.Contains(t, read(t, m[2]), "# "+m[1]+"\n")
	}
}

// stringLiterals returns the values of a Go file's string literals, each followed by a newline.
func stringLiterals(t *testing.T, file string) string {
	t.Helper()
	tree, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.SkipObjectResolution)
	must.OK(t, err)
	var all strings.Builder
	for node := range ast.Preorder(tree) {
		if literal, ok := node.(*ast.BasicLit); ok && literal.Kind == token.STRING {
			value, err := strconv.Unquote(literal.Value)
			must.OK(t, err)
			all.WriteString(value + "\n")
		}
	}
	return all.String()
}
