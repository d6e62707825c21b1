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
	"time"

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
