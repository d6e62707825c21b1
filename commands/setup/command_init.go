package setup

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"statnet/chain/record"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/node/nodeconfig"
	"statnet/internal/provision"
)

// initCommand writes a deployable cluster into a directory.
func initCommand() *cobra.Command {
	spec := provision.Spec{RadioStack: config.StackKernel}
	history := config.Duration(time.Hour)
	var after, file string
	var synthetic bool
	cmd := &cobra.Command{
		Use:   "init DIR",
		Short: "Generate a new cluster's certificates, keys and configuration",
		Long: `Writes into DIR, which must be absent or empty, everything that a cluster needs: a
certificate authority, cluster.yaml (roster and policy), the ledger's first
record, and one directory per node with its certificate, keys and node.yaml.

ward.yaml describes the whole cluster: hosts, patients and their patches, who may ask
what. With --file it is read, without it the flags write one into DIR, to be changed
and used for the next cluster.

The default policy lets the querier dr-a ask everything about the cohort "all"
and about each of its patients by name.
A gateway has no patches until its node.yaml names them. For a trial --synthetic gives
every patient a made-up heart.
Gateways get radio.stack: kernel, so their Bluetooth patches need bluetoothd. For raw
HCI without bluetoothd, change it to hci, or run them with STATNET_RADIO_STACK=hci.

A ledger that has lost its quorum for ever is followed by a new one: --after names
the node.yaml of a stopped node of the old cluster, best the one with the longest
ledger. Its last checkpoint is checked and written into the new ledger's first
record. Nothing else is taken over: all keys are new, and no heartbeats move.`,
		Example: "  statnet init ward --gateways 3 --servers 3 --verifiers 4 --patients 9\n  statnet init trial --synthetic\n  statnet init -f ward.yaml ward\n  statnet server --config ward/s1/node.yaml",
		Args:    cli.Exactly[*cobra.Command](1, "DIR", "statnet init ward"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if history <= 0 {
				return cli.Usagef(cmd.CommandPath()+" --help", "--history %s: must be positive, e.g. 1h", history)
			}
			if after != "" {
				last, err := provision.LastCheckpoint(after)
				if err != nil {
					return cli.Usagef(cmd.CommandPath()+" --help", "--after %s: %v; want the node.yaml of a stopped node with a ledger, e.g. old/v1/node.yaml", after, err)
				}
				spec.After = last
			}
			if !cmd.Flags().Changed("issuer") {
				spec.Issuer, spec.Validity = true, year
			}
			spec.Sources = func(int, string) []config.Source { return nil }
			synthetic = synthetic || cmd.Flags().Changed("history")
			if synthetic {
				spec.Sources = provision.Synthetic(history)
			}
			if file != "" {
				ward, err := readWard(cmd, file)
				if err != nil {
					return err
				}
				if synthetic {
					madeUp(ward, spec.Sources)
				}
				spec.Ward = ward
			}
			return runInit(cmd, args[0], spec)
		},
	}
	f := cmd.Flags()
	f.StringVarP(&file, "file", "f", "", "ward.yaml that describes the cluster, instead of the flags about it")
	f.IntVar(&spec.Gateways, "gateways", 3, "number of gateways")
	f.IntVar(&spec.Servers, "servers", 3, "number of servers")
	f.IntVar(&spec.Verifiers, "verifiers", 4, "number of verifiers: 4, 7, 10, ... survive 1, 2, 3, ... bad ones; 3 are safe, but one silent verifier stops queries")
	f.IntVar(&spec.Patients, "patients", 9, "number of patients in all, dealt out over the gateways")
	f.StringVar(&spec.Name, "name", provision.DefaultName, "name of the cluster")
	f.StringVar(&spec.Host, "host", "127.0.0.1", "host of every address")
	f.IntVar(&spec.BasePort, "base-port", provision.DefaultBasePort, "ports: servers from +1, verifiers from +101, their raft from +201, the issuer +301 and +302")
	f.StringVar(&spec.LogLevel, "node-log-level", "info", "log level written into each node.yaml")
	f.BoolVar(&spec.Issuer, "issuer", false, "short certificates: 7 days, gateways 30; the issuer on the operator's machine, ports +301 and +302, must then always run. Not given, they are valid for a year and renewed after eight months. With =false nothing renews them")
	f.StringVar(&after, "after", "", "node.yaml of a stopped node whose ledger this one follows")
	f.BoolVar(&synthetic, "synthetic", false, "give every patient a made-up heart, for a trial; with --file in place of its patches")
	f.Var(&history, "history", "as --synthetic, with that much signal before each gateway's start, e.g. 1h")
	return cmd
}

// ofTheWard are the flags that say what ward.yaml says.
var ofTheWard = []string{"gateways", "servers", "verifiers", "patients", "name", "host", "base-port", "issuer"}

func readWard(cmd *cobra.Command, file string) (*config.Ward, error) {
	for _, flag := range ofTheWard {
		if cmd.Flags().Changed(flag) {
			return nil, cli.Usagef("statnet help config", "--%s and --file %s: the file says that, too; leave the flag out", flag, file)
		}
	}
	ward, err := config.ReadWard(file)
	if err != nil {
		return nil, nodeconfig.Explain("read "+file, file, err)
	}
	return ward, nil
}

