package issuer

import (
	"strings"
	"testing"

	"statnet/config"
	"statnet/roles/node"
	"statnet/test/must"
	"statnet/wire"
)

func TestOnlyTheTokenOfAVerifierWarnsThatABackupEnds(t *testing.T) {
	for _, tt := range []struct {
		node, backupDir string
		warns           bool
	}{{"verifier/v5", "/mnt/nas", true}, {"verifier/v5", "", false}, {"server/s4", "/mnt/nas", false}} {
		var said strings.Builder
		warnOfVerifier(&said, &node.Node{Config: &config.Node{BackupDir: tt.backupDir}}, wire.JoinRequest{Node: tt.node})
		must.ContainsIf(t, said.String(), "NO BACKUP RESTORES", tt.warns)
	}
}
