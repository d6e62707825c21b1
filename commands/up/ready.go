package up

import (
	"fmt"
	"slices"
	"strings"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/disk"
	"statnet/roles/node"
	"statnet/roles/node/health"
	"statnet/roles/node/nodeconfig"
)

// readyText says that the cluster runs, what it does not protect, and what to type next. sudo
// precedes each command.
func readyText(w *ward, r *roster, sudo string) string {
	var now *config.Cluster
	var proven, sharedKeys bool
	r.ledger.View(func(s *fsm.State) {
		now, proven, sharedKeys = s.Cluster(), s.Proofs(), s.HasSharedProofKeys()
	})
	lines := []string{fmt.Sprintf("ready: %s has %d verifiers, %d servers and a collective key.", now.Name, now.N(), len(now.Servers))}
	if warning := now.SharedComputerWarning(); warning != "" {
		lines = append(lines, warning)
	}
	switch {
	case sharedKeys:
		lines = append(lines, config.SharedKeysWarning)
	case proven:
	case w.Proofs == config.CeremonyAuto:
		lines = append(lines, "The nodes are creating the proof keys, and status shows their progress. Until then results are checked, not verified.")
	default:
		lines = append(lines, "Proofs are off, so results are checked, not verified.")
	}
	if w.backupDir() == "" && !w.runsGateways() {
		lines = append(lines, health.NoBackupNote(w.dir))
	}
	if unsent := w.foldersToSend(); len(unsent) > 0 {
		lines = append(lines, fmt.Sprintf("Move these folders from %s to their machines, and run statnet install there: %s.", w.folder(""), strings.Join(unsent, ", ")))
	}
	return strings.Join(append(lines, "", "  "+sudo+"statnet "+strings.Join(w.nextCommands(now), "\n  "+sudo+"statnet ")), "\n")
}

// foldersToSend lists the nodes that ward.yaml put on other machines, and whose folders are still here.
func (w *ward) foldersToSend() (ids []string) {
	local := w.localNodes()
	for _, m := range w.Cluster(func(string, string) config.Hex { return nil }).Members() {
		isLocal := slices.ContainsFunc(local, func(n localNode) bool { return n.path == m.Path() })
		if !isLocal && m.Role != config.RoleQuerier && exists(w.folder(m.ID)) {
			ids = append(ids, m.ID)
		}
	}
	return ids
}

// nextCommands returns the arguments of commands that work as printed, in this working directory.
func (w *ward) nextCommands(now *config.Cluster) []string {
	operator := w.operatorFile()
	found, err := nodeconfig.FindFile("")
	isFound := err == nil && disk.SameFile(found, operator)
	asOperator := configFlag(operator)
	if isFound {
		asOperator = ""
	}
	commands := []string{"status" + asOperator}
	if len(now.Gateways) == 0 {
		return append(commands, "token create --id gw-1"+asOperator)
	}
	folders := node.Ward{Dir: w.dir, Roster: now}
	here, _ := folders.Queriers()
	i := slices.IndexFunc(here, func(q *config.Node) bool { return len(now.Rules(q.ID)) > 0 })
	if i < 0 {
		return commands
	}
	query, asDoctor := "query --stat variance --window 24h", configFlag(w.file(here[i].ID))
	_, isTrial := folders.TrialQuerier()
	if !isTrial || !isFound || nodeconfig.IsNamedByEnvironment() {
		query += asDoctor
	}
	return append(commands, query, "dashboard"+asDoctor)
}

func configFlag(file string) string { return " --config " + cli.QuotePath(file) }
