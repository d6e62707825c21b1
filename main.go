// Command statnet computes verifiable, encrypted statistics over the heartbeats of many
// patients. Named patients' trends and ECG can be released to their doctor if the policy grants
// it. This file has the signals and the exit code; commands/root.go lists what can be typed.
package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"

	"statnet/commands"
	"statnet/internal/cli"
)

func main() { os.Exit(int(run())) }

// run is main with deferred calls. SIGINT and SIGTERM cancel the context; a
// second signal ends the process at once.
func run() cli.Code {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	context.AfterFunc(ctx, stop)
	return cli.Report(os.Stderr, commands.Run(ctx, os.Args[1:], os.Stdout, os.Stderr))
}
