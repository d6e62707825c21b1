package bluetooth

import (
	"context"
	"errors"
	"os"

	"github.com/spf13/cobra"

	"statnet/ecg/ble/radio"
	"statnet/internal/cli"
	"statnet/internal/host"
)

// frames is the descriptor to which the child writes frames. Standard output is left to the
// Bluetooth library, which logs there.
const frames = 3

// Command returns the hidden `statnet radio` command, the child process in which a gateway runs
// the Bluetooth library:
//
//	gateway ──order──▶ stdin │ statnet radio │ fd 3 ──frames──▶ gateway
func Command() *cobra.Command {
	return &cobra.Command{
		Use: "radio", Short: "Run the Bluetooth library for a gateway, which starts this itself",
		Hidden: true, Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return runRadio(cmd.Context(), os.NewFile(frames, "frames"))
		},
	}
}

func runRadio(ctx context.Context, out *os.File) error {
	if info, err := out.Stat(); err != nil || info.Mode()&(os.ModeNamedPipe|os.ModeSocket) == 0 {
		return cli.Usagef("statnet gateway --help", "statnet radio: descriptor %d is not a pipe: a gateway starts this command", frames)
	}
	// A gateway that runs as root starts its child with all capabilities. Only a build with cgo
	// cannot drop them, of which the gateway has warned.
	_ = host.DropCapabilities()
	err := radio.Run(ctx, os.Stdin, out)
	if exit, ok := errors.AsType[*radio.ExitError](err); ok {
		return &cli.Error{Code: cli.Unavailable, What: "radio child", Cause: exit.Error(), Next: "statnet doctor", Err: err}
	}
	return err
}
