package up

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"statnet/chain"
	"statnet/config"
	"statnet/crypto/pki"
	"statnet/internal/cli"
	"statnet/internal/disk"
	"statnet/roles/node"
	"statnet/roles/node/backup"
	"statnet/roles/node/nodeconfig"
	"statnet/roles/operator/provision"
)

// saveKeys replaces the archive of keys in the backup.
func (w *ward) saveKeys(folder backup.Folder, passphrase backup.Secret) error {
	dir, err := filepath.Abs(w.dir)
	if err != nil {
		return err
	}
	cluster := filepath.Join(dir, nodeconfig.ClusterDir)
	paths := []string{filepath.Join(dir, originalFile), filepath.Join(cluster, provision.WardFile),
		filepath.Join(cluster, provision.ClusterFile), filepath.Join(cluster, provision.GenesisFile), filepath.Join(cluster, nodeconfig.ResearchMark)}
	for _, local := range w.localNodes() {
		if local.command == config.RoleGateway || !exists(w.folder(local.id)) { // the operator may delete a replaced node
			continue
		}
		n, err := config.ReadNode(filepath.Join(cluster, local.id, provision.NodeFile))
		if err != nil {
			return fmt.Errorf("back up the keys of %s: %w", local.path, err)
		}
		if err := checkKeysOf(n); err != nil {
			return err
		}
		paths = append(append(paths, backup.KeyFilesOf(n)...), filepath.Join(n.DataDir, pki.RenewedFile), filepath.Join(n.DataDir, chain.InstanceFile))
		if n.Issuer.On() {
			paths = append(paths, filepath.Join(n.Dir, backup.KeyFile))
		}
	}
	var files []backup.File
	for _, path := range slices.DeleteFunc(paths, func(path string) bool { return !exists(path) }) {
		name, err := filepath.Rel(dir, path)
		if err != nil || !filepath.IsLocal(name) {
			return fmt.Errorf("back up %s: it is not in the ward's folder", path)
		}
		files = append(files, backup.File{Name: name, Path: path})
	}
	return folder.WriteKeys(passphrase, files)
}

// checkKeysOf refuses the damaged or incomplete identity of a node, which would replace the intact one in the backup.
func checkKeysOf(n *config.Node) error {
	if err := node.CheckKeys(n); err != nil {
		return &cli.Error{Code: cli.Unavailable, What: "the keys are not saved in the backup, because those of " + n.Path() + " are damaged", Cause: err.Error(), Err: err,
			Next: nodeconfig.Sudo(nodeconfig.WardOf(n.Dir)) + "statnet doctor --config " + cli.QuotePath(n.File) + " prints the steps; if that node has left the roster, delete its folder"}
	}
	return nil
}

// explainPassphrase adds the remedy to an error that means that the ward's copy of the passphrase has changed.
func (w *ward) explainPassphrase(chosen string, err error) error {
	file, up := filepath.Join(w.dir, passphraseFile), nodeconfig.UpCommand(w.dir)
	damage, isDamage := errors.AsType[*disk.DamageError](err)
	isUnreadable := isDamage && damage.File == file
	if !isUnreadable && !errors.Is(err, backup.ErrOtherPassphrase) {
		return err
	}
	return &cli.Error{Code: cli.Unavailable, What: "the keys are not saved in " + chosen + ", because " + file + " has changed", Cause: err.Error(), Err: err,
		Next: "copy the passphrase from the paper into that file, and run " + up + " --backup-to " + cli.QuotePath(chosen) +
			". If the paper is lost, delete the file and choose a new folder: " + up + " --backup-to NEW-DIR"}
}
