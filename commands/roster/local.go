package roster

import (
	"context"
	"path/filepath"
	"slices"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node"
	"statnet/roles/node/nodeconfig"
)

// approveAs approves one change as the node n, if the change has this fingerprint.
type approveAs func(n *node.Node, fingerprint string, officerKeys []string) (*Outcome, error)

// approveLocally approves a change as the operator, and then as each server or verifier on the
// shared computer whose approval is missing. Each signs as it would on a machine of its own, and
// only the change that the first one signed.
func approveLocally(ctx context.Context, operator *node.Node, as approveAs, fingerprint string, officerKeys []string) (*Outcome, error) {
	local, err := sharedMembers(ctx, operator)
	if err != nil {
		return nil, err
	}
	out, err := as(operator, fingerprint, officerKeys)
	if cli.CodeOf(err) == cli.NotAuthorised { // only verifiers approve a verifier
		out = nil
	} else if err != nil {
		return nil, err
	}
	for _, m := range local {
		if out == nil && m.Role != config.RoleVerifier || out != nil && !out.awaits(m.Path()) {
			continue
		}
		if out != nil {
			fingerprint = out.Fingerprint
		}
		next, nextErr := approveInFolder(filepath.Join(filepath.Dir(operator.Config.Dir), m.ID), operator, as, fingerprint)
		if out == nil && cli.CodeOf(nextErr) == cli.NotAuthorised {
			return nil, err // the change is the operator's after all
		}
		if out, err = next, nextErr; err != nil {
			return nil, err
		}
	}
	return out, err
}

// sharedMembers returns the members of the roster in force that run on the shared computer.
func sharedMembers(ctx context.Context, n *node.Node) (local []config.Member, err error) {
	if n.Config.Role != config.RoleOperator || len(n.Cluster.SharedComputer) == 0 {
		return nil, cli.Usagef("the same command without --local", "--local: is for the operator of a ward that statnet up runs on this computer")
	}
	err = ledgerOf(n).view(ctx, func(s *fsm.State) error {
		local = slices.DeleteFunc(s.Cluster().Members(), func(m config.Member) bool { return !slices.Contains(n.Cluster.SharedComputer, m.Path()) })
		return nil
	})
	return local, err
}

// approveInFolder approves as the node in dir, which belongs to the operator's cluster.
func approveInFolder(dir string, operator *node.Node, as approveAs, fingerprint string) (*Outcome, error) {
	file := filepath.Join(dir, "node.yaml")
	cfg, err := config.ReadNode(file)
	if err != nil {
		return nil, nodeconfig.Explain("--local: read "+file, file, err)
	}
	n, err := node.Open(cfg, operator.Cluster, operator.Genesis, operator.Log)
	if err != nil {
		return nil, nodeconfig.Explain("--local: open "+cfg.Path(), file, err)
	}
	defer n.Close()
	n.ShareCopyOf(operator)
	return as(n, fingerprint, nil)
}

// awaits reports whether the change still needs an approval that the member at path can give.
func (o Outcome) awaits(path string) bool {
	return o.Leaf == nil && slices.ContainsFunc(o.Missing, func(m Missing) bool { return slices.Contains(m.Of, path) })
}
