package founding

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"statnet/crypto/pki"
	"statnet/internal/cli"
	"statnet/roles/operator/provision"
	"statnet/test/must"
	"statnet/test/testkit"
)

func TestMain(m *testing.M) {
	retryPause = 5 * time.Millisecond
	m.Run()
}

var noon = time.Date(2026, 11, 20, 12, 20, 0, 0, time.UTC)

// studyFile describes the coordinator a.example, the hospital b.example and the querier res. Every
// listener is on 127.0.0.1.
func studyFile(t *testing.T) string {
	return fmt.Sprintf(`version: 1
name: study.example
verifiers: [{id: v1, host: b.example, address: %q, raft: %q}]
servers: [{id: s1, host: b.example, address: %q}]
operators: [{id: op-a, host: a.example, address: %q, enrol_address: %q}, {id: op-b, host: b.example}]
officers: [{id: dpo-a}, {id: dpo-b, host: b.example}]
approvals: {operators: 2, officers: 2}
queriers: [{id: res}]
gateways: [{id: gw-b, host: b.example, patients: [b1, b2, b3]}]
policy: [{querier: res, statistics: [mean], signals: [rr], cohorts: [all], min_cohort: 3, grain: 5m, purpose: clinical}]
`, testkit.Address(t), testkit.Address(t), testkit.Address(t), testkit.Address(t), testkit.Address(t))
}

func edited(t *testing.T, text, old, replacement string) string {
	t.Helper()
	must.Contains(t, text, old)
	return strings.Replace(text, old, replacement, 1)
}

// party is the administrator of one machine, with a folder and a copy of the file.
type party struct {
	home, file string
	now        time.Time
}

func newParty(t *testing.T, file string) *party {
	return &party{home: testkit.PrivateDir(t), file: file, now: noon}
}

func (p *party) dir() string { return filepath.Join(p.home, "study") }

func (p *party) plan(t *testing.T) *Plan {
	t.Helper()
	plan, err := ReadPlan(testkit.Write(t, filepath.Join(p.home, "study.yaml"), p.file))
	must.OK(t, err)
	return plan
}

// command is a running `up -f` or `enroll -f`.
type command struct {
	*Founder
	keyboard *io.PipeWriter
	cancel   context.CancelFunc
	done     chan struct{}
	err      error // valid once done is closed

	mu     sync.Mutex
	output strings.Builder
}

func (c *command) Write(text []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.output.Write(text)
}

func (c *command) said() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.output.String()
}

func (p *party) start(t *testing.T, plan *Plan, m Machine, run func(*Founder, context.Context) error) *command {
	in, keyboard := io.Pipe()
	ctx, cancel := context.WithCancel(t.Context())
	now := p.now
	c := &command{keyboard: keyboard, cancel: cancel, done: make(chan struct{})}
	c.Founder = &Founder{Plan: plan, Machine: m, Dir: p.dir(), In: in, Out: c, Err: c, Now: func() time.Time { return now }}
	go func() {
		defer close(c.done)
		defer in.Close()
		c.err = run(c.Founder, ctx)
	}()
	t.Cleanup(func() { _ = c.interrupt() })
	return c
}

func (p *party) up(t *testing.T) *command {
	t.Helper()
	plan := p.plan(t)
	return p.start(t, plan, plan.Machines[0], (*Founder).Coordinate)
}

func (p *party) enroll(t *testing.T, token *pki.Token) *command {
	t.Helper()
	plan := p.plan(t)
	m, err := plan.MachineOf(token)
	must.OK(t, err)
	return p.start(t, plan, m, func(f *Founder, ctx context.Context) error { return f.Enrol(ctx, token) })
}

func (c *command) wait() error {
	<-c.done
	return c.err
}

func (c *command) interrupt() error {
	c.cancel()
	return c.wait()
}

// await returns once the command has printed a text or has ended, and reports whether it has printed it.
func (c *command) await(t *testing.T, text string) bool {
	t.Helper()
	testkit.Eventually(t, text, func() bool {
		select {
		case <-c.done:
			return true
		default:
			return strings.Contains(c.said(), text)
		}
	})
	return strings.Contains(c.said(), text)
}

func (c *command) expect(t *testing.T, text string) *command {
	t.Helper()
	if !c.await(t, text) {
		t.Fatalf("the command has ended with %v, and has not printed %q:\n%s", c.err, text, c.said())
	}
	return c
}

func (c *command) answer(t *testing.T, text string) error {
	t.Helper()
	c.expect(t, "Type yes")
	_, err := io.WriteString(c.keyboard, text+"\n")
	must.OK(t, err)
	return c.wait()
}

// mustRefuse checks that the command ends without asking, with an exit code and these texts.
func (c *command) mustRefuse(t *testing.T, code cli.Code, texts ...string) {
	t.Helper()
	must.Equal(t, c.await(t, "Type yes"), false)
	var report strings.Builder
	must.Equal(t, cli.Report(&report, c.wait()), code)
	must.Contains(t, strings.Join(strings.Fields(report.String()), " "), texts...)
	must.Equal(t, c.canStart(), false)
}

// canStart reports whether any node of the machine has a node.yaml.
func (c *command) canStart() bool {
	for _, n := range c.Machine.Nodes {
		if exists(filepath.Join(c.NodeDir(n), provision.NodeFile)) || exists(filepath.Join(c.draftOf(n), provision.NodeFile)) {
			return true
		}
	}
	return false
}

var (
	printedToken       = regexp.MustCompile(`(?m)^  ([\w.]+).*: statnet enroll (\S+) -f`)
	printedFingerprint = regexp.MustCompile(`(?m)^fingerprint +(\S+)$`)
)

// tokens returns the tokens that a coordinator has printed, by machine.
func (c *command) tokens(t *testing.T) map[string]*pki.Token {
	t.Helper()
	tokens := map[string]*pki.Token{}
	for _, m := range printedToken.FindAllStringSubmatch(c.expect(t, waitingFor).said(), -1) {
		token, err := pki.ParseToken(m[2])
		must.OK(t, err)
		tokens[m[1]] = token
	}
	return tokens
}

func (c *command) fingerprint(t *testing.T) string {
	t.Helper()
	return printedFingerprint.FindStringSubmatch(c.expect(t, "Type yes").said())[1]
}

// secretsOf returns the content of each private key below a folder.
func secretsOf(t *testing.T, dir string) map[string]bool {
	t.Helper()
	keys := map[string]bool{}
	must.OK(t, filepath.WalkDir(dir, func(path string, d os.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		if text := string(testkit.Read(t, path)); strings.Contains(text, "PRIVATE KEY") {
			keys[text] = true
		}
		return nil
	}))
	return keys
}
