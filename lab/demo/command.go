package demo

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"statnet/internal/cli"
	"statnet/internal/recording"
	"statnet/lab/cheat"
	"statnet/lab/fleet"
	"statnet/lab/radio"
	"statnet/lab/radio/patch"
)

// Command is `statnet demo`.
func Command() *cobra.Command {
	f := &flags{}
	cmd := &cobra.Command{
		Use:   "demo",
		Short: "Start a local cluster with synthetic patients and run a query",
		Long: `Shows the whole system on this machine with no set-up: 9 patches, 3 gateways, 3 servers, 3 verifiers and 1 querier,
each a process of its own, with real TLS on loopback, a real ledger, real encryption and real proofs. Then one question
is asked, and everything is taken down again. Before that a second doctor, who may ask about groups only, asks two questions
to learn about one patient by subtraction, and does not.

--radio gives each gateway three simulated Bluetooth patches in air of its own and hears them through the real Bluetooth
stack, go-ble, in its radio child; no hardware and no privileges are needed, only Linux 5.14. It takes real time: questions
are about whole 5-minute epochs, and three minutes pass until an epoch may be asked about, so 4 to 9 minutes in all. The
answer is then compared with what the simulated hearts did.

--cheat WHO=HOW lets one node cheat, with all that it has: its keys, its part in the protocol, this program's own prover. It
shows what was tried, who noticed, by which check and in which record, and whether the doctor's answer is right:
  gw-1, gw-2, gw-3   ` + strings.Join(cheat.Names("gateway"), " ") + `
  s1, s2, s3         ` + strings.Join(cheat.Names("server"), " ") + `
  v1, v2, v3, v4     ` + strings.Join(cheat.Names("verifier"), " ") + ` (with four verifiers, of which one may be bad)
The exit code is that of the question, or 1 if the cheat was not caught as docs/cheats.md says.

The keys of the proofs are test keys (PROOFS: INSECURE TEST KEYS): this machine makes them once, which takes some
seconds, and keeps them in the user's cache folder (statnet/proofs) or in $STATNET_ZK_CACHE. --proofs=false does without.`,
		Example: `  statnet demo
  statnet demo --stat mean --signal hr --output json
  statnet demo --radio --stat mean
  statnet demo --dashboard --proofs=false --history 24h
  statnet demo --cheat gw-1=value
  statnet demo --record ecg/100 --record ecg/119 --record ecg/208 --stat variance`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			globals, err := cli.GlobalsFrom(cmd.Flags())
			if err != nil {
				return err
			}
			plan, radio, err := f.plan(cmd.Flags(), time.Now())
			if err != nil {
				return err
			}
			for _, warning := range f.warnings {
				fmt.Fprintln(cmd.ErrOrStderr(), "warning:", cli.Printable(warning))
			}
			trial, err := cheater(f.cheat, &plan, f.proofs)
			if err != nil {
				return err
			}
			query, err := f.query(cmd.Flags(), globals)
			if err != nil {
				return err
			}
			plain := radio == nil && trial == nil && plan.Spec.PatientsOf == nil && f.ptnt == "" && !f.dashboard && !globals.Quiet
			if err := show(cmd, globals, &Demo{Plan: plan, Now: time.Now, Temporary: f.keep == "", Radio: radio, Patient: f.ptnt, Proofs: f.proofs, Query: query, Trial: trial, Second: plain, Dashboard: f.dashboard}, f.keep); err != nil {
				return err
			}
			if f.report != "" && !globals.Quiet {
				fmt.Fprintf(cmd.ErrOrStderr(), "open %s to read the answer; statnet demo --dashboard lets you ask more\n", f.report)
			}
			return nil
		},
	}
	fs := cmd.Flags()
	fs.StringArrayVar(&f.records, "record", nil, "replay this WFDB record (without extension), or an ECG in a text file, as one patient; may be repeated")
	fs.IntVar(&f.read.Signal, "record-signal", 0, "which signal of the records")
	recording.AddFlags(fs, &f.read.Options)
	fs.IntVar(&f.rateHz, "rate", 0, recording.RateUsage)
	fs.StringArrayVar(&f.rr, "rr", nil, "replay this list of RR intervals as one patient; may be repeated, one file goes to three gateways")
	fs.StringVar(&f.history, "history", shortHistory, "length of the synthetic history and of the query's window, in whole 5-minute epochs; 1h if --proofs=false and not given")
	fs.BoolVar(&f.radio, "radio", false, "Bluetooth patches in simulated air instead, through the real Bluetooth stack; takes 4 to 9 minutes")
	fs.StringVar(&f.kind, "radio-kind", string(patch.Statnet), "what the patches of --radio are: "+radio.Kinds())
	fs.StringVar(&f.listen, "listen", "1m", "how long the patches of --radio are received at least; to the end of that 5-minute epoch")
	fs.StringVar(&f.cheat, "cheat", "", "let one node cheat: WHO=HOW, e.g. gw-1=value")
	fs.BoolVar(&f.proofs, "proofs", true, "prove and check everything, with test keys")
	fs.StringVar(&f.stat, "stat", "variance", "statistic, as in statnet query")
	fs.StringVar(&f.sig, "signal", "rr", "rr or hr, as in statnet query")
	fs.StringVar(&f.quantile, "quantile", "", "for --stat quantile, e.g. 0.9")
	fs.StringVar(&f.bins, "bins", "", "for --stat histogram")
	fs.BoolVar(&f.ecg, "ecg", false, "for --stat course: with strips of each patient's ECG")
	fs.StringVar(&f.ptnt, "patient", "", "one patient, e.g. p-0001, instead of all")
	fs.StringVar(&f.keep, "keep", "", "keep the cluster's files in this directory, which must be absent or empty")
	fs.StringVar(&f.receipt, "receipt", "", "write the receipt to this file")
	fs.StringVar(&f.report, "report", "", "write the answer to this file, too, as in statnet query: .html, .csv or .json")
	fs.BoolVar(&f.dashboard, "dashboard", false, "then keep the network up and open statnet dashboard, on synthetic patients of whom four need attention")
	return cmd
}

