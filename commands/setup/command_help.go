package setup

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"statnet/config"
	"statnet/internal/cli"
)

// BeforeTables separates the opening of a help text from its tables, which follow the usage.
const BeforeTables = "\n\n\n"

// exitCodes returns the help topic `statnet help exit-codes`. Cobra treats a command without Run as
// a help topic.
func exitCodes() *cobra.Command {
	var b strings.Builder
	b.WriteString("The exit code says how a command ended. A number never changes its meaning.\nA query prints its result only with exit code 0 or 3." + BeforeTables)
	for _, c := range cli.Codes {
		fmt.Fprintf(&b, "  %3d  %s\n", int(c), c)
	}
	return &cobra.Command{Use: "exit-codes", Short: "Exit codes and their meanings", Long: strings.TrimRight(b.String(), "\n")}
}

// keysText returns the reference of all configuration keys, generated from the struct tags.
func keysText() string {
	var b strings.Builder
	b.WriteString(`Validates and shows configuration files, whose keys are listed below. An unknown,
duplicate or missing key or a wrong type is an error. Durations need a unit (30s, 5m,
36h, 7d, 2w), and so do sizes (512MiB, 16GiB).

A flag overrides an environment variable, which overrides node.yaml. The variable for
log.level is STATNET_LOG_LEVEL, and so on; lists have none. On SIGHUP (systemctl reload),
a node applies the keys marked SIGHUP, and logs that others need a restart. An invalid
file changes nothing, and the log says what is wrong.` + BeforeTables + `node.yaml
`)
	writeKeys(&b, config.NodeKeys())
	b.WriteString("\ncluster.yaml\n")
	writeKeys(&b, config.ClusterKeys())
	b.WriteString("\nward.yaml, for statnet up and statnet init\n")
	wardKeys := config.WardKeys()
	for i, k := range wardKeys { // cluster.yaml has only the stored names
		wardKeys[i].Enum = config.Words(k.Enum)
	}
	writeKeys(&b, wardKeys)
	return strings.TrimRight(b.String(), "\n")
}

// helpWidth is the width of a key's description, in columns.
const helpWidth = 100

func writeKeys(b *strings.Builder, keys []config.Key) {
	for _, k := range keys {
		notes := []string{k.Type}
		if k.Required {
			notes = append(notes, "required")
		}
		values := ""
		if len(k.Enum) > 1 {
			values = strings.Join(k.Enum, "|")
		}
		if len(values) > helpWidth/2 {
			k.Doc += ". Values: " + strings.Join(k.Enum, " ")
		} else if values != "" {
			notes = append(notes, values)
		}
		if k.Reload {
			notes = append(notes, "SIGHUP")
		}
		if k.Default != "" {
			notes = append(notes, "default "+k.Default)
		}
		fmt.Fprintf(b, "  %s  (%s)\n      %s\n", k.Path, strings.Join(notes, ", "), strings.Join(cli.WrapWords(k.Doc, helpWidth), "\n      "))
	}
}
