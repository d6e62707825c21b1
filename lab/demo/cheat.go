package demo

import (
	"context"
	"fmt"
	"io"
	"os/exec"
	"slices"
	"strings"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/provision"
	"statnet/lab/cheat"
	"statnet/lab/fleet"
)

// tolerant is how many verifiers it takes so that one of them may be bad: with
// three, one can stop everything.
const tolerant = 4

// trial is a demonstration with one cheater.
type trial struct {
	cheat.Cheat
	partner *cheat.Cheat // that it takes to be seen
}

// cheater reads --cheat for a plan and fits the plan to it.
func cheater(text string, plan *Plan, proofs bool) (*trial, error) {
	if text == "" {
		return nil, nil
	}
	if !proofs {
		return nil, usage("--cheat %s: needs proofs, not --proofs=false", text)
	}
	c, err := cheat.Parse(text, plan.nodes(tolerant))
	if err != nil {
		return nil, usage("--cheat %s: %v", text, err)
	}
	if len(plan.Spec.PatientsOf) > 0 && (c.Kind.Name == "patient" || c.Kind.Name == "omit") {
		return nil, usage("--cheat %s: takes a gateway with two patients, which recordings do not give it", text)
	}
	t := &trial{Cheat: c}
	if c.Kind.Role == config.RoleVerifier {
		plan.Spec.Verifiers = tolerant
	} else if !slices.Contains(plan.nodes(plan.Spec.Verifiers), c.Node) {
		return nil, usage("--cheat %s: this demonstration has no %s", text, c.Node)
	}
	if c.Kind.Partner != "" {
		p, err := cheat.Parse(c.Kind.Partner, plan.nodes(tolerant))
		if err != nil {
			return nil, usage("--cheat %s: %v", text, err)
		}
		t.partner = &p
	}
	return t, nil
}

// nodes lists the nodes of a plan with so many verifiers.
func (p *Plan) nodes(verifiers int) (out []string) {
	gateways := p.Spec.Gateways
	if n := len(p.Spec.PatientsOf); n > 0 {
		gateways = n
	}
	for _, n := range []struct {
		prefix string
		count  int
	}{{"gw-", gateways}, {"s", p.Spec.Servers}, {"v", verifiers}} {
		for i := range n.count {
			out = append(out, fmt.Sprintf("%s%d", n.prefix, i+1))
		}
	}
	return out
}

// all are the cheater and its partner.
func (t *trial) all() []cheat.Cheat {
	if t.partner == nil {
		return []cheat.Cheat{t.Cheat}
	}
	return []cheat.Cheat{t.Cheat, *t.partner}
}

// launch starts a cheater as what it is, everybody else as they are.
func (t *trial) launch(name string, cmd *exec.Cmd) error {
	for _, c := range t.all() {
		if c.Node == name { // binary, role, --config, FILE
			cmd.Args = append([]string{cmd.Args[0], "cheat", c.String()}, cmd.Args[2:]...)
		}
	}
	return cmd.Start()
}

// askCheated asks while somebody cheats, and says who was caught, by which
// check, and what the doctor sees.
func (d *Demo) askCheated(ctx context.Context, f *fleet.Fleet, written *provision.Written) (cli.Code, error) {
	if d.Trial.Kind.Earlier {
		d.Progress("an earlier question, honestly answered")
		quiet := *d
		quiet.Err = io.Discard
		if _, err := quiet.query(ctx, written, io.Discard, "--stat", "mean"); err != nil {
			return cli.Unexpected, err
		}
	}
	a, code, err := d.askCopied(ctx, written)
	if err != nil {
		return code, err
	}
	l, err := readLedger(ctx, written, d.Trial)
	if err != nil {
		return cli.Unexpected, d.Trial.unread("the ledger", err)
	}
	tries := tries(f, d.Trial.all())
	f.Stop() // the gateways' stores are read next
	right := compared{says: "no number was shown"}
	if a != nil {
		if right, err = compare(written, l, a); err != nil {
			return cli.Unexpected, d.Trial.unread("the files of the gateways", err)
		}
	}
	d.report(tries, l, code, right)
	return code, d.Trial.judge(l, code, right)
}

// report is what became of the cheat.
func (d *Demo) report(tries []string, l *findings, code cli.Code, right compared) {
	line := func(what, format string, args ...any) {
		fmt.Fprintf(d.Err, "%-9s %s\n", what, fmt.Sprintf(format, args...))
	}
	fmt.Fprintln(d.Err)
	for _, c := range d.Trial.all() {
		line("cheater", "%s (%s): %s", c.Node, c.Kind.Name, c.Kind.Attempt)
	}
	for _, t := range tries {
		line("tried", "%s", t)
	}
	for _, s := range l.lines {
		line("ledger", "%s", s)
	}
	if len(l.lines) == 0 {
		line("ledger", "nothing: every attempt was refused before it got there")
	}
	line("by design", "%s", d.Trial.Kind.Noticed)
	line("doctor", "%s", d.Trial.Kind.Doctor)
	line("exit code", "%d: %s", code, code)
	line("answer", "%s", right.says)
}

func (t *trial) unread(what string, err error) error {
	return &cli.Error{Code: cli.Unexpected, What: fmt.Sprintf("demo --cheat %s: read %s", t.Cheat, what), Cause: err.Error(),
		Next: "the same with --keep DIR, then read DIR/logs", Err: err}
}

// judge is an error unless the cheat ended as it must.
func (t *trial) judge(l *findings, code cli.Code, right compared) error {
	var wrong []string
	if code != t.Kind.Code && (code != cli.Partial || !l.lostAll(t.Cheat)) {
		wrong = append(wrong, fmt.Sprintf("the question ended with exit code %d, not %d", code, t.Kind.Code))
	}
	if right.wrong {
		wrong = append(wrong, "the doctor was shown a wrong answer")
	}
	for _, c := range t.all() {
		if !l.caught(c) {
			wrong = append(wrong, c.Node+" was not caught")
		}
	}
	if len(wrong) == 0 {
		return nil
	}
	return &cli.Error{Code: cli.Unexpected, What: fmt.Sprintf("demo --cheat %s: %s", t.Cheat, strings.Join(wrong, ", ")),
		Cause: "a check does not do what docs/cheats.md says, or the machine was too slow", Next: "the same with --keep DIR, then read DIR/logs"}
}
