package patch

import (
	"time"

	"github.com/spf13/cobra"

	"statnet/ecg/ble"
	"statnet/internal/cli"
)

func pairCommand(r radio) *cobra.Command {
	cmd := &cobra.Command{
		Use: "pair ADDRESS [--legacy]", Short: "Pair with a patch, so that its link is encrypted", Args: cobra.ExactArgs(1),
		Long: `Pairs by LE Secure Connections with the patch at an address that patch scan shows,
and prints its line for node.yaml. A patch has no display with which to prove its
identity, so pair where no stranger is in radio range. An existing bond is kept
unless the patch rejects its key. Without --legacy, a new bond that legacy pairing
has produced is removed.

The command needs root and bluetoothd. The exit code is 7 if pairing fails.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			s, err := loadSettings(cmd.Flags())
			if err != nil {
				return err
			}
			d, err := durationFlag(cmd.Flags())
			if err != nil {
				return err
			}
			address, err := ble.ParseAddress(args[0])
			if err != nil {
				return cli.Usagef("statnet patch scan", "%v", err)
			}
			legacy, _ := cmd.Flags().GetBool("legacy")
			p, err := r.pairPatch(cmd.Context(), s, address, d, legacy, "patch pair")
			if err != nil {
				return err
			}
			return cli.Print(cmd.OutOrStdout(), s.output, p, p.rows())
		},
	}
	adapterFlags(cmd.Flags(), time.Minute) // bluetoothd reads all of a patch's services before it reports success
	cmd.Flags().Bool("legacy", false, "accept legacy pairing, whose key an eavesdropper on the pairing can compute")
	return cmd
}
