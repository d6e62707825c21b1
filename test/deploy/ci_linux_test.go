package deploy

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// ciTargets are the make targets of a whole run of .ci/run, in alphabetical order.
var ciTargets = strings.Fields(`alerts arm64 bluez browser fhir generate lint lintian quickstart race release
	test test-clusters test-packages test-proofs test32`)

// recordingMake stands in for make. It appends its target to $CALLS, fails if $FAILING names it, and changes a file if
// $CHANGING does.
const recordingMake = `#!/bin/sh
if [ "$1" = -C ]; then shift 2; fi
echo "$1" >> "$CALLS"
if [ "$1" = "$CHANGING" ]; then echo changed >> Makefile; fi
case " $FAILING " in *" $1 "*) echo "the fault of $1" && exit 2 ;; esac
`

// pipeline is a repository with .ci/run, in which no step does any work.
type pipeline struct {
	source
	home string
}

func newPipeline(t *testing.T) pipeline {
	p := pipeline{newSource(t, t.TempDir()), t.TempDir()}
	p.install(filepath.Join(p.dir, ".ci/run"), string(testkit.Read(t, root, ".ci/run")))
	p.install(filepath.Join(p.dir, "test/tmpdir.sh"), "#!/bin/sh\necho \"$HOME\"\n")
	p.install(filepath.Join(p.dir, "test/stranger.sh"), "#!/bin/sh\nexec \"$@\"\n")
	p.install(filepath.Join(p.home, "make"), recordingMake)
	p.commit("2027-01-02T01:04:05Z")
	return p
}

func (p pipeline) install(path, script string) {
	must.OK(p.t, os.MkdirAll(filepath.Dir(path), 0o700))
	must.OK(p.t, os.WriteFile(path, []byte(script), 0o700))
}

// start runs .ci/run with one more variable, and requires an exit code. It returns the output, and the targets in the order
// of their start.
func (p pipeline) start(code int, variable string, steps ...string) (output string, targets []string) {
	p.t.Helper()
	calls := testkit.Write(p.t, filepath.Join(p.t.TempDir(), "calls"), "")
	cmd := exec.CommandContext(p.t.Context(), testkit.NeedProgram(p.t, "bash"), append([]string{".ci/run"}, steps...)...)
	cmd.Dir, cmd.Env = p.dir, []string{"PATH=" + p.home + ":" + os.Getenv("PATH"), "HOME=" + p.home, "CALLS=" + calls, variable}
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != code {
		p.t.Fatalf(".ci/run %v: %v, want exit code %d\n%s", steps, err, code, out)
	}
	return string(out), strings.Fields(string(testkit.Read(p.t, calls)))
}

func TestCIRunsEveryStepEveryTime(t *testing.T) {
	level.SkipIfQuick(t)
	p := newPipeline(t)
	for range 2 {
		out, targets := p.start(0, "FAILING=")
		must.Equal(t, targets[0], "test")
		must.Equal(t, slices.Sorted(slices.Values(targets)), ciTargets)
		must.Contains(t, out, "\nall steps ok, ")
	}
}

func TestOneRunOfCIShowsEveryFailure(t *testing.T) {
	level.SkipIfQuick(t)
	out, targets := newPipeline(t).start(1, "FAILING=test generate test-clusters lint lintian")
	must.Equal(t, slices.Sorted(slices.Values(targets)), ciTargets)
	must.Contains(t, out, "the fault of test\n", "the fault of generate\n", "the fault of test-clusters\n", "the fault of lint\n", "the fault of lintian\n")
	must.HasSuffix(t, out, ": .ci/run test generated test-clusters lint release\n")
	must.Lacks(t, out, "all steps ok")
}

func TestCIRunsTheNamedStepsAlone(t *testing.T) {
	level.SkipIfQuick(t)
	p := newPipeline(t)
	out, targets := p.start(0, "FAILING=test", "race", "lint")
	must.Equal(t, targets, []string{"race", "lint"})
	must.Lacks(t, out, "all steps ok")

	out, targets = p.start(1, "FAILING=race", "race", "lint")
	must.Equal(t, targets, []string{"race", "lint"})
	must.HasSuffix(t, out, ": .ci/run race\n")
}

func TestCIRefusesAnUnknownStepBeforeItBegins(t *testing.T) {
	p := newPipeline(t)
	for _, step := range []string{"lnit", "lint race", ""} {
		out, targets := p.start(2, "FAILING=", "race", step)
		must.Equal(t, len(targets), 0)
		must.Contains(t, out, fmt.Sprintf("there is no step '%s'", step), " test32 ")
	}
}

func TestCINoticesOutdatedGeneratedFiles(t *testing.T) {
	p := newPipeline(t)
	out, _ := p.start(1, "CHANGING=generate", "generated")
	must.Contains(t, out, "+changed")
	p.start(1, "CHANGING=", "generated") // the commit still has the outdated file
}

func TestTemporaryFilesAreInMemoryOnlyIfItIsLarge(t *testing.T) {
	const elsewhere = "/var/tmp"
	inMemory := "/dev/shm"
	if exec.CommandContext(t.Context(), "test", "-w", inMemory).Run() != nil {
		inMemory = elsewhere
	}
	for name, tt := range map[string]struct{ findmnt, want string }{
		"over 8 GB":                      {"echo 8000000001 rw,nosuid", inMemory},
		"8 GB":                           {"echo 8000000000 rw,nosuid", elsewhere},
		"no programs may run there":      {"echo 9000000000 rw,noexec", elsewhere},
		"a small mount over a large one": {"echo 9000000000 rw; echo 67108864 rw", elsewhere},
		"no mount":                       {"exit 1", elsewhere},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			must.OK(t, os.WriteFile(filepath.Join(dir, "findmnt"), []byte("#!/bin/sh\n"+tt.findmnt+"\n"), 0o700))
			cmd := exec.CommandContext(t.Context(), "sh", filepath.Join(root, "test/tmpdir.sh"))
			cmd.Env = []string{"PATH=" + dir + ":" + os.Getenv("PATH"), "TMPDIR=" + elsewhere}
			out, err := cmd.Output()
			must.OK(t, err)
			must.Equal(t, string(out), tt.want+"\n")
		})
	}
}
