package radio

import (
	"errors"
	"strings"

	"github.com/spf13/cobra"

	"statnet/internal/cli"
	"statnet/lab/radio/patch"
	"statnet/lab/radio/shim"
)

// Commands returns `statnet sim` and `statnet shim-exec`, which run a program
// with a virtual radio. They are hidden because only tests and demos use them.
func Commands() []*cobra.Command { return []*cobra.Command{simCommand(), shimCommand()} }

func simCommand() *cobra.Command {
	var cfg Config
	var kind, fault string
	c := &cobra.Command{
		Use:     "sim [flags] -- CMD [ARG...]",
		Short:   "Run a program with a virtual Bluetooth radio and simulated patches",
		Example: "  statnet sim --patches 3 --fault kill -- statnet gateway --config gw1/node.yaml",
		Hidden:  true,
		Args:    requireCommand,
		RunE: func(cmd *cobra.Command, args []string) error {
			cfg.Kind, cfg.Fault = patch.Kind(kind), Fault(fault)
			if cfg.Patches == 0 { // not the default, but typed
				return cli.Usagef("statnet sim --help", "--patches 0: want 1 to 64, e.g. 3")
			}
			return run(cmd.Context(), cfg, args)
		},
	}
	f := c.Flags()
	f.IntVar(&cfg.Patches, "patches", 3, "simulated patches, 1 to 64")
	f.StringVar(&kind, "kind", string(patch.Statnet), "kind of patch: "+Kinds())
	f.Int64Var(&cfg.RateHz, "rate", 0, "sampling rate in Hz; 0 for the kind's default")
	f.Uint64Var(&cfg.Seed, "seed", 1, "seed of the first patch's synthetic ECG; each further patch adds 1")
	f.StringVar(&cfg.Record, "record", "", "WFDB record that the victim plays instead")
	f.StringVar(&fault, "fault", string(None), "fault to inject: "+joined(Faults()))
	f.DurationVar(&cfg.At, "at", cfg.WithDefaults().At, "time of the fault")
	f.DurationVar(&cfg.For, "for", 0, "how long connfail and cycle last; 0 means 8s and 14s")
	f.IntVar(&cfg.Victim, "victim", 0, "index of the patch that has the fault, from 0")
	return c
}

// shimCommand is started by package shim, not typed.
func shimCommand() *cobra.Command {
	var sock int
	c := &cobra.Command{
		Use: shim.Command + " -- CMD [ARG...]", Short: "Become a program whose Bluetooth sockets are served by statnet sim",
		Hidden: true, Args: requireCommand,
		RunE: func(_ *cobra.Command, args []string) error { return explain(shim.Exec(sock, args)) },
	}
	c.Flags().IntVar(&sock, "sock", 3, "descriptor of the socket to the supervisor")
	return c
}

func requireCommand(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return cli.Usagef(cmd.CommandPath()+" --help", "%s: needs a command after --, e.g. -- statnet gateway --config node.yaml", cmd.CommandPath())
	}
	return nil
}

// Kinds returns the kinds of patch that can be simulated, separated by commas.
func Kinds() string { return joined(patch.Kinds()) }

func joined[T ~string](list []T) string {
	s := make([]string, len(list))
	for i, x := range list {
		s[i] = string(x)
	}
	return strings.Join(s, ", ")
}

// explain turns a failure to run the shim into an error with exit code
// Unavailable and a remedy. It returns other errors unchanged.
func explain(err error) error {
	if !errors.Is(err, shim.ErrUnavailable) && !errors.Is(err, errShim) {
		return err
	}
	return &cli.Error{Code: cli.Unavailable, What: "virtual radio", Cause: err.Error(), Err: err,
		Next: "run it on Linux 5.14 or newer, amd64, arm64 or arm, outside other sandboxes"}
}
