package health

import (
	"testing"

	"statnet/roles/node/nodeconfig"
	"statnet/test/must"
)

func TestTheRemedyOfADeniedBackupNamesTheMountOptions(t *testing.T) {
	issuer := nodeconfig.Service{Command: "issuer", ID: "op-1", Dir: t.TempDir()}
	must.Contains(t, accessRemedy("/mnt/smb", issuer), "uid=statnet-op-1,gid=statnet-op-1")
	must.Equal(t, isDenied("mkdir /mnt/smb/statnet-backup/ledger: permission denied", issuer), false) // it runs as the operator
}
