package founding

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"statnet/chain"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node/nodeconfig"
	"statnet/roles/operator/provision"
)

// confirm dates the recordings, describes a cluster that has passed [Founder.check], and returns nil if
// the administrator agrees to it.
func (f *Founder) confirm(ctx context.Context, founded provision.Founded) error {
	if err := f.recordings.Date(founded.Created, f.Now()); err != nil {
		return err
	}
	for _, line := range f.describe(founded.Cluster) {
		f.print(line)
	}
	f.print("fingerprint  " + f.Plan.fingerprint(founded.Genesis))
	f.print("Compare it with every other party directly, not through the coordinator. Type yes to start.")
	if cli.IsConfirmed(ctx, f.In) {
		return nil
	}
	return cmp.Or[error](ctx.Err(), &cli.Error{Code: cli.Usage, What: "found " + founded.Cluster.Name + ": the fingerprint was not confirmed",
		Cause: "no node of this machine starts until its administrator has typed yes",
		Next:  "repeat the command to be asked again; if the fingerprints differ, every machine begins again with a new --dir"})
}

// describe says who can do what in the cluster.
func (f *Founder) describe(c *config.Cluster) []string {
	lines := []string{
		fmt.Sprintf("%s is as %s describes it, and has this machine's keys.", c.Name, f.Plan.File),
		fmt.Sprintf("%d of %d servers can decrypt. %d of %d operators can change the roster, and %d of %d officers the policy.",
			c.Decryption.Threshold, len(c.Servers), c.Approvals.Operators, len(c.Operators), c.Approvals.Officers, len(c.Officers)),
	}
	if f.Machine.Count(config.RoleGateway) > 0 {
		lines = append(lines, c.AccessWarning())
	}
	lines = append(lines, f.describeHolders(c)...)
	switch {
	case c.Q() == c.N() && !chain.AllowsReturn(c.N(), c.F(), c.Q()):
		lines = append(lines, "With so few verifiers, all must run, and the cluster ends if one loses its disk.")
	case c.Q() == c.N():
		lines = append(lines, fmt.Sprintf("All %d verifiers must run. If one loses its disk, queries stop until it is restored.", c.N()))
	default:
		lines = append(lines, fmt.Sprintf("%d of %d verifiers must run.", c.Q(), c.N()))
	}
	if len(c.Operators) > 1 && c.Approvals.Operators == len(c.Operators) {
		lines = append(lines, "Every operator must sign, so the roster can never change again if one loses its key and has no backup.")
	}
	for _, m := range f.Plan.Machines {
		if powers := m.powersIn(c); len(powers) > 0 {
			lines = append(lines, fmt.Sprintf("%s alone can %s.", m.Name, strings.Join(powers, ", and can ")))
		}
	}
	if f.Plan.Ward.Proofs != config.CeremonyAuto {
		lines = append(lines, "Proofs are off, so a dishonest gateway or server can falsify a result unnoticed.")
	}
	return lines
}

// describeHolders says which machines will hold encrypted copies of this one's keys and recordings, and whose recordings
// this one will hold.
func (f *Founder) describeHolders(c *config.Cluster) []string {
	coordinator := f.Plan.Machines[0]
	keyHolder := coordinator.Name
	if f.Machine.isCoordinator {
		keyHolder = "Every other machine"
	}
	lines := []string{keyHolder + " will hold this machine's keys, encrypted under a passphrase that only you are shown."}
	var held []string
	for _, g := range f.Plan.Ward.Gateways {
		holder := f.Plan.holderOf(g.ID, c)
		switch isOwn := f.Machine.has(g.ID); {
		case isOwn && (holder.has(g.ID) || !g.Deposits.On()):
			lines = append(lines, "No other machine will hold the recordings of "+g.ID+", which would be lost with this disk.")
		case isOwn:
			lines = append(lines, holder.Name+" will hold the recordings of "+g.ID+", encrypted under a key that it never gets. To prevent that, add deposits: false to the gateway in every copy of the file, and begin again.")
		case holder.Name == f.Machine.Name && g.Deposits.On():
			held = append(held, g.ID)
		}
	}
	if len(held) > 0 {
		lines = append(lines, "This machine will hold the encrypted recordings of "+strings.Join(held, ", ")+".")
	}
	return lines
}

// holderOf returns the machine that will hold a gateway's deposits. That is its own if there is no other holder.
func (p *Plan) holderOf(gateway string, c *config.Cluster) (holder Machine) {
	issuer := p.Ward.Operators[0]
	placement := nodeconfig.Placement{Issuer: config.Renew{Issuer: issuer.ID, Address: issuer.Address}, Verifiers: c.Verifiers}
	for _, n := range placement.Holders(p.Machines[0].has(gateway)) {
		holder = p.Machines[slices.IndexFunc(p.Machines, func(m Machine) bool { return m.has(n.ID) })]
		if !holder.has(gateway) {
			break
		}
	}
	return holder
}

// powersIn returns what the machine's administrator can do without any other party.
func (m Machine) powersIn(c *config.Cluster) (powers []string) {
	if m.Count(config.RoleServer) >= c.Decryption.Threshold {
		powers = append(powers, "decrypt every gateway's sums")
	}
	if m.Count(config.RoleOperator) >= c.Approvals.Operators {
		powers = append(powers, "change the roster")
	}
	if len(m.Officers) >= c.Approvals.Officers {
		powers = append(powers, "grant access to any patient")
	}
	if m.Count(config.RoleVerifier) >= 2*c.Q()-c.N() { // the least that two quorums share
		powers = append(powers, "fork the ledger")
	}
	return powers
}
