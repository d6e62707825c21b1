package health

import (
	"statnet/internal/cli"
	"statnet/roles/node/backup"
	"statnet/roles/node/nodeconfig"
)

// isDenied reports whether the fault in an issuer's report is a lack of permission for the user of its service.
func isDenied(cause backup.Cause, issuer nodeconfig.Service) bool {
	hasOwnUser := nodeconfig.WardOf(issuer.Dir) == nodeconfig.SystemWard
	return hasOwnUser && cause == backup.Denied
}

// accessRemedy says how that user gets at the backup in a folder. Its service sees no home folder, a desktop mounts disks
// for one person only, and chown has no effect on SMB or FAT.
func accessRemedy(dir string, issuer nodeconfig.Service) string {
	user := "statnet-" + issuer.ID
	return "the user " + user + " must be able to write it: mount it with /etc/fstab, not under /home or /media/USER, " +
		"and give an SMB share or a FAT disk the options uid=" + user + ",gid=" + user + "; then: " +
		issuer.Start() + " --backup-to " + cli.QuotePath(dir)
}
