package structure

import (
	"slices"
	"strings"
	"testing"
)

// order lists the top-level folders from the top. A folder imports only itself and the folders of later rows.
// "." is main.go.
var order = [][]string{
	{"deploy"},
	{"."},
	{"commands"},
	{"lab"},
	{"roles"},
	{"chain", "store", "wire"},
	{"crypto", "stat"},
	{"internal"},
	{"config", "ecg"},
	{"internal/bom"},
}

// Two parts of roles/ are no role: every node runs on the first, and commands show results with the second.
const (
	nodeRuntime = "roles/node"
	reports     = "roles/querier/report"
)

// betweenCommands lists the imports from one command into another. In each, one command does what the other does.
var betweenCommands = []arrow{
	{"commands/dashboard", "commands/query"},       // the page Query reads a query as the command does
	{"commands/dashboard/ward", "commands/roster"}, // the page Ward admits patients
	{"commands/issuer", "commands/setup"},          // enroll installs a node's files
	{"commands/issuer", "commands/up"},             // enroll prints a founded cluster's queries as up does
	{"commands/patch", "commands/setup"},           // a first Bluetooth patch unblocks the adapter
}

// arrow is an import of one of our packages by another.
type arrow struct{ from, to string }

func TestTopLevelFoldersImportDownwards(t *testing.T) {
	t.Chdir(root)
	for _, f := range sources(t) {
		if !isEquipment(f.folder) && rowOf(f.folder) < 0 {
			t.Errorf("%s: its top-level folder has no place in the order", f.path)
		}
	}
	for _, a := range arrows(t) {
		if a.pointsUp() {
			t.Errorf("%s imports %s: a top-level folder imports only those below it in %v", a.from, a.to, order)
		}
	}
}

func TestRolesAreIndependent(t *testing.T) {
	t.Chdir(root)
	for _, a := range arrows(t) {
		if a.crossesRoles() {
			t.Errorf("%s imports %s: no role imports another, and %s and %s import no role", a.from, a.to, nodeRuntime, reports)
		}
	}
}

func TestCommandsAreIndependent(t *testing.T) {
	t.Chdir(root)
	found := slices.DeleteFunc(arrows(t), func(a arrow) bool { return !a.crossesCommands() })
	for _, a := range found {
		if !slices.Contains(betweenCommands, a) {
			t.Errorf("%s imports %s: code that commands share belongs below commands/", a.from, a.to)
		}
	}
	for _, a := range betweenCommands {
		if !slices.Contains(found, a) {
			t.Errorf("%s no longer imports %s: remove the pair from betweenCommands", a.from, a.to)
		}
	}
}

func TestTheOrderCatchesWrongArrows(t *testing.T) {
	for _, tt := range []struct {
		arrow
		isWrong bool
	}{
		{arrow{"deploy/man", "commands"}, false},
		{arrow{".", "internal/cli"}, false},
		{arrow{"chain/fsm", "chain/record"}, false},
		{arrow{"internal/disk", "chain"}, true},
		{arrow{"config", "internal/bom"}, false},
		{arrow{"config", "internal/disk"}, true},
		{arrow{"lab/bench", "commands/query"}, true},
		{arrow{"commands", "deploy/notices"}, true},
		{arrow{"chain", "wire"}, true},
		{arrow{"roles/gateway", "roles/gateway/intake"}, false},
		{arrow{"roles/gateway", "roles/node/clock"}, false},
		{arrow{"roles/querier", "roles/querier/report"}, false},
		{arrow{"roles/querier/report", "roles/querier/report/chart"}, false},
		{arrow{"roles/gateway", "roles/verifier"}, true},
		{arrow{"roles/server", "roles/querier/report"}, true},
		{arrow{"roles/node/health", "roles/gateway/intake"}, true},
		{arrow{"roles/node", "roles/querier/report"}, true},
		{arrow{"roles/querier/report", "roles/querier"}, true},
		{arrow{"roles/querier/report/chart", "roles/querier/failure"}, true},
		{arrow{"commands", "commands/up"}, false},
		{arrow{"commands/dashboard", "commands/dashboard/stick"}, false},
		{arrow{"commands/notify", "commands/dashboard/stick"}, true},
	} {
		if got := tt.pointsUp() || tt.crossesRoles() || tt.crossesCommands(); got != tt.isWrong {
			t.Errorf("%s imports %s: refused is %t, want %t", tt.from, tt.to, got, tt.isWrong)
		}
	}
}

func (a arrow) pointsUp() bool {
	return prefix(a.from, 1) != prefix(a.to, 1) && rowOf(a.to) <= rowOf(a.from)
}

func (a arrow) crossesRoles() bool {
	switch {
	case !matches("roles/...", a.from), !matches("roles/...", a.to):
		return false
	case matches(nodeRuntime+"/...", a.to):
		return false
	case matches(reports+"/...", a.from):
		return !matches(reports+"/...", a.to)
	}
	return prefix(a.from, 2) != prefix(a.to, 2)
}

// crossesCommands is false for the root command, which lists all others.
func (a arrow) crossesCommands() bool {
	return strings.HasPrefix(a.from, "commands/") && matches("commands/...", a.to) && prefix(a.from, 2) != prefix(a.to, 2)
}

// rowOf returns the row of order that holds a package, or -1.
func rowOf(folder string) int {
	rowWith := func(name string) int {
		return slices.IndexFunc(order, func(row []string) bool { return slices.Contains(row, name) })
	}
	return max(rowWith(prefix(folder, 1)), rowWith(folder)) // a package may lie below the rest of its folder
}

// prefix returns the first n elements of a folder's path.
func prefix(folder string, n int) string {
	elements := strings.Split(folder, "/")
	return strings.Join(elements[:min(n, len(elements))], "/")
}

// arrows lists the imports of all code but tests and their helpers.
func arrows(t *testing.T) (all []arrow) {
	t.Helper()
	for _, f := range sources(t) {
		for _, target := range f.ours {
			if a := (arrow{f.folder, target}); !isEquipment(f.folder) && !slices.Contains(all, a) {
				all = append(all, a)
			}
		}
	}
	return all
}
