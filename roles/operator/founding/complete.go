package founding

import (
	"io"
	"os"
	"path/filepath"

	"statnet/config"
	"statnet/internal/disk"
	"statnet/roles/node/nodeconfig"
	"statnet/roles/operator/provision"
)

// complete makes the machine's nodes ready to start. One rename ends the founding: that of the draft
// of a ward's folder, or that of a single node's node.yaml.
func (f *Founder) complete(founded provision.Founded) error {
	if f.Machine.HasWardFolder() || f.isLoneStudyGateway() {
		if err := nodeconfig.RememberFile(f.Dir, f.Plan.File); err != nil {
			return err
		}
	}
	for _, n := range f.Machine.Nodes {
		if err := f.completeNode(founded, n); err != nil {
			return err
		}
	}
	if !f.Machine.HasWardFolder() {
		return f.writeBackup()
	}
	if err := f.removeStaleKeys(); err != nil {
		return err
	}
	if err := writeFiles(f.draft(), founded.SharedFiles()); err != nil {
		return err
	}
	if err := disk.WriteFile(filepath.Join(f.Dir, nodeconfig.OriginalFile), f.Plan.text); err != nil {
		return err
	}
	if err := f.writeBackup(); err != nil {
		return err
	}
	if err := disk.SyncTree(f.draft()); err != nil {
		return err
	}
	if err := os.Rename(f.draft(), filepath.Join(f.Dir, nodeconfig.ClusterDir)); err != nil {
		return err
	}
	return disk.SyncDir(f.Dir)
}

// removeStaleKeys removes the keys that an earlier version of the file gave to this machine. It waits
// for the agreement, because until then an edit may be undone, and the first keys would be needed again.
func (f *Founder) removeStaleKeys() error {
	return provision.RemoveOtherKeys(f.draft(), f.Machine.has, f.Machine.Officers, f.Machine.isCoordinator)
}

func (f *Founder) completeNode(founded provision.Founded, n config.Member) error {
	files, err := founded.NodeFiles(n)
	if err != nil {
		return err
	}
	settings := files[provision.NodeFile]
	delete(files, provision.NodeFile)
	if err := writeFiles(f.draftOf(n), files); err != nil {
		return err
	}
	return writeFile(filepath.Join(f.draftOf(n), provision.NodeFile), settings)
}

func writeFiles(dir string, files map[string][]byte) error {
	for name, data := range files {
		if err := writeFile(filepath.Join(dir, name), data); err != nil {
			return err
		}
	}
	return nil
}

// writeFile atomically replaces a file that holds no secret.
func writeFile(file string, data []byte) error {
	return disk.WritePublic(file, func(w io.Writer) error {
		_, err := w.Write(data)
		return err
	})
}