// show runs the demonstration with the user's terminal around it.
func show(cmd *cobra.Command, globals cli.Globals, d *Demo, keep string) error {
	binary, err := os.Executable()
	if err != nil {
		return fmt.Errorf("find this program: %w", err)
	}
	ctx, abort, stop := fleet.CatchSignals(cmd.Context())
	defer stop()
	d.Abort = abort
	dir := keep
	if dir == "" {
		parent, err := os.MkdirTemp("", "statnet-demo-")
		if err != nil {
			return err
		}
		defer os.RemoveAll(parent)
		dir = filepath.Join(parent, "cluster")
	}
	if dir, err = filepath.Abs(dir); err != nil {
		return err
	}
	if left, err := os.ReadDir(dir); len(left) > 0 || err != nil && !errors.Is(err, fs.ErrNotExist) {
		return cli.Usagef("ls -A "+keep, "--keep %s: must be absent or an empty directory, e.g. %s-2", keep, filepath.Clean(keep))
	}
	start := time.Now()
	d.Binary, d.Dir, d.LogLevel, d.Out, d.Err = binary, dir, globals.LogLevel, cmd.OutOrStdout(), cmd.ErrOrStderr()
	var line sync.Mutex // nodes of several roles are ready at once
	d.Progress = func(format string, args ...any) {
		line.Lock()
		defer line.Unlock()
		if !globals.Quiet {
			fmt.Fprintf(cmd.ErrOrStderr(), "%5.1f s  %s\n", time.Since(start).Seconds(), cli.Printable(fmt.Sprintf(format, args...)))
		}
	}
	if !globals.Quiet && cli.IsTerminal(d.Err) {
		d.Terminal = d.Err
	}
	code, err := d.Run(ctx)
	var told *cli.Error
	switch {
	case err != nil && (ctx.Err() != nil || errors.As(err, &told)):
		return err
	case err != nil:
		return &cli.Error{Code: code, What: "demo: the network did not start", Cause: err.Error(), Next: "statnet demo --keep DIR, then read DIR/logs", Err: err}
	case keep != "":
		d.Progress("kept in %s; start a node again with: statnet verifier --config %s", dir, filepath.Join(dir, "v1", "node.yaml"))
	}
	if code != cli.OK { // the query has said why, in its own three lines
		return &cli.Error{Code: code, What: "the demo's question", Told: true}
	}
	return nil
}
