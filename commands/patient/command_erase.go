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
		Long: `Deletes a patient's heartbeats, sums and ECG, and the openings of the patient's
commitments on the ledger, which then reveal nothing. It also removes the patient's
patch from node.yaml and deletes its Bluetooth bond. The pseudonym and the recording
times remain on the ledger. Other patients are unaffected, and receipts of earlier
results stay valid. Later results about that time say that it was erased. A move or
a discharge alone erases nothing.

The command refuses while the policy assigns the patient to this gateway. The
gateway may be running or stopped. Right after a discharge or a move, it waits until
the ledger has decided on the patient's last commitment and open queries about the
patient are answered. It names every other gateway that has held the patient: run it
there too.

If the gateway makes deposits, the command succeeds only once the running gateway has
replaced them. It cannot change a backup file that holds recordings, or the deposits
that a gateway left at a former holder, or made before it was enrolled again or
removed: it names them, and says how to delete them.`,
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
