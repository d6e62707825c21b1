package node

import (
	"log/slog"

	"statnet/config"
)

// OpenForIssuer opens a node that will only call its issuer, which checks the roster itself. Unlike [OpenEnrolled] it never
// fetches the ledger.
func OpenForIssuer(cfg *config.Node, cluster *config.Cluster, genesis []byte, log *slog.Logger) (*Node, error) {
	return open(cfg, cluster, genesis, log)
}
