//go:build e2e && linux

package up

import (
	"strings"
	"testing"

	"statnet/test/must"
	"statnet/test/testkit"
)

// lessonsOfReadme returns the queries of the README's section "Try it", with their output. The
// section must start its ward as the lesson up does, and wait for that lesson's last line.
func lessonsOfReadme(t *testing.T, up lesson) []lesson {
	_, section, _ := strings.Cut(string(testkit.Read(t, "../../README.md")), "\n## Try it\n")
	section, _, _ = strings.Cut(section, "\n## ")
	section = strings.ReplaceAll(section, "./statnet ", "statnet ")
	_, queries, found := strings.Cut(section, "\n    "+up.commands[0]+"\n")
	if !found {
		t.Fatalf("the README does not start its ward with %q", up.commands[0])
	}
	lines := strings.Split(strings.TrimSpace(up.output), "\n")
	must.Contains(t, queries, strings.TrimSuffix(lines[len(lines)-1], "."))
	return lessonsOf(t, queries)
}
