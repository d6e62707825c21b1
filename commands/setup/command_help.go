package setup

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"statnet/config"
	"statnet/internal/cli"
)

// exitCodes is the help topic `statnet help exit-codes`. A command without Run
// is what cobra calls an additional help topic.
func exitCodes() *cobra.Command {
	var b strings.Builder
	b.WriteString("The exit code says how a command ended. A number never changes its meaning.\nThe answer to a question is printed only with 0 and 3.\n\n")
	for _, c := range cli.Codes {
		fmt.Fprintf(&b, "  %3d  %s\n", int(c), c)
	}
	return &cobra.Command{Use: "exit-codes", Short: "Exit codes and their meanings", Long: strings.TrimRight(b.String(), "\n")}
}

// keysText documents every key from the structs that read them.
func keysText() string {
	var b strings.Builder
	b.WriteString(`Three kinds of file, all strict: an unknown key, a wrong type, a duplicate or
missing key is an error with its line and a value that would work.

A value in node.yaml can be overridden: flag, then environment variable, then
file, then default. The variable of data_dir is STATNET_DATA_DIR, that of
log.level is STATNET_LOG_LEVEL; lists have none. Durations need a unit: 30s, 5m,
36h, 7d, 2w. Sizes too: 512MiB, 16GiB.

A running node reads node.yaml again on SIGHUP (systemctl reload). Keys marked
SIGHUP take effect at once, for others it says that it must be restarted. A file
with a mistake changes nothing; the log says what is wrong.

node.yaml
`)
	writeKeys(&b, config.NodeKeys())
	b.WriteString("\ncluster.yaml\n")
	writeKeys(&b, config.ClusterKeys())
	b.WriteString("\nward.yaml, for statnet init --file\n")
	writeKeys(&b, config.WardKeys())
	return strings.TrimRight(b.String(), "\n")
}

func writeKeys(b *strings.Builder, keys []config.Key) {
	for _, k := range keys {
		notes := []string{k.Type}
		if k.Required {
			notes = append(notes, "required")
		}
		if len(k.Enum) > 1 {
			notes = append(notes, strings.Join(k.Enum, "|"))
		}
		if k.Reload {
			notes = append(notes, "SIGHUP")
		}
		if k.Default != "" {
			notes = append(notes, "default "+k.Default)
		}
		fmt.Fprintf(b, "  %s  (%s)\n      %s\n", k.Path, strings.Join(notes, ", "), k.Doc)
	}
}
