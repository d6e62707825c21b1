// Command arm64 prints what statnet ecg finds in the given recordings, which run.sh compares
// between platforms. One process reads them all, because statnet starts slowly in an emulator.
package main

import (
	"context"
	"fmt"
	"os"

	"statnet/commands"
	"statnet/internal/cli"
)

func main() {
	for _, file := range os.Args[1:] {
		for _, command := range []string{"detect", "events", "hrv"} {
			fmt.Fprintln(os.Stdout, "===", command, file)
			args := []string{"ecg", command, file, "--output", "json"}
			cli.Report(os.Stdout, commands.Run(context.Background(), args, os.Stdout, os.Stdout))
		}
	}
}
