package deploy

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"

	"statnet/test/must"
	"statnet/test/testkit"
)

// workflow is a file in .github/workflows.
type workflow struct {
	Jobs map[string]struct {
		Steps    []workflowStep
		Minutes  any `yaml:"timeout-minutes"`
		With     struct{ Target string }
		Strategy struct{ Matrix struct{ Target []string } }
	}
}

type workflowStep struct {
	Run, Uses, If string
	With          struct{ Path, Key string }
}

// installZstd is the only command of the workflow that prepares the runner.
const installZstd = "test/need.sh zstd"

func readWorkflow(t *testing.T, name string) (w workflow) {
	t.Helper()
	must.OK(t, yaml.Unmarshal(testkit.Read(t, root, ".github/workflows", name), &w))
	return w
}

// TestWorkflowOnlyCallsMakeTargets checks that each check of the GitHub workflow is make with one
// target, and that the target exists.
func TestWorkflowOnlyCallsMakeTargets(t *testing.T) {
	rules := append(testkit.Read(t, root, "Makefile"), testkit.Read(t, root, "deploy/release.mk")...)
	commands := workflowCommands(t)
	if len(commands) == 0 {
		t.Error("the workflow runs no command")
	}
	for _, command := range commands {
		if command == installZstd {
			continue
		}
		target, ok := strings.CutPrefix(command, "make ")
		if !ok || !regexp.MustCompile(`(?m)^`+regexp.QuoteMeta(target)+`:`).Match(rules) {
			t.Errorf("the workflow runs %q, want make and one of its targets", command)
		}
	}
}

// workflowCommands returns the commands of both files, with the targets that ci.yml passes to make.yml.
func workflowCommands(t *testing.T) (commands []string) {
	for _, file := range []string{"ci.yml", "make.yml"} {
		for _, job := range readWorkflow(t, file).Jobs {
			for _, step := range job.Steps {
				commands = append(commands, step.Run)
			}
			for _, target := range append(job.Strategy.Matrix.Target, job.With.Target) {
				commands = append(commands, "make "+target)
			}
		}
	}
	placeholders := []string{"", "make ", "make ${{ inputs.target }}", "make ${{ matrix.target }}"}
	return slices.DeleteFunc(commands, func(c string) bool { return slices.Contains(placeholders, c) })
}

// TestEveryNightlyPartRuns compares the parts that the Makefile defines, those of `make nightly`, and
// the workflow's matrix.
func TestEveryNightlyPartRuns(t *testing.T) {
	makefile := string(testkit.Read(t, root, "Makefile"))
	var defined []string
	for _, rule := range regexp.MustCompile(`(?m)^(nightly-[a-z0-9]+):[^=\n]*$`).FindAllStringSubmatch(makefile, -1) {
		defined = append(defined, rule[1])
	}
	listed := regexp.MustCompile(`(?m)^NIGHTLY = \$\(addprefix nightly-,(.+)\)$`).FindStringSubmatch(makefile)
	if listed == nil {
		t.Fatal("the Makefile does not list the nightly parts")
	}
	var run []string
	for part := range strings.FieldsSeq(listed[1]) {
		run = append(run, "nightly-"+part)
	}
	must.Equal(t, run, defined)
	must.Equal(t, readWorkflow(t, "ci.yml").Jobs["nightly"].Strategy.Matrix.Target, defined)
}

// TestAFailedWorkflowLeavesItsCaches guards against runs that all start without a cache, and all
// exceed their time for that reason.
func TestAFailedWorkflowLeavesItsCaches(t *testing.T) {
	job := readWorkflow(t, "make.yml").Jobs["make"]
	must.Equal(t, job.Minutes, nil)
	var got []string
	for _, step := range job.Steps {
		action, _, _ := strings.Cut(step.Uses, "@")
		verb, isCache := strings.CutPrefix(action, "actions/cache/")
		switch {
		case step.Run != "":
			got = append(got, step.Run)
		case isCache && strings.HasPrefix(step.If, "failure()"):
			must.Contains(t, step.With.Key, "github.run_id")
			got = append(got, verb+" "+step.With.Path+" after a failure")
		case isCache:
			got = append(got, verb+" "+step.With.Path)
		}
	}
	must.Equal(t, got, []string{
		installZstd, "restore shared/data", "restore /cache",
		"make data", "save shared/data",
		"make ${{ inputs.target }}", "save /cache", "save /cache after a failure",
	})
}
