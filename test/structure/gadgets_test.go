package structure

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestThreatModelNamesTheLinkedGadgets keeps the evidence that gnark's advisories do not reach
// statnet. Before you add a gadget to the page, read the advisories against it.
func TestThreatModelNamesTheLinkedGadgets(t *testing.T) {
	level.SkipIfQuick(t)
	t.Chdir(root)
	packages, err := exec.CommandContext(t.Context(), "go", "list", "-deps", ".").Output()
	must.OK(t, err)
	linked := map[string]bool{}
	for name := range strings.FieldsSeq(string(packages)) {
		if gadget, ok := strings.CutPrefix(name, "github.com/consensys/gnark/std/"); ok {
			linked[gadget] = true
		}
	}
	named := map[string]bool{}
	for _, quoted := range regexp.MustCompile("`std/([^`]+)`").FindAllSubmatch(testkit.Read(t, "docs/security.md"), -1) {
		named[string(quoted[1])] = true
	}
	must.Equal(t, named["permutation/poseidon2"], true)
	must.Equal(t, named, linked)
}
