// Package demo shows the whole system on one machine: it writes a cluster,
// starts every node as a process of its own, asks one question, and takes
// everything down again.
//
//	plan ─▶ provision ─▶ verifiers, servers, gateways ─▶ statnet query ─▶ result
//	                     (this binary, real TLS on loopback, real files)
//
// The nodes, the keys, the ledger, the encryption and the proofs are the real
// ones; only the patients are not, and the keys of the proofs were made by this
// machine alone (PROOFS: INSECURE TEST KEYS).
package demo

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"golang.org/x/sync/errgroup"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/provision"
	"statnet/lab/fleet"
)

// startTimeout bounds the start of the whole network: importing recordings is
// the long part.
const startTimeout = 3 * time.Minute

// proofTime is allowed for each commitment: eight times what an epoch's proof
// takes of one core.
const proofTime = 5 * time.Second

// Demo is one demonstration.
type Demo struct {
	Binary   string // this program
	Dir      string // where the cluster is written; absent or empty
	Plan     Plan
	Now      func() time.Time
	LogLevel string
	Query    []string  // further arguments of `statnet query`
	Out      io.Writer // the result
	Err      io.Writer // what the query says
	Progress func(format string, args ...any)
	Abort    <-chan struct{} // closing it kills the children that are still stopping; may be nil

	Proofs   bool      // every record carries its zero-knowledge proof
	Terminal io.Writer // where bars are drawn; nil for plain lines

	Radio   *Radio // Bluetooth patches in simulated air; nil for the plan's sources
	Patient string // that the question is about; "" for all
	Trial   *trial // somebody cheats; nil if nobody does

	Temporary bool // Dir is deleted afterwards
	Second    bool // a second doctor, who may name nobody, tries to learn about one patient
	Dashboard bool // the network stays up for questions in a browser
}

// Run shows the demonstration and returns the exit code of its query. Every
// process it started has ended when it returns.
func (d *Demo) Run(ctx context.Context) (cli.Code, error) {
	spec := d.Plan.Spec
	addresses, err := fleet.FreeAddresses(spec.Servers, spec.Verifiers)
	if err != nil {
		return cli.Unexpected, err
	}
	spec.Addresses, spec.LogLevel = addresses, d.LogLevel
	if d.Second {
		withSecond(&spec)
	}
	// Errors of the question's own command line come before keys are made and a
	// network is started for it.
	if code, err := d.rehearse(ctx, spec); err != nil || code != cli.OK {
		return code, err
	}
	written, err := d.write(ctx, spec)
	if err != nil {
		return cli.Unexpected, err
	}
	f, err := d.fleet(written)
	if err != nil {
		return cli.Unexpected, err
	}
	defer d.stop(f)
	if err := d.startAll(ctx, f, written); err != nil {
		if ctx.Err() != nil {
			return cli.Interrupted, ctx.Err()
		}
		return cli.Unavailable, err
	}
	switch {
	case d.Radio != nil:
		return d.askRadio(ctx, written)
	case d.Trial != nil:
		return d.askCheated(ctx, f, written)
	}
	return d.askPlainly(ctx, written)
}

// stop ends the nodes. If their files are about to be deleted, it does not wait for the Raft leader,
// which spends a second on handing over to verifiers that are stopping, too.
func (d *Demo) stop(f *fleet.Fleet) {
	if d.Temporary && d.Radio == nil { // a gateway must end its radio process itself
		f.Grace = time.Millisecond
	}
	f.Stop()
}

// write writes the cluster, with keys for proofs if it has any. It chooses the final window after
// the keys are made, which takes a while on the first run.
func (d *Demo) write(ctx context.Context, spec provision.Spec) (_ *provision.Written, err error) {
	if d.Proofs {
		if spec.Proofs, err = d.proofKeys(ctx); err != nil {
			return nil, err
		}
	}
	d.Plan = d.Plan.withWindow(d.Plan.To.Sub(d.Plan.From), d.Now())
	spec.Sources = d.Plan.Spec.Sources
	return provision.Write(d.Dir, spec)
}

// fleet is where the nodes will run: gateways in their air, cheaters as what they are.
func (d *Demo) fleet(written *provision.Written) (*fleet.Fleet, error) {
	f := &fleet.Fleet{Binary: d.Binary, LogDir: filepath.Join(d.Dir, "logs"), Abort: d.Abort}
	if err := os.Mkdir(f.LogDir, 0o700); err != nil {
		return nil, err
	}
	d.Progress("cluster written: %s", d.Plan.Says)
	switch {
	case d.Radio != nil:
		f.Launch = d.Radio.launch
		return f, d.Radio.turnOn(written.Cluster)
	case d.Trial != nil:
		d.Progress("%s cheats: %s", d.Trial.Node, d.Trial.Kind.Name)
		f.Launch = d.Trial.launch
	}
	return f, nil
}

