package commands

import (
	"slices"

	"github.com/spf13/cobra"
)

// groups are the sections of `statnet --help`, in order. Cobra lists the remaining commands
// (version, help and completion) under "Additional Commands".
var groups = []struct {
	title    string
	commands []string
}{
	{"Run queries:", []string{"query", "report", "dashboard"}},
	{"Manage patients and access:", []string{"patient", "patch", "policy"}},
	{"Set up and change a cluster:", []string{"init", "install", "config", "ceremony", "token", "enroll", "roster"}},
	{"Run a node:", []string{"gateway", "verifier", "server", "issuer"}},
	{"Monitor, audit and back up:", []string{"status", "doctor", "ledger", "backup", "restore"}},
	{"Try statnet without a cluster:", []string{"demo", "bench", "ecg"}},
}

// assignGroups sorts the subcommands of root into [groups].
func assignGroups(root *cobra.Command) {
	for _, g := range groups {
		root.AddGroup(&cobra.Group{ID: g.title, Title: g.title})
		for _, c := range root.Commands() {
			if slices.Contains(g.commands, c.Name()) {
				c.GroupID = g.title
			}
		}
	}
}
