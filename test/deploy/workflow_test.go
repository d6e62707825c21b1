package deploy

import (
	"regexp"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"

	"statnet/test/must"
	"statnet/test/testkit"
)

// TestWorkflowOnlyCallsMakeTargets checks that each command of the GitHub workflow is make with one
// target, and that the target exists.
func TestWorkflowOnlyCallsMakeTargets(t *testing.T) {
	t.Chdir(root)
	rules := append(testkit.Read(t, "Makefile"), testkit.Read(t, "deploy/release.mk")...)
	var workflow struct {
		Jobs map[string]struct{ Steps []struct{ Run string } }
	}
	must.OK(t, yaml.Unmarshal(testkit.Read(t, ".github/workflows/ci.yml"), &workflow))

	calls := 0
	for name, job := range workflow.Jobs {
		for _, step := range job.Steps {
			if step.Run == "" {
				continue // the step uses an action
			}
			calls++
			target, ok := strings.CutPrefix(step.Run, "make ")
			if !ok || !regexp.MustCompile(`(?m)^`+regexp.QuoteMeta(target)+`:`).Match(rules) {
				t.Errorf("job %s runs %q, want make and one of its targets", name, step.Run)
			}
		}
	}
	if calls == 0 {
		t.Error("the workflow runs no command")
	}
}
