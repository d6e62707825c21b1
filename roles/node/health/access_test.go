package health

import (
	"testing"

	"statnet/roles/node/backup"
	"statnet/roles/node/nodeconfig"
	"statnet/test/must"
)

func TestTheRemedyOfADeniedBackupNamesTheMountOptions(t *testing.T) {
	issuer := nodeconfig.Service{Command: "issuer", ID: "op-1", Dir: t.TempDir()}
	must.Contains(t, accessRemedy("/mnt/smb", issuer), "uid=statnet-op-1,gid=statnet-op-1")
	must.Equal(t, isDenied(backup.Report{Fault: "mkdir /mnt/smb/statnet-backup/ledger: permission denied"}.Cause(), issuer), false) // it runs as the operator
}
