//go:build e2e && linux

package up

import (
	"bufio"
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"statnet/test/harness"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// terminal is a shell that keeps its variables and jobs from one command to the next.
type terminal struct {
	t    *testing.T
	keys io.Writer
	out  *bufio.Reader
}

func openTerminal(t *testing.T, dir string) *terminal {
	cmd := exec.CommandContext(testkit.Within(t, time.Hour), "bash")
	cmd.Dir, cmd.Env, cmd.SysProcAttr = dir, environWithProgram(), &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) } // with its jobs
	keys, err := cmd.StdinPipe()
	must.OK(t, err)
	out, err := cmd.StdoutPipe()
	must.OK(t, err)
	cmd.Stderr = cmd.Stdout
	must.OK(t, cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Cancel()
		_ = cmd.Wait()
	})
	return &terminal{t, keys, bufio.NewReader(out)}
}

// enter runs lines until one fails, and returns their output and the last exit code.
func (s *terminal) enter(lines []string) (output string, code int) {
	for _, line := range lines {
		_, err := fmt.Fprintf(s.keys, "%s\nprintf '\\0%%d\\0' $?\n", line)
		must.OK(s.t, err)
		text, err := s.out.ReadString(0)
		must.OK(s.t, err)
		status, err := s.out.ReadString(0)
		must.OK(s.t, err)
		output += strings.TrimSuffix(text, "\x00")
		code, err = strconv.Atoi(strings.TrimSuffix(status, "\x00"))
		must.OK(s.t, err)
		if code != 0 {
			break
		}
	}
	return output, code
}

var (
	stepPattern   = regexp.MustCompile("(?ms)^\n((?:    [^ \n][^\n]*\n)+)(?:\n```\n(.*?)^```$)?")
	scriptPattern = regexp.MustCompile("(?ms)^```python\n(.*?)^```$")
	patchPattern  = regexp.MustCompile("(?m)^ +- .*patient: p-0009.*$")
	twoVariances  = regexp.MustCompile(`variance (\d+) ms2, reported as (\d+)`)
)

// researchSample returns deploy/research.yaml with the line of docs/research.md that names the record holter.
func researchSample(t *testing.T) string {
	own := patchPattern.FindString(string(testkit.Read(t, "../../docs/research.md")))
	must.Contains(t, own, "file: holter")
	return patchPattern.ReplaceAllLiteralString(string(testkit.Read(t, "../../deploy/research.yaml")), own)
}

func TestAResearchClusterKeepsTheSumsOfItsRecording(t *testing.T) {
	w, dir := newHomeWard(t), t.TempDir()
	file, holter := testkit.Write(t, filepath.Join(dir, "research.yaml"), researchSample(t)), filepath.Join(dir, "holter")
	harness.Succeeds(t, "ecg", "synth", "--out", holter, "--seconds", "900", "--rhythm", "pvc")
	plain, _ := harness.Succeeds(t, "ecg", "hrv", holter, "--output", "json")
	want := harness.Decode[struct{ Sums map[string]float64 }](t, plain).Sums
	must.Equal(t, want["n"] > 0, true)
	for range 2 {
		w.up("-f", file, "--proofs=false", "--base-port", fmt.Sprint(w.base))
		out, _ := harness.Succeeds(t, "query", "--stat", "variance", "--patient", "p-0009", "--window", "24h", "--output", "json", "--config", w.File("dr-a"))
		got := harness.Decode[struct{ Sums map[string]float64 }](t, out).Sums
		must.Equal(t, []float64{got["count"], got["sum"], got["sum_squares"]}, []float64{want["n"], want["sum"], want["sumsq"]})
		w.Fleet.Stop(w.process())
	}
	testkit.Write(t, w.File("gw-3"), strings.ReplaceAll(string(testkit.Read(t, w.File("gw-3"))), holter, file)) // no recording
	w.up("-f", file)
	w.says("warning: gw-3: patient p-0009: failed: ")
}

// TestResearchPage types the commands of docs/research.md into two terminals as they are printed, and
// compares their output with the page.
func TestResearchPage(t *testing.T) {
	level.SkipUnlessLong(t, "it proves nine hours of heartbeats")
	testkit.NeedProgram(t, "python3")
	page, dir := string(testkit.Read(t, "../../docs/research.md")), t.TempDir()
	testkit.Write(t, filepath.Join(dir, "research.yaml"), researchSample(t))
	testkit.Write(t, filepath.Join(dir, "read.py"), scriptPattern.FindStringSubmatch(page)[1])
	shell, start, transcript := openTerminal(t, dir), time.Now(), ""
	first := &reader{t: t, dir: dir, stop: map[string]func(){}}
	for _, m := range stepPattern.FindAllStringSubmatch(page, -1) {
		l := lesson{strings.Split(strings.TrimSpace(m[1]), "\n    "), m[2]}
		if strings.HasPrefix(l.commands[0], "statnet up ") {
			if harness.AnyPortTaken(7000) {
				l.commands[0] += fmt.Sprint(" --base-port ", harness.FreeBase(t))
			}
			first.start("up", l)
			continue
		}
		output, code := shell.enter(l.commands)
		want := 0
		if strings.Contains(l.output, "exit code 3") {
			want = 3
		}
		if code != want || !l.shownIn(output) {
			t.Errorf("%q ends with exit code %d, and prints\n%s\nwant %d and\n%s", l.commands, code, output, want, l.output)
		}
		t.Logf("after %.0f s: %s\n%s", time.Since(start).Seconds(), l.commands[0], output)
		transcript += output
	}
	first.stop["up"]()
	must.Contains(t, transcript, "exit code 3") // the last step has run
	variances := twoVariances.FindStringSubmatch(transcript)
	must.Equal(t, len(variances), 3)
	must.Equal(t, variances[1], variances[2])
}
