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

// backupCommand writes what a node cannot do without: identity and configuration.
func backupCommand() *cobra.Command {
	return &cobra.Command{
		Use: "backup FILE", Short: "Write a node's keys and configuration to an encrypted file",
		Long: `Writes the folder of a node into one encrypted file, for the day on which its disk is lost: keys, certificate, node.yaml, cluster.yaml.
Its data are not in it: an old copy of them would contradict the ledger. The passphrase is made here and shown once.
The keys of paired patches are not in it either: they belong to one adapter, so a new Raspberry Pi pairs each patch again.
Once after the set-up is enough, and again after a change of node.yaml.`,
		Example: "  sudo statnet backup /media/usb/gw-1.age",
		Args:    cli.Exactly[*cobra.Command](1, "FILE", "statnet backup gw-1.age"),
		RunE: func(cmd *cobra.Command, args []string) error {
			s, err := nodeconfig.Load(cmd.Flags())
			if err != nil {
				return err
			}
			if err := irreplaceable(s.Node); err != nil {
				return err
			}
			if file := outside(s.Node); file != "" {
				return cli.Usagef("move it into "+s.Node.Dir+" and name it so in node.yaml", "backup %s: %s is not in the node's folder", s.Node.Path(), file)
			}
			file, err := os.OpenFile(args[0], os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
			if errors.Is(err, fs.ErrExist) {
				return cli.Usagef("statnet backup another-name.age", "%s is there already", args[0])
			}
			if err != nil {
				return err
			}
			passphrase := newPassphrase()
			if err := errors.Join(writeBackup(file, passphrase, s.Node), file.Sync(), file.Close(), disk.LikeFolder(args[0])); err != nil {
				return errors.Join(err, os.Remove(args[0]))
			}
			_, err = fmt.Fprintf(cmd.OutOrStdout(), "%s has the identity of %s\npassphrase: %s\nWrite it down, and keep it apart from the file: it is stored nowhere.\n%s",
				args[0], s.Node.Path(), passphrase, pairAgain(s.Node))
			return err
		},
	}
}

// restoreCommand puts a backup in its place on a new disk.
func restoreCommand() *cobra.Command {
	return &cobra.Command{
		Use: "restore FILE", Short: "Restore a node from its backup on this machine",
		Long: `Reads what backup wrote and puts the node where install would put it. The passphrase is read from standard input.
The old disk must not run any more: a second machine with one identity is turned away.`,
		Example: "  sudo statnet restore /media/usb/gw-1.age && sudo systemctl enable --now statnet-gateway",
		Args:    cli.Exactly[*cobra.Command](1, "FILE", "statnet restore gw-1.age"),
		RunE: func(cmd *cobra.Command, args []string) error {
			to, err := place()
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
			_, err = fmt.Fprintf(cmd.OutOrStdout(), "note: %s\n%s", lost(n.Role), pairAgain(n))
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
