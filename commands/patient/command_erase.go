package patient

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/node"
	"statnet/internal/nodeconfig"
	"statnet/store"
)

// inForce reads the cluster as the ledger has it now.
func inForce(cmd *cobra.Command) (live *config.Cluster, err error) {
	n, _, err := node.FromFlags(cmd.Context(), cmd.Flags(), config.RoleGateway)
	if err != nil {
		return nil, err
	}
	defer n.Close()
	err = n.Read(cmd.Context(), func(f *chain.Follower) error {
		f.View(func(s *fsm.State) { live = s.Cluster() })
		return nil
	})
	return live, err
}

func eraseCommand() *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use: "erase PATIENT", Short: "Delete everything that this gateway has recorded of a patient who has left",
		Long: `Deletes heartbeats, sums and ECG of a patient, and what opens the patient's commitments on the ledger: nobody can learn
anything from these any more. Other patients' records go on, and receipts of earlier answers stay valid. What stays is the pseudonym,
and when something was recorded.
It refuses while a patch in node.yaml or the policy still gives the patient to this gateway. The gateway's service must be stopped meanwhile.
The bond of a paired patch is stored by bluetoothd, not by the gateway. Remove it with: sudo bluetoothctl remove ADDRESS`,
		Example: "  sudo systemctl stop statnet-gateway\n  sudo statnet patient erase p-0001 --yes\n  sudo systemctl start statnet-gateway",
		Args:    cli.Exactly[*cobra.Command](1, "PATIENT", "statnet patient erase p-0001"),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			s, err := nodeconfig.Load(cmd.Flags(), config.RoleGateway)
			if err != nil {
				return err
			}
			if err := worn(s.Node, args[0]); err != nil {
				return err
			}
			live, err := inForce(cmd)
			if err != nil {
				return err
			}
			if err := listed(live, s.Node.ID, args[0]); err != nil {
				return err
			}
			st, err := open(s, cmd.CommandPath()+" "+args[0])
			if err != nil {
				return err
			}
			defer func() { err = errors.Join(err, st.Close()) }()
			if err := errors.Join(known(st, args[0]), underway(st, args[0])); err != nil {
				return err
			}
			if !yes {
				return &cli.Error{Code: cli.Usage, What: "nothing is deleted yet", Cause: "what this gateway has recorded of " + args[0] + " is nowhere else, and cannot be brought back",
					Next: "the same command with --yes; to keep a copy for the patient, first statnet patient export " + args[0]}
			}
			if err := st.Erase(args[0]); err != nil {
				return err
			}
			_, err = fmt.Fprintf(cmd.OutOrStdout(), "deleted: everything that this gateway has recorded of %s\n%s", args[0], bondNote(s.Node))
			return err
		},
	}
	cmd.Flags().BoolVar(&yes, "yes", false, "delete; without it nothing happens")
	return cmd
}

// worn refuses a patient whose patch is still configured.
func worn(n *config.Node, id string) error {
	i := slices.IndexFunc(n.Patches, func(p config.Patch) bool { return p.Patient == id })
	if i < 0 {
		return nil
	}
	next := "take that line out of " + n.File
	if n.Patches[i].Paired {
		next += ", and remove the patch's bond: sudo bluetoothctl remove " + strings.ToUpper(strings.ReplaceAll(n.Patches[i].Address, "-", ":"))
	}
	return &cli.Error{Code: cli.Refused, What: "erase " + id + ": the patient's patch is still configured", Cause: "patches in " + n.File + " has " + n.Patches[i].ID + " for " + id,
		Next: next}
}

// bondNote says how to remove the bond of an erased patient's patch. The command cannot do that
// itself: node.yaml no longer names the patch, and other bonds may belong to a keyboard or to a
// spare patch.
func bondNote(n *config.Node) string {
	if !n.Radio.Kernel() {
		return ""
	}
	return "note: if the patient's patch was paired, bluetoothd still has its key: find it with bluetoothctl devices, then sudo bluetoothctl remove ADDRESS\n"
}

// listed refuses a patient whom the policy in force still gives to this gateway.
func listed(live *config.Cluster, gateway, id string) error {
	if own, _ := live.Gateway(gateway); !slices.Contains(own.Patients, id) {
		return nil
	}
	return &cli.Error{Code: cli.Refused, What: "erase " + id + ": the policy still has the patient", Cause: "it lists " + id + " among the patients of " + gateway,
		Next: "statnet policy propose, on the operator's machine, with a document in which gateways, cohorts and policy no longer name " + id}
}

// underway refuses while a SAMPLE about the patient waits for its BATCH: verifiers may ask for its
// proofs again, and the other patients' heartbeats are in it, too.
func underway(st *store.Store, id string) error {
	waits := false
	err := st.Samples(0, func(_ int64, sm store.Sample) error {
		waits = waits || !sm.Status.Final() && sm.Status != store.SampleProven && slices.Contains(sm.Patients, id)
		return nil
	})
	if err != nil || !waits {
		return err
	}
	return &cli.Error{Code: cli.Unavailable, What: "erase " + id + ": the ledger has not decided about the newest heartbeats yet", Cause: "they are in one record with those of other patients",
		Next: "sudo systemctl start statnet-gateway, and try again in ten minutes"}
}
