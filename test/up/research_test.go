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
	samplePort    = regexp.MustCompile(`:7\d{3}`)
	twoVariances  = regexp.MustCompile(`variance (\d+) ms2, reported as (\d+)`)
)

// researchSample returns deploy/research.yaml. It moves the ports only if another cluster has them.
func researchSample(t *testing.T) string {
	sample := string(testkit.Read(t, "../../deploy/research.yaml"))
	if !harness.AnyPortTaken(7000) {
		return sample
	}
	base := harness.FreeBase(t)
	return samplePort.ReplaceAllStringFunc(sample, func(port string) string {
		offset, _ := strconv.Atoi(port[2:])
		return fmt.Sprint(":", base+offset)
	})
}

// TestResearchPage types the commands of docs/research.md into one shell as they are printed, and
// compares their output with the page.
func TestResearchPage(t *testing.T) {
	level.SkipUnlessLong(t, "it proves three days of heartbeats")
	testkit.NeedProgram(t, "python3")
	page, dir := string(testkit.Read(t, "../../docs/research.md")), t.TempDir()
	testkit.Write(t, filepath.Join(dir, "research.yaml"), researchSample(t))
	testkit.Write(t, filepath.Join(dir, "read.py"), scriptPattern.FindStringSubmatch(page)[1])
	shell, start, transcript := openTerminal(t, dir), time.Now(), ""
	for _, m := range stepPattern.FindAllStringSubmatch(page, -1) {
		l := lesson{strings.Split(strings.TrimSpace(m[1]), "\n    "), m[2]}
		output, code := shell.enter(l.commands)
		for poll := time.Tick(10 * time.Second); l.commands[0] == "statnet status" && (code != 0 || !l.shownIn(output)); {
			<-poll
			output, code = shell.enter(l.commands)
		}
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
	must.Contains(t, transcript, "exit code 3") // the last step has run
	variances := twoVariances.FindStringSubmatch(transcript)
	must.Equal(t, len(variances), 3)
	must.Equal(t, variances[1], variances[2])
}
