package up

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"statnet/internal/backup"
	"statnet/internal/disk"
)

// backupDropIn adds the backup, and nothing else, to what the issuer's service may write. deploy/deb/postrm removes it.
const backupDropIn = "/etc/systemd/system/statnet-ward-issuer@.service.d/backup.conf"

// dropInFor returns its text. The minus sign lets the issuer start while the disk is absent.
func dropInFor(chosen string) string {
	path := strings.NewReplacer(`\`, `\\`, `"`, `\"`, "%", "%%").Replace(backup.FolderIn(chosen))
	return fmt.Sprintf("# Written by statnet up.\n[Service]\nReadWritePaths=\"-%s\"\n", path)
}

// admitIssuerToBackup lets the issuer's service write the backup. It stops the service if that needs a new sandbox, as it
// does when the operator names the folder, which may be on a disk that was mounted since.
func (w *ward) admitIssuerToBackup(o options) error {
	chosen, id := w.backupDir(), w.Operators[0].ID
	if chosen == "" {
		return nil
	}
	isNamed := o.backupTo != "" || o.restore != ""
	if was, _ := os.ReadFile(backupDropIn); string(was) == dropInFor(chosen) && !isNamed {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(backupDropIn), 0o755); err != nil {
		return err
	}
	err := disk.WritePublic(backupDropIn, func(w io.Writer) error {
		_, err := io.WriteString(w, dropInFor(chosen))
		return err
	})
	if err := errors.Join(err, runTool("systemctl", "daemon-reload"), runTool("systemctl", "stop", unitOf("issuer", id))); err != nil {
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
