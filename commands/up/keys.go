package up

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/disk"
	"statnet/roles/node/backup"
	"statnet/roles/node/nodeconfig"
)

// offlineFile is a file that no node needs, and that must not stay on the computer: with the root
// key and the officers' keys, a thief could admit any querier to any patient.
type offlineFile struct {
	from string // relative to the cluster's folder
	to   string // relative to --keys-to
}

func offlineFiles(w *config.Ward) []offlineFile {
	files := []offlineFile{{"ca/root.pem", "ca/root.pem"}, {"ca/root.key", "ca/root.key"}}
	for _, o := range w.Officers {
		files = append(files, offlineFile{"officers/" + o.ID + ".key", o.ID + ".key"})
	}
	return files
}

// checkKeyFolder returns an error unless dir is "" or can take the keys of a new ward.
func checkKeyFolder(dir string, w *config.Ward) error {
	if dir == "" {
		return nil
	}
	if info, err := os.Stat(dir); err != nil || !info.IsDir() { // creating it would leave the keys on this disk
		return cli.Usagef("mount the USB stick there", "--keys-to %s: is not a folder", dir)
	}
	for _, f := range offlineFiles(w) {
		if exists(filepath.Join(dir, f.to)) {
			return cli.Usagef("choose an empty folder", "--keys-to %s: already has %s, which may be another cluster's only copy", dir, f.to)
		}
	}
	return nil
}

// removeOfflineKeys moves the offline files that are still in the ward to dir. Without dir it warns
// of them, unless the recordings are on this computer too. An interrupted move can be repeated.
func (w *ward) removeOfflineKeys(dir string, c *console) error {
	cluster := filepath.Join(w.dir, nodeconfig.ClusterDir)
	left := slices.DeleteFunc(offlineFiles(w.Ward), func(f offlineFile) bool { return !exists(filepath.Join(cluster, f.from)) })
	if len(left) == 0 || dir == "" && w.runsGateways() {
		return nil
	}
	keys, folders, moved := "the officers' keys", w.folder("officers"), "The officers' keys are now in "+dir
	if w.operatorID() == w.Operators[0].ID { // no other machine of a founded cluster ever had the root key
		keys, folders = "the root key and "+keys, w.folder("ca")+" and "+folders
		moved = "The root key is now in " + filepath.Join(dir, "ca") + ", and the officers' keys are in " + dir
	}
	if dir == "" {
		c.warn("%s are still on this computer, in %s. Before real patients are admitted, mount a USB stick and run up with --keys-to /media/usb", keys, folders)
		return nil
	}
	if err := w.moveFiles(left, dir); err != nil {
		return err
	}
	c.print("%s. Give each officer their own, and keep a second copy of each elsewhere.", moved)
	if !w.isJustFounded && backup.OwnMachineFile(w.folder(w.operatorID())).Sealed != nil {
		c.warn("this machine's file still has %s, so the holder of its passphrase can recover them. To prevent that, each officer makes a new key: see \"Replace an officer's key\" in docs/reference/policy.md", keys)
	}
	return nil
}

func (w *ward) moveFiles(files []offlineFile, dir string) error {
	for _, f := range files {
		if err := moveFile(filepath.Join(w.folder(""), f.from), dir, f.to); err != nil {
			return fmt.Errorf("--keys-to %s: keys are still on this computer: move %s: %w", dir, f.from, err)
		}
	}
	return nil
}

// moveFile moves a file to name in dir, which may be on another disk. It overwrites nothing, and
// removes the original only once the copy is durable.
func moveFile(from, dir, name string) error {
	to := filepath.Join(dir, name)
	data, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	if there, err := os.ReadFile(to); !errors.Is(err, fs.ErrNotExist) && !bytes.Equal(there, data) {
		return cmp.Or(err, fmt.Errorf("%s exists and differs", to))
	}
	if _, err := os.Stat(dir); err != nil {
		return err
	}
	if err := cmp.Or(os.MkdirAll(filepath.Dir(to), 0o700), disk.WriteFile(to, data), disk.SyncDir(dir)); err != nil {
		return err
	}
	return os.Remove(from)
}
