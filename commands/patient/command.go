// Package patient answers residents who ask what a gateway has of them, or want it deleted. It
// works on the gateway's store, which belongs to one process: the service must be stopped.
//
//	gateway.db ─▶ export ─▶ a folder of CSV files
//	           ─▶ erase  ─▶ a smaller gateway.db; commitments on the ledger can be opened by nobody
package patient

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"statnet/chain/record"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/disk"
	"statnet/internal/nodeconfig"
	"statnet/roles/gateway"
	"statnet/store"
)

// Command is `statnet patient`.
func Command() *cobra.Command {
	cmd := &cobra.Command{
		Use: "patient", Short: "Give patients what a gateway has of them, or delete it",
		Long: "For whoever answers a patient's letter, on the machine of the patient's gateway. Who has asked about a patient: statnet ledger log --patient.",
	}
	cmd.AddCommand(exportCommand(), eraseCommand())
	return cmd
}

func exportCommand() *cobra.Command {
	var dir string
	cmd := &cobra.Command{
		Use: "export PATIENT", Short: "Write everything that this gateway has recorded of a patient as CSV files",
		Long: `Writes heartbeats, sums, pauses, interruptions and ECG of a patient into a new folder, as tables that every spreadsheet
opens. Times are UTC. The gateway's service must be stopped meanwhile.`,
		Example: "  sudo systemctl stop statnet-gateway\n  sudo statnet patient export p-0001\n  sudo systemctl start statnet-gateway",
		Args:    cli.Exactly[*cobra.Command](1, "PATIENT", "statnet patient export p-0001"),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			s, err := nodeconfig.Load(cmd.Flags(), config.RoleGateway)
			if err != nil {
				return err
			}
			st, err := open(s, cmd.CommandPath()+" "+args[0])
			if err != nil {
				return err
			}
			defer func() { err = errors.Join(err, st.Close()) }()
			if err := known(st, args[0]); err != nil {
				return err
			}
			files, err := export(cmd.Context(), st, args[0], cmp.Or(dir, args[0]))
			if err != nil {
				return err
			}
			rows := cli.Rows{Head: []string{"file", "rows", "what"}}
			for _, f := range files {
				rows.Add(f.Name, f.Rows, f.What)
			}
			return cli.Print(cmd.OutOrStdout(), s.Globals.Output, files, rows)
		},
	}
	cmd.Flags().StringVar(&dir, "dir", "", "folder to make (default: one named as the patient)")
	return cmd
}

// open opens the store of a gateway whose service does not run.
func open(s *nodeconfig.Setup, command string) (*store.Store, error) {
	file := filepath.Join(s.Node.DataDir, gateway.StoreFile)
	_, err := os.Stat(file) // opening would make one
	if err == nil {
		var st *store.Store
		if st, err = store.Open(file, store.Options{Cluster: record.Origin(s.Cluster.Name, s.Genesis)}); err == nil {
			return st, nil
		}
	}
	switch {
	case errors.Is(err, disk.ErrLocked):
		return nil, &cli.Error{Code: cli.Usage, What: command + ": the gateway runs", Cause: err.Error(), Err: err,
			Next: "sudo systemctl stop statnet-gateway, then this command again, then sudo systemctl start statnet-gateway"}
	case errors.Is(err, fs.ErrPermission):
		return nil, &cli.Error{Code: cli.Usage, What: command + ": " + file + " cannot be read", Cause: err.Error(), Err: err, Next: "the same command with sudo"}
	case errors.Is(err, fs.ErrNotExist):
		return nil, &cli.Error{Code: cli.Usage, What: command + ": this gateway has recorded nothing yet", Cause: err.Error(), Err: err, Next: "check data_dir in " + s.Node.File}
	case errors.Is(err, store.ErrDamaged):
		return nil, &cli.Error{Code: cli.Unexpected, What: command + ": a file is damaged", Cause: err.Error(), Err: err, Next: "keep " + file + "; move it away before the gateway starts again"}
	}
	return nil, err
}

// known refuses a patient of whom nothing was ever recorded here.
func known(st *store.Store, id string) error {
	all, err := st.Patients()
	if err != nil || slices.Contains(all, id) {
		return err
	}
	return cli.Usagef("statnet policy show says which gateway has a patient", "PATIENT %s: this gateway has recorded nothing of this patient, only of %s", id, strings.Join(all, ", "))
}
