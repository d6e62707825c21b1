package health

import (
	"context"
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"

	"statnet/chain"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node"
	"statnet/roles/node/backup"
	"statnet/roles/node/nodeconfig"
	"statnet/wire"
)

// Machines says whose keys would die with their disk. Its methods accept nil, which is that of a ward, of a cluster
// without an issuer or on one computer, and of any caller but an operator.
type Machines struct {
	Unprotected []UnprotectedMachine `json:"unprotected,omitempty"`
	Unknown     string               `json:"unknown,omitempty"` // why the issuer has not said

	all []HeldMachine
}

// UnprotectedMachine is a machine of which no other holds the present keys, or the present choice about deposits.
type UnprotectedMachine struct {
	Machine string   `json:"machine"`
	Nodes   []string `json:"nodes"`  // paths
	Remedy  string   `json:"remedy"` // the command to run on it
}

// MachinesKey names, among the details of an issuer's status, a JSON list with a [HeldMachine] for each machine.
const MachinesKey = "machines"

// HeldMachine is what an issuer knows of a machine's file.
type HeldMachine struct {
	UnprotectedMachine
	IsHeld   bool     `json:"held"`                // by another machine, with the keys of the roster
	OptedOut []string `json:"opted_out,omitempty"` // the paths of the gateways that have deposits: false in that file
}

// askHolder asks the issuer of an operator what it holds of the other machines, unless the cluster needs no backup at all.
func (c *Cluster) askHolder(ctx context.Context, n *node.Node, issuer string) {
	isFounded := c.wardDir != "" && nodeconfig.IsFounded(filepath.Dir(c.wardDir))
	if !n.Config.Renew.On() || !c.needsBackup() && (!isFounded || c.isOnOneComputer()) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, pollTimeout)
	defer cancel()
	s, err := n.Issuer().Status(ctx)
	if err == nil {
		c.noteHeld(issuer, backup.ReportIn(s.Detail))
	}
	if len(c.shared) > 0 {
		return
	}
	c.Machines = &Machines{}
	if err != nil {
		c.Machines.Unknown = "the issuer of " + n.Config.Renew.Issuer + " does not answer"
	} else if json.Unmarshal([]byte(s.Detail[MachinesKey]), &c.Machines.all) != nil {
		c.Machines.Unknown = "the issuer of " + n.Config.Renew.Issuer + " does not list them"
	}
	c.judgeMachines()
	if now := n.Live(); !chain.AllowsReturn(now.N(), now.F(), now.Q()) {
		c.depositNotes = append(c.depositNotes, "UNPROTECTED: no verifier could return after the loss of its disk, which would end the cluster. Add verifiers until there are three.")
	}
}

// judgeMachines lists the machines that a restore would not bring back as they are.
func (c *Cluster) judgeMachines() {
	gateways := c.gateways()
	for _, m := range c.Machines.all {
		differs := func(g Node) bool {
			isKnown := g.Running() && slices.Contains(m.Nodes, g.Path)
			return isKnown && (g.protection.State == wire.ProtectionOff) != slices.Contains(m.OptedOut, g.Path)
		}
		if !m.IsHeld || slices.ContainsFunc(gateways, differs) {
			c.Machines.Unprotected = append(c.Machines.Unprotected, m.UnprotectedMachine)
		}
	}
}

// backupCommandOf returns the command that protects the machine of a node.
func (m *Machines) backupCommandOf(path string) string {
	if m != nil {
		for _, u := range m.all {
			if slices.Contains(u.Nodes, path) {
				return cli.Printable(u.Remedy)
			}
		}
	}
	return "sudo statnet backup FILE"
}

func (u UnprotectedMachine) hasOnlyQueriers() bool {
	return !slices.ContainsFunc(u.Nodes, func(path string) bool { return !strings.HasPrefix(path, config.RoleQuerier+"/") })
}

// MachinesErr returns an error unless every machine that real recordings depend on is known to be protected. A querier
// can be enrolled again.
func (c *Cluster) MachinesErr() error {
	m := c.Machines
	if m == nil || !c.needsBackup() {
		return nil
	}
	if m.Unknown != "" {
		return &cli.Error{Code: cli.Unavailable, What: "it is unknown whether the machines' keys are protected", Cause: m.Unknown, Next: "statnet status on the coordinator"}
	}
	for _, u := range m.Unprotected {
		if !u.hasOnlyQueriers() {
			return &cli.Error{Code: cli.Unavailable, What: "no other machine holds the present keys and settings of " + cli.Printable(u.Machine),
				Cause: "they would die with its disk", Next: "on that machine: " + cli.Printable(u.Remedy)}
		}
	}
	return nil
}

func (m *Machines) notes() (lines []string) {
	if m == nil {
		return nil
	}
	if m.Unknown != "" {
		return []string{"It is unknown whether the machines' keys are protected, because " + m.Unknown + "."}
	}
	for _, u := range m.Unprotected {
		lines = append(lines, cli.Printable("UNPROTECTED: no other machine holds the present keys and settings of "+u.Machine+". Run there: "+u.Remedy))
	}
	return lines
}
