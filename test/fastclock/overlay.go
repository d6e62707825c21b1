package fastclock

import (
	"context"
	_ "embed"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
)

var (
	//go:embed runtime.go.txt
	runtimeAddition string
	//go:embed syscall.go.txt
	syscallAddition string
)

// edit replaces the only match of a pattern in a file of the standard library.
type edit struct{ file, pattern, replacement string }

var edits = []edit{
	{"runtime/time_nofake.go", `return nanotime1\(\)`, `$0 + fastSkipped()`},
	{"runtime/time.go", `return time_now\(\)`, `return fastNow()`},
	{"runtime/netpoll_epoll.go", `var waitms int32`, `delay = fastSleep(delay); $0`},
	{"runtime/os_linux.go", `(?s)(func futexsleep\(.*?setNsec)\(ns\)`, `${1}(fastSleep(ns))`},
	{"runtime/proc.go", `sched\.npidle\.Add\(1\)`, `fastIdle($0)`},
	{"runtime/proc.go", `sched\.npidle\.Add\(-1\)`, `fastBusy($0, now)`},
	{"syscall/syscall_linux.go", `(?ms)^func Syscall\([^}]*^\truntime_exitsyscall\(\)`, `$0; fastBootTime(trap, a1, a2)`},
	{"os/stat_linux.go", `\w+\.sys\.Mtim\.Unix\(\)`, `syscall.FastFileTime(fs.sys.Mtim)`},
}

// Constant is another value for an integer constant of a program, so that a test reaches a count
// which no clock brings closer.
type Constant struct {
	File, Name string // File is relative to the working directory
	Value      int
}

// Build builds main packages for the fast clock into dir, as make build would but for the given
// constants. The programs run only while a clock does.
func Build(ctx context.Context, dir string, constants []Constant, packages ...string) error {
	out, err := exec.CommandContext(ctx, "go", "env", "GOROOT").Output()
	if err != nil {
		return fmt.Errorf("find GOROOT: %w", err)
	}
	// The go command allows no overlay in the module cache, where a downloaded toolchain lies.
	root := filepath.Join(dir, "goroot")
	if err := os.Symlink(strings.TrimSpace(string(out)), root); err != nil {
		return err
	}
	overlay, err := writeOverlay(filepath.Join(root, "src"), dir, constants)
	if err != nil {
		return err
	}
	args := []string{"build", "-trimpath", "-ldflags=-s -w", "-overlay", overlay, "-o", dir}
	build := exec.CommandContext(ctx, filepath.Join(root, "bin", "go"), append(args, packages...)...)
	build.Env = append(os.Environ(), "CGO_ENABLED=0", "GOTOOLCHAIN=local", "GOROOT="+root)
	if out, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("build with the overlay of test/fastclock: %w\n%s", err, out)
	}
	return nil
}

// writeOverlay writes the changed files of the standard library in src, and those of the constants,
// to dir. It returns the argument of go build's flag -overlay.
func writeOverlay(src, dir string, constants []Constant) (string, error) {
	library, err := applyEdits(src, edits)
	if err != nil {
		return "", fmt.Errorf("this release of Go does not fit the fast clock, so adapt test/fastclock/overlay.go: %w", err)
	}
	library["runtime/fastclock.go"], library["syscall/fastclock.go"] = runtimeAddition, syscallAddition
	var scaled []edit
	for _, c := range constants {
		scaled = append(scaled, edit{c.File, `\b` + c.Name + ` += \d+`, fmt.Sprint(c.Name, " = ", c.Value)})
	}
	texts, err := applyEdits(".", scaled)
	if err != nil {
		return "", fmt.Errorf("replace a constant: %w", err)
	}
	for file, text := range library {
		texts[filepath.Join(src, file)] = text
	}
	replaced := map[string]string{}
	for file, text := range texts {
		changed := filepath.Join(dir, fmt.Sprint(len(replaced), "_", filepath.Base(file)))
		if err := os.WriteFile(changed, []byte(text), 0o600); err != nil {
			return "", err
		}
		replaced[file] = changed
	}
	list, err := json.Marshal(map[string]any{"Replace": replaced})
	if err != nil {
		return "", err
	}
	overlay := filepath.Join(dir, "overlay.json")
	return overlay, os.WriteFile(overlay, list, 0o600)
}

// applyEdits returns the edited texts by file.
func applyEdits(src string, edits []edit) (map[string]string, error) {
	texts := map[string]string{}
	for _, e := range edits {
		if texts[e.file] == "" {
			data, err := os.ReadFile(filepath.Join(src, e.file))
			if err != nil {
				return nil, err
			}
			texts[e.file] = string(data)
		}
		pattern := regexp.MustCompile(e.pattern)
		if n := len(pattern.FindAllString(texts[e.file], -1)); n != 1 {
			return nil, fmt.Errorf("%s has %d matches of %s, want 1", e.file, n, e.pattern)
		}
		texts[e.file] = pattern.ReplaceAllString(texts[e.file], e.replacement)
	}
	return texts, nil
}
