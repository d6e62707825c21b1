package patient

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/gateway"
	"statnet/roles/node"
	"statnet/roles/node/nodeconfig"
)

func eraseCommand() *cobra.Command {
	var yes bool
	var wait time.Duration
	cmd := &cobra.Command{
		Use: "erase PATIENT", Short: "Erase this gateway's records of a patient who has left",
		Long: `Deletes a patient's heartbeats, sums and ECG from this gateway and its deposits, and the
patient's own patch with its Bluetooth bond. This cannot be undone. The pseudonym and
the recording times remain on the ledger.

Discharge or move the patient first. The gateway may be running or stopped, but only a
running one replaces its deposits. The command names every other gateway that has held
the patient: run it there too. It also names the backups that it cannot change, and says
how to delete them.`,
		Example: "  sudo statnet patient erase p-0001 --yes",
		Args:    cli.Exactly[*cobra.Command](1, "PATIENT", "statnet patient erase p-0001"),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if wait < 0 {
				return cli.Usagef("statnet patient erase --help", "--wait %s: must not be negative, e.g. 5m", wait)
			}
			s, err := nodeconfig.Load(cmd.Flags(), config.RoleGateway)
			if err != nil {
				return err
			}
			g, err := connect(cmd.Context(), s, cmd.CommandPath()+" "+args[0], args[0], readCurrent(cmd.Context(), nodeOpener(cmd, node.Reader{})))
			if err != nil {
				return err
			}
			defer func() { err = errors.Join(err, g.close()) }()
			e := eraser{node: s.Node, gateway: g, patient: args[0], wait: wait, progress: cmd.ErrOrStderr(), removeBond: removeBlueZBond}
			e.former = formerDepositsOf(s.Cluster, g.FormerKeys)
			if e.files, err = gateway.BackupFilesOf(s.Node, g.Files, args[0]); err != nil {
				return err
			}
			w := whereaboutsOf(args[0], s.Node.ID, g.PatientInfo)
			if err := e.check(w); err != nil {
				return err
			}
			if !yes {
				return e.preview(w)
			}
			erased, err := e.run(cmd.Context(), w)
			if err != nil {
				return err
			}
			if format := s.Globals.Output; format == cli.JSON || format == cli.YAML {
				return cli.Print(cmd.OutOrStdout(), format, erased, cli.Rows{})
			}
			_, err = fmt.Fprintln(cmd.OutOrStdout(), strings.Join(erased.lines(), "\n"))
			return err
		},
	}
	cmd.Flags().BoolVar(&yes, "yes", false, "confirm the erasure; without it nothing is deleted")
	cmd.Flags().DurationVar(&wait, "wait", 5*time.Minute, "how long to wait for the patient's last commitment, for open queries and for a backup that fails")
	return cmd
}
