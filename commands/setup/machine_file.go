package setup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"strings"

	"statnet/config"
	"statnet/roles/node"
	"statnet/roles/node/backup"
	"statnet/roles/node/nodeconfig"
	"statnet/roles/operator/founding"
)

// protectMachine makes sure that another machine holds the keys of this one, and that its gateways deposit. It seals a new
// machine's file under the passphrase, which the caller has printed.
func protectMachine(ctx context.Context, s *nodeconfig.Setup, passphrase backup.Secret, out io.Writer) error {
	machine := founding.SealableAt(s.Node, s.Cluster)
	if len(machine.Nodes) == 0 {
		return nil
	}
	var begun []depositPlan
	for _, n := range machine.Nodes {
		if n.Role != config.RoleGateway || n.ID == s.Node.ID {
			continue
		}
		plan := planDeposits(ctx, &nodeconfig.Setup{Node: n, Cluster: s.Cluster, Genesis: s.Genesis})
		if err := plan.begin(); err != nil {
			return err
		}
		switch begun = append(begun, plan); {
		case plan.keyFile != "":
			fmt.Fprintf(out, "%s now deposits its recordings on another machine, encrypted.\n", n.ID)
		case plan.note != opensRecordings:
			fmt.Fprint(out, strings.Replace(plan.note, "this gateway", n.ID, 1))
		}
	}
	if err := machine.Seal(passphrase); err != nil {
		for _, plan := range begun {
			err = errors.Join(err, plan.undo())
		}
		return err
	}
	fmt.Fprintf(out, "This passphrase now also opens the machine's file. %s\n", machine.Remedy())
	ctx, cancel := context.WithTimeout(ctx, wardWait)
	defer cancel()
	unsent := handOn(ctx, machine.Nodes[0], s)
	for _, n := range machine.Nodes[1:] {
		_ = handOn(ctx, n, s) // it replaces the copy under that node's name; the node may have left the roster
	}
	switch {
	case unsent != nil:
		fmt.Fprintf(out, "note: no other machine has confirmed that it holds that file (%v). The node tries again while it runs\n", unsent)
	case machine.Nodes[0].Issuer.On():
		fmt.Fprintln(out, "note: the other machines fetch that file within a minute, which statnet status confirms")
	}
	return nil
}

func handOn(ctx context.Context, carrier *config.Node, s *nodeconfig.Setup) error {
	n, err := node.OpenForIssuer(carrier, s.Cluster, s.Genesis, slog.New(slog.DiscardHandler))
	if err != nil {
		return err
	}
	defer n.Close()
	return n.ExchangeMachineFiles(ctx)
}
