package setup

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"github.com/spf13/cobra"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/disk"
	"statnet/internal/node/nodeconfig"
)

// backupCommand returns `statnet backup`, which saves a node's identity and configuration.
func backupCommand() *cobra.Command {
	return &cobra.Command{
		Use: "backup FILE", Short: "Write a node's keys and configuration to an encrypted file",
		Long: `Writes a node's keys, certificate, node.yaml and cluster.yaml to one encrypted
file, from which the node can be restored after the loss of its disk. The
passphrase is generated and shown once.

The backup omits the node's data, because an old copy would contradict the ledger.
It also omits the keys of paired patches, which belong to one adapter: a new
Raspberry Pi pairs each patch again.

Make a backup after setting up a node, and again after changing node.yaml.`,
		Example: "  sudo statnet backup /media/usb/gw-1.age",
		Args:    cli.Exactly[*cobra.Command](1, "FILE", "statnet backup gw-1.age"),
		RunE: func(cmd *cobra.Command, args []string) error {
			s, err := nodeconfig.Load(cmd.Flags())
			if err != nil {
				return err
			}
			if err := refuseVerifier(s.Node); err != nil {
				return err
			}
			if file := fileOutsideFolder(s.Node); file != "" {
				return cli.Usagef("move it into "+s.Node.Dir+" and update its path in node.yaml", "backup %s: %s is not in the node's folder", s.Node.Path(), file)
			}
			file, err := os.OpenFile(args[0], os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
			if errors.Is(err, fs.ErrExist) {
				return cli.Usagef("statnet backup another-name.age", "%s already exists", args[0])
			}
			if err != nil {
				return err
			}
			passphrase := newPassphrase()
			if err := errors.Join(writeBackup(file, passphrase, s.Node), file.Sync(), file.Close(), disk.LikeFolder(args[0])); err != nil {
				return errors.Join(err, os.Remove(args[0]))
			}
			_, err = fmt.Fprintf(cmd.OutOrStdout(), "%s holds the identity of %s\npassphrase: %s\nWrite it down, and keep it apart from the file: it is stored nowhere.\n%s",
				args[0], s.Node.Path(), passphrase, pairingNotes(s.Node))
			return err
		},
	}
}

// restoreCommand returns `statnet restore`, which installs a node from its backup.
func restoreCommand() *cobra.Command {
	return &cobra.Command{
		Use: "restore FILE", Short: "Restore a node from its backup on this machine",
		Long: `Decrypts a backup and installs the node as statnet install would. The passphrase is
read from standard input. The old machine must be stopped: the cluster refuses a
second machine with the same identity.`,
		Example: "  sudo statnet restore /media/usb/gw-1.age && sudo systemctl enable --now statnet-gateway",
		Args:    cli.Exactly[*cobra.Command](1, "FILE", "statnet restore gw-1.age"),
		RunE: func(cmd *cobra.Command, args []string) error {
			to, err := defaultTarget()
			if err != nil {
				return err
			}
			n, err := restore(cmd, args[0], to)
			if err != nil {
				return err
			}
			if err := printInstalled(cmd, n, to); err != nil {
				return err
			}
			_, err = fmt.Fprintf(cmd.OutOrStdout(), "note: %s\n%s", describeLoss(n.Role), pairingNotes(n))
			return err
		},
	}
}

func restore(cmd *cobra.Command, file string, to target) (*config.Node, error) {
	f, err := os.Open(file)
	if err != nil {
		return nil, cli.Usagef("ls "+file, "restore: %v", err)
	}
	defer f.Close()
	fmt.Fprint(cmd.ErrOrStderr(), "passphrase: ")
	passphrase, err := bufio.NewReader(io.LimitReader(cmd.InOrStdin(), 4096)).ReadString('\n')
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	dir, err := os.MkdirTemp("", "statnet-restore-*")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	if err := readBackup(f, passphrase, dir); err != nil {
		if errors.Is(err, errPassphrase) {
			return nil, &cli.Error{Code: cli.Usage, What: "restore " + file + ": cannot be decrypted", Cause: errPassphrase.Error(),
				Next: "run the command again with the passphrase that backup printed for this file; each backup has its own"}
		}
		return nil, err
	}
	return install(cmd.Flags(), dir, to)
}
