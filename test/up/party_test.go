//go:build e2e && linux

package up

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"statnet/test/harness"
	"statnet/test/must"
	"statnet/test/testkit"
)

// party is one machine of a founding. It has a folder of its own, and runs one command at a time.
type party struct {
	t       *testing.T
	dir     string
	network string // the process whose network namespace it has

	keyboard io.Writer
	screen   *testkit.Log
	process  *os.Process
	ended    chan struct{}
	err      error // of the command, once it has ended
}

// onNetwork reports whether the test runs in a network namespace of its own, to which it adds the bridge hub. Otherwise it
// has run the test there.
func onNetwork(t *testing.T) bool {
	testkit.NeedProgram(t, "ip")
	testkit.NeedProgram(t, "nsenter")
	if !testkit.Inside(t, syscall.CLONE_NEWNET) {
		return false
	}
	must.OK(t, exec.CommandContext(t.Context(), "sh", "-ec", "ip link add hub type bridge; ip link set hub up").Run())
	return true
}

// newParty returns a machine at 10.77.0.host on the bridge hub.
func newParty(t *testing.T, host int) *party {
	keeper := exec.CommandContext(t.Context(), "cat")
	keeper.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET}
	_, err := keeper.StdinPipe()
	must.OK(t, errors.Join(err, keeper.Start()))
	t.Cleanup(func() { _ = keeper.Wait() })
	p := &party{t: t, dir: testkit.PrivateDir(t), network: strconv.Itoa(keeper.Process.Pid)}
	must.OK(t, exec.CommandContext(t.Context(), "sh", "-ec", `ip link add to$1 type veth peer name eth0 netns $2; ip link set to$1 master hub up
		nsenter -t $2 -n sh -ec "ip link set lo up; ip address add 10.77.0.$1/24 dev eth0; ip link set eth0 up"`, "sh", strconv.Itoa(host), p.network).Run())
	return p
}

func (p *party) command(line string) *exec.Cmd {
	cmd := exec.CommandContext(p.t.Context(), "nsenter", append([]string{"-t", p.network, "-n", harness.Binary}, strings.Fields(line)[1:]...)...)
	cmd.Dir, cmd.Env = p.dir, append(os.Environ(), "HOME="+p.dir)
	cmd.Cancel, cmd.WaitDelay = func() error { return cmd.Process.Signal(syscall.SIGINT) }, testkit.Patience
	return cmd
}

// start begins a command, which the end of the test interrupts.
func (p *party) start(line string) {
	cmd, ended := p.command(line), make(chan struct{})
	keyboard, err := cmd.StdinPipe()
	must.OK(p.t, err)
	p.keyboard, p.screen, p.ended = keyboard, new(testkit.Log), ended
	cmd.Stdout, cmd.Stderr = p.screen, p.screen
	must.OK(p.t, cmd.Start())
	p.process = cmd.Process
	go func() {
		p.err = cmd.Wait()
		close(ended)
	}()
	p.t.Cleanup(func() { <-ended })
}

func (p *party) hasEnded() bool {
	select {
	case <-p.ended:
		return true
	default:
		return false
	}
}

// shows waits until the command has printed the lines of text, as [lesson.shownIn] compares them.
func (p *party) shows(text string) {
	p.t.Helper()
	isShown := func() bool { return lesson{output: text}.shownIn(p.screen.String()) }
	defer func() {
		if !isShown() {
			p.t.Fatalf("the command prints\n%s\nwant\n%s", p.screen, text)
		}
	}()
	testkit.Eventually(p.t, text, func() bool { return isShown() || p.hasEnded() })
}

// succeeds waits until the command has ended with exit code 0.
func (p *party) succeeds() {
	p.t.Helper()
	testkit.Eventually(p.t, "the command ends", p.hasEnded)
	if p.err != nil {
		p.t.Fatalf("%v\n%s", p.err, p.screen)
	}
}

// stop sends the command a signal, and waits until it has ended.
func (p *party) stop(signal os.Signal) {
	must.OK(p.t, p.process.Signal(signal))
	testkit.Eventually(p.t, "the command ends", p.hasEnded)
}

// loseDisk empties the machine's folder.
func (p *party) loseDisk() { must.OK(p.t, errors.Join(os.RemoveAll(p.dir), os.Mkdir(p.dir, 0o700))) }

// tokenOf returns the token that the command has printed for the machine of a node.
func (p *party) tokenOf(node string) string {
	return tokenPattern.FindString(regexp.MustCompile(`(?m)^[^:\n]*\b` + node + `\b.*statnet1-.*`).FindString(p.screen.String()))
}

// filesWith returns the content of the machine's files that contain text, by their paths.
func (p *party) filesWith(text string) map[string]string {
	found := map[string]string{}
	must.OK(p.t, filepath.WalkDir(p.dir, func(path string, entry fs.DirEntry, err error) error {
		var data []byte
		if err == nil && entry.Type().IsRegular() {
			data, err = os.ReadFile(path)
		}
		if errors.Is(err, fs.ErrNotExist) { // a temporary file of a running command
			return nil
		}
		if bytes.Contains(data, []byte(text)) {
			found[path] = string(data)
		}
		return err
	}))
	return found
}

// restore starts the command on a machine's paper, and types its passphrase.
func (p *party) restore(paper, holder string) {
	remedy := remedyPattern.FindStringSubmatch(paper)
	testkit.Write(p.t, filepath.Join(p.dir, filepath.Base(remedy[1])), string(testkit.Read(p.t, filepath.Join(holder, remedy[1]))))
	p.start(strings.TrimPrefix(remedy[2], "sudo "))
	_, err := io.WriteString(p.keyboard, passphrasePattern.FindStringSubmatch(paper)[1]+"\n")
	must.OK(p.t, err)
}

// result repeats a query while it is refused, as it is until the gateways have imported their files.
func (p *party) result(query string) harness.Answer {
	return harness.Parse(p.t, p.output(query+" --output json"))
}

// output repeats a command until it succeeds.
func (p *party) output(line string) string {
	var out []byte
	harness.NewCluster(p.t, p.dir, harness.Binary).WaitFor(func() (err error) {
		var errs bytes.Buffer
		cmd := p.command(line)
		cmd.Stderr = &errs
		if out, err = cmd.Output(); err != nil {
			return fmt.Errorf("%s: %w\n%s%s", line, err, out, &errs)
		}
		return nil
	})
	return string(out)
}