// askPlainly asks, and after an answer goes on with the second doctor or the dashboard.
func (d *Demo) askPlainly(ctx context.Context, written *provision.Written) (cli.Code, error) {
	code, err := d.ask(ctx, written)
	if err != nil || !answered(code) {
		return code, err
	}
	if d.Second {
		d.subtract(ctx, written)
	}
	if d.Dashboard {
		return d.dashboard(ctx, written)
	}
	return code, nil
}

func answered(code cli.Code) bool { return code == cli.OK || code == cli.Partial }

// dashboard runs `statnet dashboard` as the doctor would, until somebody ends it.
func (d *Demo) dashboard(ctx context.Context, written *provision.Written) (cli.Code, error) {
	d.Progress("the network stays up: ask the next question in the browser; Ctrl-C ends everything")
	code, err := d.run(ctx, d.Out, "dashboard", "--config", written.Of(config.RoleQuerier)[0].File)
	if ctx.Err() != nil {
		return cli.OK, nil
	}
	return code, err
}

// rehearse plans the question in a cluster that is thrown away.
func (d *Demo) rehearse(ctx context.Context, spec provision.Spec) (cli.Code, error) {
	dir, err := os.MkdirTemp("", "statnet-demo-plan-")
	if err != nil {
		return cli.Unexpected, err
	}
	defer os.RemoveAll(dir)
	written, err := provision.Write(filepath.Join(dir, "cluster"), spec)
	if err != nil {
		return cli.Unexpected, err
	}
	return d.query(ctx, written, io.Discard, "--dry-run", "--offline")
}

// proofKeys are the test keys of this machine's user. The query warns that they are insecure.
func (d *Demo) proofKeys(ctx context.Context) (keys provision.Proofs, err error) {
	dir, err := KeyCache()
	if err != nil {
		return keys, err
	}
	err = d.steps("making test keys for proofs, once, in "+dir, func(show Progress) error {
		keys, err = TestKeys(ctx, dir, show)
		return err
	})
	return keys, err
}

// startAll starts every node at once: they find each other in any order. It
// returns when all are ready.
func (d *Demo) startAll(ctx context.Context, f *fleet.Fleet, written *provision.Written) error {
	limit := startTimeout
	if d.Proofs {
		limit += time.Duration(d.Plan.Commitments) * proofTime
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	if d.Proofs && d.Plan.Commitments > 0 {
		d.Progress("starting; every gateway proves its past first, %d proofs in all", d.Plan.Commitments)
	}
	var all errgroup.Group
	for _, role := range []string{config.RoleVerifier, config.RoleServer, config.RoleGateway} {
		nodes := written.Of(role)
		var eg errgroup.Group
		for _, n := range nodes {
			eg.Go(func() error { return f.Start(ctx, n.ID, role, "--config", n.File) })
		}
		all.Go(func() error {
			if err := eg.Wait(); err != nil {
				return err
			}
			says := ready[role]
			switch {
			case role == config.RoleGateway && d.Radio != nil:
				says = "gateways, with their radio"
			case role == config.RoleGateway && d.Proofs:
				says += ", committed and proven"
			}
			d.Progress("%s: %d ready", says, len(nodes))
			return nil
		})
	}
	return all.Wait()
}

var ready = map[string]string{
	config.RoleVerifier: "verifiers, with a co-signed ledger",
	config.RoleServer:   "servers, with a collective key",
	config.RoleGateway:  "gateways, with their patients' heartbeats",
}

// ask runs `statnet query` as the doctor would.
func (d *Demo) ask(ctx context.Context, written *provision.Written, more ...string) (cli.Code, error) {
	d.Progress("%s asks", written.Of(config.RoleQuerier)[0].ID)
	return d.query(ctx, written, d.Out, more...)
}

// query runs `statnet query` with more arguments and returns its exit code.
func (d *Demo) query(ctx context.Context, written *provision.Written, out io.Writer, more ...string) (cli.Code, error) {
	args := append([]string{"query", "--config", written.Of(config.RoleQuerier)[0].File,
		"--from", d.Plan.From.Format(time.RFC3339), "--to", d.Plan.To.Format(time.RFC3339)}, d.Query...)
	return d.run(ctx, out, append(args, more...)...)
}

// run runs a command of the doctor's and returns its exit code.
func (d *Demo) run(ctx context.Context, out io.Writer, args ...string) (cli.Code, error) {
	cmd := exec.CommandContext(ctx, d.Binary, args...)
	cmd.Stdout, cmd.Stderr = out, d.Err
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = fleet.Grace
	err := fleet.RunChild(cmd, d.Abort)
	var exit *exec.ExitError
	switch {
	case ctx.Err() != nil:
		return cli.Interrupted, ctx.Err()
	case errors.As(err, &exit):
		return cli.Code(exit.ExitCode()), nil
	case err != nil:
		return cli.Unexpected, fmt.Errorf("run the %s: %w", args[0], err)
	}
	return cli.OK, nil
}
