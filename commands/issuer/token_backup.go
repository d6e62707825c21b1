package issuer

import (
	"fmt"
	"io"
	"strings"

	"statnet/config"
	"statnet/roles/node"
	"statnet/roles/node/backup"
	"statnet/wire"
)

// warnOfVerifier tells the operator of a ward with a backup what a new verifier costs.
func warnOfVerifier(w io.Writer, n *node.Node, j wire.JoinRequest) {
	role, id, _ := strings.Cut(j.Node, "/")
	if role == config.RoleVerifier && n.Config.BackupDir != "" {
		fmt.Fprintln(w, "warning:", backup.VerifierWarning(id))
	}
}
