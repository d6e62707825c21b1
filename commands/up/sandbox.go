package up

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"statnet/internal/disk"
	"statnet/roles/node/backup"
	"statnet/roles/node/nodeconfig"
)

// The drop-ins of the ward's issuer. deploy/deb/postinst and deploy/deb/postrm name them too.
const (
	issuerDropIns = "/etc/systemd/system/statnet-ward-issuer@.service.d"

	// sandboxDropIn exists while the ward has a backup. Its name sorts after common.conf, which it overrides.
	sandboxDropIn = "with-backup.conf"

	// bindMountDropIn is what 0.6 wrote instead. It names the backup, which systemd then mounts into the
	// sandbox. That mount outlives its disk, and the issuer cannot start while the NAS fails.
	bindMountDropIn = "backup.conf"
)

// systemFolders are read-only under ProtectSystem=full.
var systemFolders = []string{"/usr/", "/boot/", "/efi/", "/etc/"}

// sandboxFor returns the text of sandboxDropIn, or "" if no folder is chosen. It does not name the folder, so the issuer
// sees whatever is mounted there now. File permissions confine the issuer, and its own keys and node.yaml stay read-only.
func sandboxFor(chosen string) string {
	if chosen == "" {
		return ""
	}
	protection := "full"
	if slices.ContainsFunc(systemFolders, func(dir string) bool { return strings.HasPrefix(chosen+"/", dir) }) {
		protection = "no"
	}
	return fmt.Sprintf("# Written by statnet, because the ward has a backup.\n[Service]\nProtectSystem=%s\nReadOnlyPaths=%s/%s\n",
		protection, nodeconfig.SystemWard, nodeconfig.ClusterDir)
}

// setDropIn gives a drop-in its text, or removes it for "". It reports whether that was a change.
func setDropIn(file, text string) (isChanged bool, err error) {
	if was, _ := os.ReadFile(file); string(was) == text {
		return false, nil
	}
	if text == "" {
		return true, os.Remove(file)
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return false, err
	}
	return true, disk.WritePublic(file, func(w io.Writer) error {
		_, err := io.WriteString(w, text)
		return err
	})
}

// writeSandbox adapts the drop-ins in dir to the chosen folder, and reports whether they have changed.
func writeSandbox(dir, chosen string) (isChanged bool, err error) {
	isWritten, err := setDropIn(filepath.Join(dir, sandboxDropIn), sandboxFor(chosen))
	if err != nil {
		return false, err
	}
	isRemoved, err := setDropIn(filepath.Join(dir, bindMountDropIn), "")
	return isWritten || isRemoved, err
}

// admitIssuerToBackup lets the issuer's service write the backup. It stops the service if that needs a new sandbox, and
// when the operator names the folder, because the issuer may hang on the former one. Only then does it touch the folder,
// so that a NAS that hangs delays no other start.
func (w *ward) admitIssuerToBackup(o options) error {
	chosen, id := w.backupDir(), w.Operators[0].ID
	isNamed := chosen != "" && cmp.Or(o.backupTo, o.restore) != ""
	isChanged, err := writeSandbox(issuerDropIns, chosen)
	if isChanged || isNamed {
		err = errors.Join(err, runTool("systemctl", "daemon-reload"), runTool("systemctl", "stop", unitOf("issuer", id)))
	}
	if err != nil || !isNamed {
		return err
	}
	if err := checkAnswers(chosen); err != nil {
		return err
	}
	if err := handAllToUser(backup.FolderIn(chosen), userPrefix+id); err != nil {
		return fmt.Errorf("the user %s%s must be able to write %s: %w", userPrefix, id, backup.FolderIn(chosen), err)
	}
	return nil
}

// handAllToUser gives a backup to a user, whose id may have been another one on the former computer.
func handAllToUser(dir, name string) error {
	uid, gid, err := lookUpUser(name)
	if err != nil {
		return err
	}
	if info, err := os.Lstat(dir); err != nil || !info.IsDir() {
		return cmp.Or(err, errors.New("it is not a folder"))
	}
	root, err := os.OpenRoot(dir) // the NAS could replace a directory with a link meanwhile
	if err != nil {
		return err
	}
	defer root.Close()
	return fs.WalkDir(root.FS(), ".", func(path string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		return root.Lchown(path, uid, gid)
	})
}
