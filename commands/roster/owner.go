package roster

import (
	"os"
	"strconv"
)

// giveToInvoker gives a file that was written under sudo to the user who typed the command, who
// must be able to pass it on. It is a convenience: if it fails, root still has the file.
func giveToInvoker(path string) {
	uid, errUID := strconv.Atoi(os.Getenv("SUDO_UID"))
	gid, errGID := strconv.Atoi(os.Getenv("SUDO_GID"))
	if os.Geteuid() == 0 && errUID == nil && errGID == nil {
		_ = os.Lchown(path, uid, gid)
	}
}
