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
	"statnet/lab/cheat"
	"statnet/roles/operator/fleet"
	"statnet/roles/operator/provision"
)

// bftVerifiers is the smallest number of verifiers that tolerates one Byzantine
// verifier. With three, one can halt the ledger.
const bftVerifiers = 4

// trial is the attack selected by --cheat.
type trial struct {
	cheat.Cheat
	partner *cheat.Cheat // a second cheater needed to make the attack observable; may be nil
}

// parseTrial parses --cheat and adds verifiers to plan if a verifier is to
// cheat. It returns nil if text is empty.
func parseTrial(text string, plan *Plan, proofs bool) (*trial, error) {
	if text == "" {
		return nil, nil
	}
	if !proofs {
		return nil, usage("--cheat %s: needs proofs, not --proofs=false", text)
	}
	c, err := cheat.Parse(text, plan.nodeIDs(bftVerifiers))
	if err != nil {
		return nil, usage("--cheat %s: %v", text, err)
	}
	if len(plan.Spec.PatientsOf) > 0 && (c.Kind.Name == "patient" || c.Kind.Name == "omit") {
		return nil, usage("--cheat %s: needs a gateway with two patients, so it cannot be combined with --record or --rr", text)
	}
	t := &trial{Cheat: c}
	if c.Kind.Role == config.RoleVerifier {
		plan.Spec.Verifiers = bftVerifiers
	} else if !slices.Contains(plan.nodeIDs(plan.Spec.Verifiers), c.Node) {
		return nil, usage("--cheat %s: the demo cluster has no node %s", text, c.Node)
	}
	if c.Kind.Partner != "" {
		p, err := cheat.Parse(c.Kind.Partner, plan.nodeIDs(bftVerifiers))
		if err != nil {
			return nil, usage("--cheat %s: %v", text, err)
		}
		t.partner = &p
	}
	return t, t.allowExclusion(plan)
}

// allowExclusion lowers the minimum cohort of a plan of recordings to the patients who remain
// without the cheating gateway. Otherwise the query would be refused, which shows nothing of the cheat.
func (t *trial) allowExclusion(plan *Plan) error {
	if len(plan.Spec.PatientsOf) == 0 {
		return nil
	}
	honest := 0
	for i, patients := range plan.Spec.PatientsOf {
		id := fmt.Sprintf("gw-%d", i+1)
		if !slices.ContainsFunc(t.cheaters(), func(c cheat.Cheat) bool { return c.Node == id }) {
			honest += len(patients)
		}
	}
	if honest == 0 && t.Kind.Code == cli.Partial {
		return usage("--cheat %s: needs at least two recordings, so that one remains when the cheater is excluded", t.Cheat)
	}
	policy := plan.Spec.Policy
	plan.Spec.Policy = func(c *config.Cluster) []config.Rule {
		rules := policy(c)
		for i := range rules {
			rules[i].MinCohort = min(rules[i].MinCohort, max(honest, 1))
		}
		return rules
	}
	return nil
}

// nodeIDs returns the IDs of the plan's gateways and servers, and of the given
// number of verifiers.
func (p *Plan) nodeIDs(verifiers int) (out []string) {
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

// cheaters returns the cheater and its partner, if it has one.
func (t *trial) cheaters() []cheat.Cheat {
	if t.partner == nil {
		return []cheat.Cheat{t.Cheat}
	}
	return []cheat.Cheat{t.Cheat, *t.partner}
}

// launch starts the named node, under `statnet cheat` if it is a cheater.
func (t *trial) launch(name string, cmd *exec.Cmd) error {
	for _, c := range t.cheaters() {
		if c.Node == name { // binary, role, --config, FILE
			cmd.Args = append([]string{cmd.Args[0], "cheat", c.String()}, cmd.Args[2:]...)
		}
	}
	return cmd.Start()
}

// runTrial runs the query under attack and reports which node was caught, by
// which check, and whether the result is correct.
func (d *Demo) runTrial(ctx context.Context, f *fleet.Fleet, written *provision.Written) (cli.Code, error) {
	if d.Trial.Kind.Earlier {
		d.Progress("running an earlier query, which all nodes answer honestly")
		quiet := *d
		quiet.Err = io.Discard
		if _, err := quiet.runQuery(ctx, written, io.Discard, "--stat", "mean"); err != nil {
			return cli.Unexpected, err
		}
	}
	a, code, err := d.queryWithCopy(ctx, written)
	if err != nil {
		return code, err
	}
	l, err := readLedger(ctx, written, d.Trial)
	if err != nil {
		return cli.Unexpected, d.Trial.readError("the ledger", err)
	}
	tries := loggedAttempts(f, d.Trial.cheaters())
	f.Stop() // the gateways' stores are read next
	right := comparison{summary: "no result was shown"}
	if a != nil {
		if right, err = compareWithStores(written, l, a); err != nil {
			return cli.Unexpected, d.Trial.readError("the gateways' stores", err)
		}
	}
	d.printTrial(tries, l, code, right)
	return code, d.Trial.checkOutcome(l, code, right)
}

// printTrial prints the attempts, the ledger's findings and the outcome of the
// query.
func (d *Demo) printTrial(tries []string, l *findings, code cli.Code, right comparison) {
	line := func(what, format string, args ...any) {
		fmt.Fprintf(d.Err, "%-9s %s\n", what, fmt.Sprintf(format, args...))
	}
	fmt.Fprintln(d.Err)
	for _, c := range d.Trial.cheaters() {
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
	line("querier", "%s", d.Trial.Kind.Doctor)
	line("exit code", "%d: %s", code, code)
	line("result", "%s", right.summary)
}

func (t *trial) readError(what string, err error) error {
	return &cli.Error{Code: cli.Unexpected, What: fmt.Sprintf("demo --cheat %s: read %s", t.Cheat, what), Cause: err.Error(),
		Next: "run it again with --keep DIR, then read DIR/logs", Err: err}
}

// checkOutcome returns an error unless every cheater was caught, no wrong
// result was shown, and the query ended with the expected exit code.
func (t *trial) checkOutcome(l *findings, code cli.Code, right comparison) error {
	var wrong []string
	if code != t.Kind.Code && (code != cli.Partial || !l.lostWholeWindow(t.Cheat)) {
		wrong = append(wrong, fmt.Sprintf("the query ended with exit code %d, want %d", code, t.Kind.Code))
	}
	if right.wrong {
		wrong = append(wrong, "the querier was shown a wrong result")
	}
	for _, c := range t.cheaters() {
		if !l.caught(c) {
			wrong = append(wrong, c.Node+" was not caught")
		}
	}
	if len(wrong) == 0 {
		return nil
	}
	return &cli.Error{Code: cli.Unexpected, What: fmt.Sprintf("demo --cheat %s: %s", t.Cheat, strings.Join(wrong, ", ")),
		Cause: "a check does not do what docs/cheats.md says, or the machine was too slow", Next: "run it again with --keep DIR, then read DIR/logs"}
}
