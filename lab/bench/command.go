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
	"statnet/internal/node"
	"statnet/lab/demo"
	"statnet/lab/fleet"
)

// Command is `statnet bench`.
func Command() *cobra.Command {
	f := &flags{}
	cmd := &cobra.Command{
		Use:   "bench",
		Short: "Measure query latency with 10 to 1,000 gateways",
		Long: `Measures the question for the average heart rate with more and more data providers (gateways), each with 302,400 stored
heartbeats: for every size a cluster of its own is written and started, with real TLS on loopback and a real ledger, the
question is asked many times, and every answer is compared with the plain average.

Gateways that do not fit as processes of their own share some; each still has its own identity, keys, files and
connections. All nodes share this machine's cores, so that a network of machines is faster: the processor time of each
role says what one node needs.

Questions are asked without proofs. What proving and verifying one provider's answer takes is measured apart, if the test
keys are in the cache of statnet demo, or with --proofs.`,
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
	fs.StringVar(&f.providers, "providers", "10,30,100,300,600,1000", "numbers of providers to measure, 3 to 1000 each")
	fs.IntVar(&f.runs, "runs", 20, "questions of each size")
	fs.StringVar(&f.atMost, "at-most", "10m", "end a size after this time with fewer questions")
	fs.IntVar(&f.rows, "rows", usualRows, "heartbeats that each provider stores, one a second; a multiple of 300")
	fs.IntVar(&f.verifiers, "verifiers", 4, "verifiers, 3 to 7")
	fs.IntVar(&f.processes, "processes", -1, "providers that run as processes of their own; -1 is as many as fit")
	fs.BoolVar(&f.proofs, "proofs", false, "make the test keys of the proofs if they are missing, which takes minutes")
	fs.StringVar(&f.plot, "plot", "", "write a plot to this file, as SVG")
	cmd.AddCommand(hostCommand())
	return cmd
}

// hostCommand is the hidden `statnet bench host`, which runs gateways FIRST to LAST,
// exclusive, of a cluster.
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

// run measures, and shows what was measured also after an error or Ctrl-C.
func (f *flags) run(cmd *cobra.Command, globals cli.Globals) error {
	b, err := f.bench()
	if err != nil {
		return err
	}
	if b.Binary, err = os.Executable(); err != nil {
		return fmt.Errorf("find this program: %w", err)
	}
	ctx, abort, stop := fleet.CatchSignals(cmd.Context())
	defer stop()
	b.Abort = abort
	if b.Dir, err = os.MkdirTemp("", "statnet-bench-"); err != nil {
		return err
	}
	defer os.RemoveAll(b.Dir)
	r := &Report{Schema: Schema, Version: cli.Version(), Rows: b.Rows, Servers: servers, Verifiers: b.Verifiers, Published: published}
	if r.Machine, err = thisMachine(b.Dir); err != nil {
		return err
	}
	most := slices.Max(b.Providers)
	if b.Own = f.processes; b.Own < 0 {
		b.Own = r.Machine.own(most)
	}
	if err := r.Machine.check(most, min(b.Own, most), b.Rows); err != nil {
		return err
	}
	start := time.Now()
	var line sync.Mutex // stores are filled side by side
	b.Progress = func(format string, args ...any) {
		line.Lock()
		defer line.Unlock()
		globals.Progress(cmd.ErrOrStderr(), "%6.1f s  %s", time.Since(start).Seconds(), fmt.Sprintf(format, args...))
	}
	if r.Single, err = f.single(ctx, b); err != nil {
		return err
	}
	var failed error
	if r.Sizes, failed = b.Run(ctx); len(r.Sizes) > 0 {
		r.Notes = notes(r)
		if err := cli.Print(cmd.OutOrStdout(), globals.Output, r, r.rows()); err != nil {
			return err
		}
		if f.plot != "" {
			if err := os.WriteFile(f.plot, []byte(r.plot()), 0o644); err != nil {
				return fmt.Errorf("write the plot: %w", err)
			}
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

// single measures what one node does alone, with proofs if there are keys or shall be.
func (f *flags) single(ctx context.Context, b *Bench) (Single, error) {
	dir, err := demo.KeyCache()
	if err != nil {
		return Single{}, err
	}
	var keys *zk.Keys
	if _, err := os.Stat(filepath.Join(dir, "manifest.json")); err == nil || f.proofs {
		made, err := demo.TestKeys(ctx, dir, demo.ProgressLines("making test keys for proofs, once, in "+dir, b.Progress))
		if err != nil {
			return Single{}, err
		}
		if keys, err = zk.Load(dir, made.Manifest, zk.Options{Prove: []zk.Circuit{zk.Answer4}}); err != nil {
			return Single{}, err
		}
	}
	b.Progress("measuring encryption and decryption by themselves")
	s, err := MeasureSingle(ctx, b.Rows, keys)
	if keys != nil {
		s.Keys = node.InsecureProofs
	}
	return s, err
}
