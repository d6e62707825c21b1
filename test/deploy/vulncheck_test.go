package deploy

import (
	"testing"

	"statnet/test/must"
	"statnet/test/testkit"
)

// TestVulncheckJudgesTheGoOfTheModule replaces the go command by a script that prints which
// toolchain it is to select. The environment asks for the installed one, as a container's does.
func TestVulncheckJudgesTheGoOfTheModule(t *testing.T) {
	testkit.NeedLinux(t, "the rules of a release")
	for want, module := range map[string]string{
		"go1.26.8":  "module statnet\n\ngo 1.26.8\n",
		"go1.26.12": "module statnet\n\ngo 1.26.8\n\ntoolchain go1.26.12\n",
	} {
		t.Run(want, func(t *testing.T) {
			s := newSource(t, t.TempDir())
			s.write("go.mod", module)
			s.write("go.sh", `[ "$1" != run ] || echo "$GOTOOLCHAIN"`)
			must.Equal(t, s.run([]string{"GOTOOLCHAIN=local"}, "make", "--silent", "vulncheck", "GO=sh go.sh"), want)
		})
	}
}