// madeUp gives every patient of a ward a made-up heart in place of patches.
func madeUp(w *config.Ward, sources func(gateway int, patient string) []config.Source) {
	for i, g := range w.Gateways {
		patients := slices.Clone(g.Patients)
		for _, p := range g.Patches {
			patients = append(patients, p.Patient)
		}
		slices.Sort(patients)
		var patches []config.Patch
		for _, patient := range slices.Compact(patients) {
			for _, s := range sources(i, patient) {
				patches = append(patches, config.Patch{ID: fmt.Sprintf("patch-%d", len(patches)+1), Patient: patient, Source: s})
			}
		}
		w.Gateways[i].Patches = patches
	}
}

func runInit(cmd *cobra.Command, dir string, spec provision.Spec) error {
	globals, err := cli.GlobalsFrom(cmd.Flags())
	if err != nil {
		return err
	}
	if err := checkInit(spec); err != nil {
		return err
	}
	written, err := provision.Write(dir, spec)
	if err != nil {
		return explainInit(dir, err)
	}
	addresses := written.Cluster.Addresses()
	for _, operator := range written.Of(config.RoleOperator) {
		if n, err := config.ReadNode(operator.File); err == nil {
			addresses = append(addresses, n.Renew.Address)
		}
	}
	nodeconfig.WarnMDNS(cmd.ErrOrStderr(), addresses...)
	return printInit(cmd, globals, written, spec.After)
}

// checkInit names the flag where provision could only name the number.
func checkInit(s provision.Spec) error {
	const next = "statnet init --help"
	for _, n := range []struct {
		flag            string
		got, low, limit int
		good            string
	}{
		{"gateways", s.Gateways, 1, 1000, "3"},
		{"servers", s.Servers, 1, config.MaxServers, "3"},
		{"verifiers", s.Verifiers, 1, config.MaxVerifiers, "4"},
		{"patients", s.Patients, s.Gateways, s.Gateways * config.MaxPatientsOfGateway, fmt.Sprint(3 * s.Gateways)},
		{"base-port", s.BasePort, 1, 65000, "7000"},
	} {
		if n.got < n.low || n.got > n.limit {
			return cli.Usagef(next, "--%s %d: must be from %d to %d, e.g. %s", n.flag, n.got, n.low, n.limit, n.good)
		}
	}
	if levels := []string{"debug", "info", "warn", "error"}; !slices.Contains(levels, s.LogLevel) {
		return cli.Usagef(next, "--node-log-level %s: must be one of %s, e.g. info", s.LogLevel, strings.Join(levels, ", "))
	}
	if !config.ValidName(s.Name) {
		return cli.Usagef(next, "--name %s: must be lower-case letters, digits, '-' and '.', e.g. ward.example", s.Name)
	}
	return nil
}

func explainInit(dir string, err error) error {
	var full *provision.NotEmptyError
	if errors.As(err, &full) {
		return &cli.Error{
			Code: cli.Usage, Err: err, What: fmt.Sprintf("init %s: the directory is not empty", dir),
			Cause: "a cluster is never written over another, because its keys could not be made again",
			Next:  "statnet init " + filepath.Clean(dir) + "-2",
		}
	}
	var problems config.Problems
	if errors.As(err, &problems) {
		return nodeconfig.Explain("init "+dir, dir, err)
	}
	return fmt.Errorf("init: %w", err)
}

// year is how long certificates are valid by default: an issuer that is away for months
// does no harm.
const year = 365 * 24 * time.Hour

// validity says how long the certificates live, and what renews them.
func validity(w *provision.Written) string {
	for _, n := range w.Of(config.RoleOperator) {
		c, err := config.ReadNode(n.File)
		if err != nil || !c.Issuer.On() {
			continue
		}
		life := "7 days (gateways 30)"
		if c.Issuer.Validity != 0 {
			life = c.Issuer.Validity.String()
		}
		return "certificates are valid for " + life + " and renewed while this runs: statnet issuer --config " + n.File
	}
	return "certificates are valid for one year and nothing renews them; without --issuer=false they renew themselves"
}

func printInit(cmd *cobra.Command, globals cli.Globals, w *provision.Written, after *record.Predecessor) error {
	type node struct {
		Path    string `json:"path"`
		Config  string `json:"config"`
		Address string `json:"address,omitempty"`
	}
	out := struct {
		Schema     string `json:"schema"`
		Dir        string `json:"dir"`
		Name       string `json:"name"`
		Digest     string `json:"cluster_sha256"`
		FaultModel string `json:"fault_model"`
		After      string `json:"after,omitempty"` // origin of the ledger that this one follows
		Nodes      []node `json:"nodes"`
	}{"statnet.init.v1", w.Dir, w.Cluster.Name, fmt.Sprintf("%x", w.Cluster.Digest), w.Cluster.FaultModel(), "", nil}
	rows := cli.Rows{Head: []string{"node", "config", "address"}}
	addresses := map[string]string{}
	for _, m := range w.Cluster.Members() {
		addresses[m.Path()] = m.Address
	}
	for _, n := range w.Nodes {
		out.Nodes = append(out.Nodes, node{n.Path(), n.File, addresses[n.Path()]})
		rows.Add(n.Path(), n.File, addresses[n.Path()])
	}
	rows.Notes = []string{
		"", fmt.Sprintf("cluster %s, ledger %s, %d of %d servers open a result", w.Cluster.Name, w.Cluster.FaultModel(), w.Cluster.Opening.Threshold, len(w.Cluster.Servers)),
		"keep " + filepath.Join(w.Dir, "ca", "root.key") + " away from every node",
		validity(w),
	}
	if after != nil {
		out.After = after.Origin
		rows.Notes = append(rows.Notes, "the ledger follows "+after.Origin)
	}
	return cli.Print(cmd.OutOrStdout(), globals.Output, out, rows)
}
