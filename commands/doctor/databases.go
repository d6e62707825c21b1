package doctor

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"statnet/chain"
	"statnet/chain/raftstore"
	"statnet/chain/signer"
	"statnet/config"
	"statnet/internal/disk"
	"statnet/roles/gateway"
	"statnet/roles/node"
	"statnet/roles/node/nodeconfig"
	"statnet/roles/verifier"
)

const databasesCheck = "databases"

// database is a bbolt file of a node, or its signer journal.
type database struct {
	path   string
	check  func(path string) error
	absent Level // of a node that has run and lacks the file
	depth  depth
}

// depth says how much of a database its check covers.
type depth string

const (
	inFull    depth = "checked in full"
	pagesOnly depth = "pages checked, but not the rows in them"
)

// databases lists the files that the node's role may have.
func (d *Doctor) databases() []database {
	file := func(name string) string { return filepath.Join(d.Node.DataDir, name) }
	pages := func(path string) error {
		return disk.Guard(path, func() error { return disk.CheckAfterCut(path, 0) })
	}
	leaves := func(check disk.PageCheck) func(string) error {
		return func(path string) error { return chain.CheckLedgerFile(path, check) }
	}
	copyIn := func(name string, absent Level) database {
		return database{file(name), leaves(disk.CheckAfterCut), absent, inFull}
	}
	switch d.Node.Role {
	case config.RoleVerifier:
		ledger, raft, index := verifier.Databases(d.Node.DataDir)
		return []database{
			{ledger, leaves(disk.CheckBolt), Fail, inFull},
			{raft, raftstore.CheckFile, Fail, inFull},
			{filepath.Join(filepath.Dir(raft), "signer.journal"), signer.CheckFile, Fail, inFull},
			{index, pages, Warn, pagesOnly},
			copyIn(node.CommandsFile, OK),
		}
	case config.RoleServer:
		return []database{{file("server.db"), pages, Warn, pagesOnly}, copyIn(node.LedgerFile, Warn), copyIn(node.CommandsFile, OK)}
	case config.RoleGateway:
		return []database{{file(gateway.StoreFile), pages, Warn, pagesOnly}, copyIn(node.LedgerFile, Warn), copyIn(node.CommandsFile, OK)}
	}
	var copies []database // each exists only if its command has run
	for _, name := range node.CopyFiles() {
		copies = append(copies, copyIn(name, OK))
	}
	return copies
}

func (d *Doctor) remedies() node.Remedies { return node.Remedies{Node: d.Node, Roster: d.Cluster} }

// checkDivergence returns a line if a verifier has diverged. Its databases may be intact nevertheless.
func (d *Doctor) checkDivergence() []Line {
	if d.Node.Role != config.RoleVerifier {
		return nil
	}
	switch reason, err := verifier.ReadDivergence(d.Node.DataDir); {
	case err != nil:
		return []Line{{Warn, databasesCheck, "not checked for a divergence: " + oneLine(err), "run this as the node's user, or with sudo"}}
	case reason != "":
		return []Line{{Fail, databasesCheck, strings.TrimSpace(reason), d.remedies().ForLostVerifier()}}
	}
	return nil
}

// checkDatabases checks every page of each database that no process has open, which a start does not.
func (d *Doctor) checkDatabases() []Line {
	all := d.databases()
	hasRun := slices.ContainsFunc(all, func(db database) bool { return !isAbsent(db.path) })
	if !hasRun {
		return d.explainNoDatabases(all)
	}
	var lines []Line
	var inUse []string
	checked := map[depth][]string{}
	for _, db := range all {
		name := filepath.Base(db.path)
		switch err := db.check(db.path); {
		case err == nil:
			checked[db.depth] = append(checked[db.depth], name)
		case errors.Is(err, disk.ErrLocked):
			inUse = append(inUse, name)
		case errors.Is(err, fs.ErrNotExist):
			lines = append(lines, d.explainAbsence(db)...)
		case errors.As(err, new(*disk.DamageError)):
			lines = append(lines, Line{Fail, databasesCheck, oneLine(err), d.remedies().ForDamage(db.path)})
		default:
			lines = append(lines, Line{Warn, databasesCheck, name + " was not checked: " + oneLine(err), "run this as the node's user, or with sudo"})
		}
	}
	if len(inUse) > 0 {
		lines = append(lines, Line{Warn, databasesCheck, "in use, and so not checked: " + strings.Join(inUse, ", "), d.explainHowToStop()})
	}
	if len(checked) > 0 {
		lines = append(lines, Line{OK, databasesCheck, describeChecked(checked), ""})
	}
	return lines
}

func describeChecked(checked map[depth][]string) string {
	var parts []string
	for _, how := range []depth{inFull, pagesOnly} {
		if names := checked[how]; len(names) > 0 {
			parts = append(parts, string(how)+": "+strings.Join(names, ", "))
		}
	}
	return strings.Join(parts, "; ")
}

func isAbsent(path string) bool {
	_, err := os.Stat(path)
	return errors.Is(err, fs.ErrNotExist)
}

func (d *Doctor) explainAbsence(db database) []Line {
	switch db.absent {
	case Fail:
		return []Line{{Fail, databasesCheck, db.path + " is missing", d.remedies().ForDamage(db.path)}}
	case Warn:
		return []Line{{Warn, databasesCheck, db.path + " is missing", "the next start creates it; if the node had it before, find out what removed it"}}
	}
	return nil
}

// explainNoDatabases returns no line for a role that needs none.
func (d *Doctor) explainNoDatabases(all []database) []Line {
	if !slices.ContainsFunc(all, func(db database) bool { return db.absent != OK }) {
		return nil
	}
	return []Line{{Warn, databasesCheck, "none in " + d.Node.DataDir, "the first start creates them; if the node has run before, check data_dir in " + d.Node.File}}
}

func (d *Doctor) explainHowToStop() string {
	stop := nodeconfig.ServiceOf(d.Node).Stop()
	if d.Node.Role == config.RoleQuerier || d.Node.Role == config.RoleOperator {
		stop = "end the other statnet processes of " + d.Node.ID
	}
	return fmt.Sprintf("only if you suspect the disk: %s, and run doctor again", stop)
}
