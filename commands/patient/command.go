// Package patient implements `statnet patient export` and `erase`, which serve patients' requests
// for access and erasure. It reaches a running gateway through its control socket, and opens the
// store of a stopped one.
//
//	gateway.db ─▶ export ─▶ a folder of CSV files
//	           ─▶ erase  ─▶ no data of the patient in gateway.db; the commitments on the ledger can no longer be opened
package patient

import (
	"cmp"
	"errors"
	"fmt"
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
	"statnet/roles/gateway"
	"statnet/roles/node"
	"statnet/roles/node/nodeconfig"
	"statnet/store"
)

// Command returns `statnet patient`.
func Command() *cobra.Command {
	cmd := &cobra.Command{
		Use: "patient", Short: "Admit, move, discharge or list patients; export or erase data",
		Long: `Run admit, move, discharge and list on the operator's machine. Run export and erase
on a gateway that holds or has held the patient. statnet ledger log --patient lists
the queries about a patient.`,
	}
	cmd.AddCommand(exportCommand(), eraseCommand())
	return cmd
}

func exportCommand() *cobra.Command {
	var dir string
	cmd := &cobra.Command{
		Use: "export PATIENT", Short: "Export this gateway's records of a patient as CSV files",
		Long: `Writes a patient's heartbeats, sums, pauses, interruptions and ECG as CSV files into
a new folder. Times are UTC. The gateway may be running or stopped. The command names
every other gateway that has held the patient, since each has only its own period.`,
		Example: "  sudo statnet patient export p-0001",
		Args:    cli.Exactly[*cobra.Command](1, "PATIENT", "statnet patient export p-0001"),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			s, err := nodeconfig.Load(cmd.Flags(), config.RoleGateway)
			if err != nil {
				return err
			}
			g, err := connect(cmd.Context(), s, cmd.CommandPath()+" "+args[0], args[0], readAvailable(cmd.Context(), nodeOpener(cmd, node.Reader{Stored: true})))
			if err != nil {
				return err
			}
			defer func() { err = errors.Join(err, g.close()) }()
			w := whereaboutsOf(args[0], s.Node.ID, g.PatientInfo)
			if !slices.Contains(g.Stored, args[0]) {
				return w.unknownPatientError(g.Stored)
			}
			files, err := export(cmd.Context(), g, w, cmp.Or(dir, args[0]))
			if err != nil {
				return err
			}
			rows := cli.Rows{Head: []string{"file", "rows", "what"}}
			for _, f := range files {
				rows.Add(f.Name, f.Rows, f.What)
			}
			if rows.Notes = w.exportSteps(); s.Globals.Output != cli.Table && (len(w.others()) > 0 || w.stale != "") {
				fmt.Fprintln(cmd.ErrOrStderr(), strings.Join(rows.Notes, "\n")) // the other formats have no notes
			}
			return cli.Print(cmd.OutOrStdout(), s.Globals.Output, files, rows)
		},
	}
	cmd.Flags().StringVar(&dir, "dir", "", "folder to create (default: the patient's id)")
	return cmd
}

// openStore opens the store of a stopped gateway.
func openStore(s *nodeconfig.Setup, command string) (*store.Store, error) {
	file := filepath.Join(s.Node.DataDir, gateway.StoreFile)
	_, err := os.Stat(file) // store.Open would create the file
	if err == nil {
		var st *store.Store
		if st, err = store.Open(file, store.Options{Cluster: record.Origin(s.Cluster.Name, s.Genesis)}); err == nil {
			return st, nil
		}
	}
	switch {
	case errors.Is(err, disk.ErrLocked):
		return nil, &cli.Error{Code: cli.Usage, What: command + ": the gateway runs, but does not answer on its control socket", Cause: err.Error(), Err: err,
			Next: "try again when it has started; after an update, first sudo systemctl restart statnet-gateway"}
	case errors.Is(err, fs.ErrPermission):
		return nil, &cli.Error{Code: cli.Usage, What: command + ": " + file + " cannot be read", Cause: err.Error(), Err: err, Next: "the same command with sudo"}
	case errors.Is(err, fs.ErrNotExist):
		return nil, &cli.Error{Code: cli.Usage, What: command + ": this gateway has recorded nothing yet", Cause: err.Error(), Err: err, Next: "check data_dir in " + s.Node.File}
	case errors.Is(err, store.ErrDamaged):
		return nil, &cli.Error{Code: cli.Unexpected, What: command + ": a file is damaged", Cause: err.Error(), Err: err, Next: "keep " + file + "; move it away before the gateway starts again"}
	}
	return nil, err
}

// nodeOpener returns a function that opens this machine's gateway node.
func nodeOpener(cmd *cobra.Command, reader node.Reader) func() (*node.Node, error) {
	return func() (*node.Node, error) {
		n, _, err := reader.FromFlags(cmd.Context(), cmd.Flags(), config.RoleGateway)
		return n, err
	}
}
