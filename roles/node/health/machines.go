package health

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node"
)

// Machines says whose keys would die with their disk. Its methods accept nil, which is that of a ward, of a cluster
// without an issuer, and of any caller but an operator.
type Machines struct {
	Unprotected []UnprotectedMachine `json:"unprotected,omitempty"`
	Unknown     string        `json:"unknown,omitempty"` // why the issuer has not said
}

// UnprotectedMachine is a machine of which no other holds the present keys.
type UnprotectedMachine struct {
	Machine string   `json:"machine"`
	Nodes   []string `json:"nodes"`  // paths
	Remedy  string   `json:"remedy"` // the command to run on it
}

const machinesKey = "machines"

// AddTo adds the report to the details of the issuer's status.
func (m Machines) AddTo(detail map[string]string) {
	text, _ := json.Marshal(m) // it has only strings
	detail[machinesKey] = string(text)
}

// askMachines returns the issuer's report on the machines' files.
func askMachines(ctx context.Context, n *node.Node) *Machines {
	if n.Config.Role != config.RoleOperator || !n.Config.Renew.On() || len(n.Cluster.SharedComputer) > 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, pollTimeout)
	defer cancel()
	s, err := n.Issuer().Status(ctx)
	if err != nil {
		return &Machines{Unknown: "the issuer of " + n.Config.Renew.Issuer + " does not answer"}
	}
	var m Machines
	if err := json.Unmarshal([]byte(s.Detail[machinesKey]), &m); err != nil {
		return &Machines{Unknown: "the issuer of " + n.Config.Renew.Issuer + " needs an update"}
	}
	return &m
}

func (u UnprotectedMachine) hasOnlyQueriers() bool {
	return !slices.ContainsFunc(u.Nodes, func(path string) bool { return !strings.HasPrefix(path, config.RoleQuerier+"/") })
}

// err returns an error unless every machine that the recordings depend on is known to be protected. A querier can be
// enrolled again.
func (m *Machines) err() error {
	if m == nil {
		return nil
	}
	if m.Unknown != "" {
		return &cli.Error{Code: cli.Unavailable, What: "it is unknown whether the machines' keys are protected", Cause: m.Unknown, Next: "statnet status on the coordinator"}
	}
	for _, u := range m.Unprotected {
		if !u.hasOnlyQueriers() {
			return &cli.Error{Code: cli.Unavailable, What: "no other machine holds the keys of " + cli.Printable(u.Machine),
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
		lines = append(lines, cli.Printable("UNPROTECTED: no other machine holds the keys of "+u.Machine+". Run there: "+u.Remedy))
	}
	return lines
}
