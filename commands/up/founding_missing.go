package up

import (
	"context"
	"strings"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node/clock"
	"statnet/roles/node/health"
	"statnet/roles/node/nodeconfig"
	"statnet/roles/operator/founding"
)

// missingNodes lists the nodes that the founding put on this machine, and whose folders are gone.
func (w *ward) missingNodes() (missing []localNode) {
	for _, n := range founding.NodesIn(w.dir) {
		if n.Role != config.RoleQuerier && !exists(w.file(n.ID)) {
			missing = append(missing, localNode{n.Role, n.ID, n.Path()})
		}
	}
	return missing
}

// explainMissing says how a node of [ward.missingNodes] comes back.
func (w *ward) explainMissing(n localNode) *cli.Error {
	next := "put the folder back, but never an older copy; or restore it from this machine's file: " + nodeconfig.UpWith(w.dir, "--restore FILE")
	return &cli.Error{Code: cli.Usage, What: n.path + " belongs on this machine, but " + w.file(n.id) + " is missing",
		Cause: "its folder was moved or lost", Next: next}
}

// checkOperator refuses a founded machine without the operator as whom up follows the ledger.
func (w *ward) checkOperator() error {
	for _, n := range w.missingNodes() {
		if n.command == config.RoleOperator && !exists(w.operatorFile()) {
			return w.explainMissing(n)
		}
	}
	return nil
}

// warnOfMissingNodes names the missing nodes that are still in the roster.
func (w *ward) warnOfMissingNodes(r *roster, c *console) {
	listed, _ := r.split(w.missingNodes())
	for _, n := range listed {
		missing := w.explainMissing(n)
		c.warn("%s\n  %s", missing.What, missing.Next)
	}
}

// awaitQuorums returns once enough verifiers and servers run for a query.
func (r *roster) awaitQuorums(ctx context.Context, c *console) error {
	awaited := func(ctx context.Context) string {
		return describeShortfall(r.cluster(), health.Of(ctx, r.operator).Nodes)
	}
	defer c.showWait(ctx, awaited)()
	for awaited(ctx) != "" {
		if !clock.Sleep(ctx, pollInterval) {
			return ctx.Err()
		}
	}
	return nil
}

// describeShortfall names the unreachable nodes of each role that has too few for a query, or returns "".
func describeShortfall(c *config.Cluster, nodes []health.Node) string {
	spare := map[string]int{config.RoleVerifier: c.N() - c.Ledger.Quorum, config.RoleServer: len(c.Servers) - c.Decryption.Threshold}
	var awaited []string
	for _, role := range []string{config.RoleVerifier, config.RoleServer} {
		var down []string
		for _, n := range nodes {
			if n.Role == role && n.IsUnreachable() {
				down = append(down, n.ID())
			}
		}
		if len(down) > spare[role] {
			awaited = append(awaited, down...)
		}
	}
	if len(awaited) == 0 {
		return ""
	}
	return strings.Join(awaited, ", ") + ", because too few nodes run for a query"
}
