package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"statnet/crypto/zk"
	"statnet/internal/cli"
	"statnet/internal/host"
	"statnet/internal/output"
	"statnet/lab/demo"
	"statnet/roles/node"
	"statnet/roles/operator/fleet"
)

// Command returns `statnet bench`.
func Command() *cobra.Command {
	f := &flags{}
	cmd := &cobra.Command{
		Use:   "bench",
		Short: "Measure query latency with 10 to 1,000 gateways",
		Long: `Measures a query for the mean heart rate with a growing number of gateways (--providers). For each size it starts a
new cluster, with TLS on loopback and a real ledger, and compares every result with the mean computed in plaintext.
Gateways that do not fit as separate processes share processes, but keep their own identity, keys, files and
connections. All nodes share this machine's cores, so a real network is faster. The CPU time of each role shows what
one node needs.

The queries run without proofs. Proving and verifying one gateway's answer is measured separately if statnet demo
has cached its test keys, or with --proofs.`,
		Example: `  statnet bench --providers 10,30,100
  statnet bench --providers 10,30,100,300,600,1000 --plot scaling.svg --output json
  statnet bench --providers 300 --runs 5 --processes 20`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			globals, err := cli.GlobalsFrom(cmd.Flags())
			if err != nil {
				return err
			}
			return f.run(cmd, globals)
		},
	}
	fs := cmd.Flags()
	fs.StringVar(&f.gateways, "providers", "10,30,100,300,600,1000", "numbers of gateways to measure, 3 to 1000 each")
	fs.IntVar(&f.runs, "runs", 20, "queries per size")
	fs.StringVar(&f.atMost, "at-most", "10m", "time limit per size, after which it ends with fewer queries")
	fs.IntVar(&f.rows, "rows", defaultRows, "heartbeats that each gateway stores, one per second; a multiple of 300")
	fs.IntVar(&f.verifiers, "verifiers", 4, "verifiers, 3 to 7")
	fs.IntVar(&f.processes, "processes", -1, "gateways that run as separate processes; -1 is as many as fit")
	fs.BoolVar(&f.proofs, "proofs", false, "measure proofs, generating the test keys if they are missing")
	fs.StringVar(&f.plot, "plot", "", "write a plot to this file, as SVG")
	cmd.AddCommand(hostCommand())
	return cmd
}

// hostCommand returns the hidden `statnet bench host`, which runs a cluster's
// gateways from index FIRST up to but excluding LAST.
func hostCommand() *cobra.Command {
	dir := ""
	cmd := &cobra.Command{
		Use: "host --dir DIR FIRST LAST", Short: "Run several gateways of a measurement", Hidden: true, Args: cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			globals, err := cli.GlobalsFrom(cmd.Flags())
			if err != nil {
				return err
			}
			first, err1 := strconv.Atoi(args[0])
			last, err2 := strconv.Atoi(args[1])
			if err := errors.Join(err1, err2); err != nil {
				return usage("FIRST LAST: %v", err)
			}
			return Host(cmd.Context(), dir, first, last, globals.Logger(), host.Complete)
		},
	}
	cmd.Flags().StringVar(&dir, "dir", "", "the cluster's directory")
	return cmd
}

// run runs the benchmark. After an error or Ctrl-C it still prints the sizes
// that were finished.
func (f *flags) run(cmd *cobra.Command, globals cli.Globals) error {
	b, err := f.bench()
	if err != nil {
		return err
	}
	plot := output.File{Flag: "--plot", Path: f.plot, Kind: output.Plot}
	plot.Kind.IsPublic = true
	if err := output.Check(plot); err != nil {
		return err
	}
	if b.Binary, err = os.Executable(); err != nil {
		return fmt.Errorf("find this program: %w", err)
	}
	ctx, abort, stop := fleet.CatchSignals(cmd.Context())
	defer stop()
	b.Abort = abort
	most := slices.Max(b.Gateways)
	disk := diskOf(most, b.Rows, b.Runs, b.Verifiers)
	if b.Dir, err = os.MkdirTemp(tempDirFor(disk, freeSpace), "statnet-bench-"); err != nil {
		return err
	}
	defer os.RemoveAll(b.Dir)
	r := &Report{Schema: Schema, Version: cli.Version(), Rows: b.Rows, Servers: servers, Verifiers: b.Verifiers, Published: published}
	if r.Machine, err = thisMachine(b.Dir); err != nil {
		return err
	}
	if b.Own = f.processes; b.Own < 0 {
		b.Own = r.Machine.maxProcesses(most)
	}
	if err := r.Machine.checkCapacity(most, min(b.Own, most), disk); err != nil {
		return err
	}
	start := time.Now()
	var line sync.Mutex // stores are filled concurrently
	b.Progress = func(format string, args ...any) {
		line.Lock()
		defer line.Unlock()
		globals.Progress(cmd.ErrOrStderr(), "%6.1f s  %s", time.Since(start).Seconds(), fmt.Sprintf(format, args...))
	}
	if r.Single, err = f.measureSingle(ctx, b); err != nil {
		return err
	}
	var failed error
	if r.Sizes, failed = b.Run(ctx); len(r.Sizes) > 0 {
		r.Notes = notes(r)
		if err := cli.Print(cmd.OutOrStdout(), globals.Output, r, r.rows()); err != nil {
			return err
		}
		if err := plot.WriteBytes([]byte(r.plot())); err != nil {
			return err
		}
	}
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case failed != nil:
		return &cli.Error{Code: cli.Unavailable, What: "bench: a size could not be measured", Cause: failed.Error(), Next: "statnet bench with fewer --providers, or when the machine has less to do", Err: failed}
	}
	return nil
}

// measureSingle measures the single operations, including proofs if test keys
// are cached or --proofs is set.
func (f *flags) measureSingle(ctx context.Context, b *Bench) (Single, error) {
	dir, err := demo.KeyCache()
	if err != nil {
		return Single{}, err
	}
	var keys *zk.Keys
	if _, err := os.Stat(filepath.Join(dir, "manifest.json")); err == nil || f.proofs {
		made, err := demo.TestKeys(ctx, dir, demo.ProgressLines("one-time trusted setup of test keys in "+dir, b.Progress))
		if err != nil {
			return Single{}, err
		}
		if keys, err = zk.Load(dir, made.Manifest, zk.Options{Prove: []zk.Circuit{zk.Answer4}}); err != nil {
			return Single{}, err
		}
	}
	b.Progress("measuring encryption and decryption in isolation")
	s, err := MeasureSingle(ctx, b.Rows, keys)
	if keys != nil {
		s.Keys = node.InsecureProofs
	}
	return s, err
}
