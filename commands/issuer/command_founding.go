package issuer

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"statnet/commands/setup"
	"statnet/commands/up"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node"
	"statnet/roles/node/grants"
	"statnet/roles/node/nodeconfig"
	"statnet/roles/operator/founding"
	"statnet/roles/operator/provision"
)

// runFounding is `statnet enroll -f`.
func runFounding(cmd *cobra.Command, globals cli.Globals, r Request, file string) error {
	if err := checkFoundingFlags(cmd, globals); err != nil {
		return err
	}
	plan, err := founding.ReadPlan(file)
	if err != nil {
		return err
	}
	machine, err := plan.MachineOf(r.Token)
	if err != nil {
		return err
	}
	f := &founding.Founder{Plan: plan, Machine: machine, Dir: r.Dir,
		In: cmd.InOrStdin(), Out: cmd.OutOrStdout(), Err: cmd.ErrOrStderr(), Globals: globals, Now: time.Now}
	installs := false
	if f.Dir == "" {
		f.Dir, installs = defaultFolder(machine, r)
	}
	if err := f.Enrol(cmd.Context(), r.Token); err != nil {
		return err
	}
	if installs {
		var note string
		if f.Dir, note, err = setup.Settle(cmd.Flags(), f.Dir, r.Token.Identity.Role); err != nil {
			return err
		}
		if note != "" {
			fmt.Fprintf(f.Out, "%s: %s\n", r.Token.Identity.Path(), note)
		}
	}
	return printNextCommands(f)
}

func checkFoundingFlags(cmd *cobra.Command, globals cli.Globals) error {
	for _, flag := range []string{"again", "proofs", "listen", "raft-listen"} {
		if cmd.Flags().Changed(flag) {
			return cli.Usagef("statnet enroll --help", "--%s and --file: in a founding the file must say everything; omit the flag", flag)
		}
	}
	if globals.Output != cli.Table {
		return cli.Usagef("omit --output", "--output %s and --file: a founding asks its administrator, and prints only text", globals.Output)
	}
	return nil
}

// defaultFolder returns the folder of a machine without --dir, and whether its node is to be installed
// from there. Several entries go where `statnet up` looks for them.
func defaultFolder(m founding.Machine, r Request) (dir string, installs bool) {
	id := r.Token.Identity
	settled := setup.SettledDir(id.Role)
	hasServices := os.Geteuid() == 0 && m.Count(config.RoleGateway) == 0
	switch {
	case m.HasWardFolder() && hasServices:
		return nodeconfig.SystemWard, false
	case m.HasWardFolder():
		return nodeconfig.LocalWard, false
	case settled != "" && founding.HasEnrolled(settled, r.Token): // by an earlier run
		return settled, false
	}
	return id.ID, true
}

// printNextCommands says how the machine's nodes are started, and what its queriers can ask.
func printNextCommands(f *founding.Founder) error {
	var commands, cautions []string
	var origin string
	for _, m := range f.Machine.Nodes {
		file := filepath.Join(f.NodeDir(m), provision.NodeFile)
		n, err := checkFolder(file)
		if err != nil {
			return nodeconfig.Explain("read "+file, file, err)
		}
		origin = n.Origin
		if m.Role == config.RoleQuerier {
			cautions = grants.Cautions(n.Cluster)
		}
		for _, command := range commandsOf(f, n, file) {
			if !slices.Contains(commands, command) {
				commands = append(commands, command)
			}
		}
	}
	for _, caution := range cautions {
		fmt.Fprintln(f.Out, caution)
	}
	fmt.Fprintf(f.Out, "%s has joined %s. Next:\n\n  %s\n", f.Machine, origin, strings.Join(commands, "\n  "))
	return nil
}

// commandsOf returns the next commands for one node, whose node.yaml is in file.
func commandsOf(f *founding.Founder, n *node.Node, file string) (commands []string) {
	sudo, asNode := nodeconfig.Sudo(f.Dir), " --config "+cli.QuotePath(file)
	switch role := n.Config.Role; {
	case role == config.RoleQuerier:
		for _, query := range up.FoundedQueries(f.Plan.Ward, n.Cluster, n.Config.ID, n.Created) {
			commands = append(commands, sudo+"statnet "+query+asNode)
		}
		return append(commands, sudo+"statnet dashboard"+asNode)
	case f.Dir == nodeconfig.SystemDir: // its service has been started
		return []string{"sudo statnet status"}
	case role == config.RoleOperator:
		return []string{sudo + "statnet status" + asNode}
	case f.Machine.HasWardFolder():
		return []string{nodeconfig.UpCommand(f.Dir)}
	}
	return []string{"statnet " + n.Config.Role + asNode}
}
