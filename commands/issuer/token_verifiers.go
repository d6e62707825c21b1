package issuer

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node"
	"statnet/roles/node/backup"
	"statnet/roles/node/health"
	"statnet/wire"
)

// checkVerifiersCanSign refuses the token of a new verifier while fewer than a quorum of the present ones
// answer, because they must approve it and cosign the handover. If none answers, the cluster may not have
// been started, and it leaves the judgement to the approval.
func checkVerifiersCanSign(ctx context.Context, n *node.Node, j wire.JoinRequest) error {
	if !strings.HasPrefix(j.Node, config.RoleVerifier+"/") {
		return nil
	}
	all := slices.DeleteFunc(health.Of(ctx, n).Nodes, func(v health.Node) bool { return v.Role != config.RoleVerifier })
	lost := slices.DeleteFunc(slices.Clone(all), func(v health.Node) bool { return !v.IsUnreachable() })
	isListed := slices.ContainsFunc(all, func(v health.Node) bool { return v.Path == j.Node }) // it only needs a certificate
	if isListed || len(lost) == 0 || len(lost) == len(all) {
		return nil
	}
	quorum := n.Cluster.Q() // if the ledger cannot be read
	_ = n.ReadWithin(ctx, issuerWait, func(f *chain.Follower) error {
		f.View(func(s *fsm.State) { quorum = s.Cluster().Q() })
		return nil
	})
	if len(all)-len(lost) >= quorum {
		return nil
	}
	var ids []string
	for _, v := range lost {
		ids = append(ids, v.ID())
	}
	return &cli.Error{Code: cli.Unavailable, What: "the verifiers cannot be changed while " + node.ListIDs(ids) + " cannot be reached",
		Cause: fmt.Sprintf("%d of the %d present verifiers must sign the change, and only %d answer", quorum, len(all), len(all)-len(lost)),
		Next:  lost[0].Remedy}
}

// warnOfVerifier tells the operator of a ward with a backup what a new verifier costs.
func warnOfVerifier(w io.Writer, n *node.Node, j wire.JoinRequest) {
	role, id, _ := strings.Cut(j.Node, "/")
	if role == config.RoleVerifier && n.Config.BackupDir != "" {
		fmt.Fprintln(w, "warning:", backup.VerifierWarning(id))
	}
}
