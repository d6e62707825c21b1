package seeded

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"statnet/test/must"
	"statnet/test/testkit"
)

const root = "../.."

// TestFaultsFitTheSource: every line that a fault changes stands there once, and
// every test that must notice it exists.
func TestFaultsFitTheSource(t *testing.T) {
	for _, f := range Faults {
		t.Run(f.Name, func(t *testing.T) { f.find(t, root) })
		if having(t, filepath.Join(root, f.Pkg, "*_test.go"), "\nfunc "+f.Test+"(t *testing.T)") == nil {
			t.Errorf("%s: there is no %s in %s", f.Name, f.Test, f.Pkg)
		}
	}
}

// contents holds the files that match a pattern, by name, because many faults share a package.
var contents = map[string]map[string][]byte{}

// having lists the files that have a text, as often as they have it.
func having(t *testing.T, pattern, text string) (files []string) {
	if contents[pattern] == nil {
		contents[pattern] = map[string][]byte{}
		all, _ := filepath.Glob(pattern) // a wrong pattern has none
		for _, file := range all {
			contents[pattern][file] = testkit.Read(t, file)
		}
	}
	for file, content := range contents[pattern] {
		files = append(files, slices.Repeat([]string{file}, bytes.Count(content, []byte(text)))...)
	}
	return files
}

// find returns the file that has the line, wherever in its package it is now.
func (f Fault) find(t *testing.T, module string) string {
	t.Helper()
	files := slices.DeleteFunc(having(t, filepath.Join(module, f.In, "*.go"), f.Old), func(file string) bool { return strings.HasSuffix(file, "_test.go") })
	if len(files) != 1 {
		t.Fatalf("%s: package %s has %d times, want once:\n%s", f.Name, f.In, len(files), f.Old)
	}
	return files[0]
}

// TestFaultsAreCaught requires each named test to pass without a fault, and to fail with its own.
// STATNET_SEEDED=WORD chooses the faults whose name or package contains the word.
func TestFaultsAreCaught(t *testing.T) {
	only := os.Getenv("STATNET_SEEDED")
	if only == "" {
		t.Skip("builds the packages again: run make seeded")
	}
	module, err := filepath.Abs(root)
	must.OK(t, err)
	chosen := slices.DeleteFunc(slices.Clone(Faults), func(f Fault) bool {
		return only != "all" && !strings.Contains(f.Name, only) && !strings.Contains(f.In, only)
	})
	if len(chosen) == 0 {
		t.Fatalf("no fault has %q in its name or package", only)
	}
	shared, others := switchable(t, module, chosen)
	byPackage := map[string][]Fault{}
	for _, f := range chosen {
		byPackage[f.Pkg] = append(byPackage[f.Pkg], f)
	}
	for _, pkg := range slices.Sorted(maps.Keys(byPackage)) {
		t.Run(pkg, func(t *testing.T) {
			t.Parallel() // with a fault, some tests wait for minutes
			dir := filepath.Join(module, pkg)
			tests := build(t, dir, shared)
			control := tests.mustPass(t, byPackage[pkg])
			for _, f := range byPackage[pkg] {
				t.Run(f.Name, func(t *testing.T) {
					if !strings.Contains(control, "--- PASS: "+f.Test+" ") {
						testkit.Unavailable(t, "%s did not run:\n%s", f.Test, control)
					}
					if slices.Contains(others, f) {
						build(t, dir, f.alone(t, module)).mustCatch(t, f)
						return
					}
					tests.mustCatch(t, f)
				})
			}
		})
	}
}

// suite is the compiled tests of the package in dir.
type suite struct{ dir, program string }

func build(t *testing.T, dir string, source overlay) suite {
	s := suite{dir, filepath.Join(t.TempDir(), filepath.Base(dir)+".test")}
	cmd := exec.CommandContext(t.Context(), "go", "test", "-c", "-tags=e2e", "-vet=off", "-overlay="+source.write(t), "-o", s.program)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("the source with the faults does not build: %v\n%s", err, out)
	}
	return s
}

// run runs the tests that match a pattern, with the fault of that id.
func (s suite) run(t *testing.T, fault, pattern string, flags ...string) (string, error) {
	cmd := exec.CommandContext(t.Context(), s.program, append(flags, "-test.failfast", "-test.run=^("+pattern+")$")...)
	cmd.Dir = s.dir
	cmd.Env = append(cmd.Environ(), envFault+"="+fault)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// mustPass runs the faults' tests without a fault, because a test that always fails would catch any.
// It returns their output.
func (s suite) mustPass(t *testing.T, faults []Fault) string {
	var names []string
	for _, f := range faults {
		names = append(names, f.Test)
	}
	out, err := s.run(t, "", strings.Join(names, "|"), "-test.v", "-test.timeout=30m")
	if err != nil {
		t.Fatalf("the tests fail without a fault: %v\n%s", err, out)
	}
	return out
}

// mustCatch requires the fault's test to fail or panic. A test that hangs names no fault, so it does not count.
func (s suite) mustCatch(t *testing.T, f Fault) {
	switch out, err := s.run(t, f.id(), f.Test, "-test.timeout=10m"); {
	case err == nil:
		t.Errorf("%s passes with this fault:\n%s", f.Test, out)
	case strings.Contains(out, "panic: test timed out"):
		t.Errorf("%s hangs with this fault:\n%s", f.Test, out)
	case !strings.Contains(out, "--- FAIL: "+f.Test) && !strings.Contains(out, "panic:"):
		t.Errorf("the program has failed, but not %s: %v\n%s", f.Test, err, out)
	default:
		t.Logf("caught by %s: %s", f.Test, firstFailure(out))
	}
}

// firstFailure is the first thing that a failed test says, shortened.
func firstFailure(out string) string {
	for line := range strings.SplitSeq(out, "\n") {
		if strings.Contains(line, "_test.go:") {
			return fmt.Sprintf("%.140s", strings.TrimSpace(line))
		}
	}
	return "panic"
}
