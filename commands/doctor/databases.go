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
	"statnet/internal/cli"
	"statnet/internal/disk"
	"statnet/roles/gateway"
	"statnet/roles/node/nodeconfig"
	"statnet/roles/verifier"
)

const databasesCheck = "databases"

// database is a bbolt file of a node, or its signer journal.
type database struct {
	path   string
	check  func(path string) error
	remedy string // if it is damaged, once the node has stopped
	absent Level  // of a node that has run and lacks the file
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
	remove := func(path string) string { return "rm " + cli.QuotePath(path) }
	copyIn := func(name string, absent Level) database {
		return database{file(name), leaves(disk.CheckAfterCut), remove(file(name)) + " (it is a copy and is downloaded again)", absent, inFull}
	}
	switch d.Node.Role {
	case config.RoleVerifier:
		ledger, raft, index := verifier.Databases(d.Node.DataDir)
		replace := "keep " + d.Node.DataDir + " as evidence; on the operator's machine: sudo statnet token create --role verifier --id NEW --replaces " + d.Node.ID
		return []database{
			{ledger, leaves(disk.CheckBolt), "statnet verifier repair --config " + cli.QuotePath(d.Node.File), Fail, inFull},
			{raft, raftstore.CheckFile, replace, Fail, inFull},
			{filepath.Join(filepath.Dir(raft), "signer.journal"), signer.CheckFile, replace, Fail, inFull},
			{index, pages, remove(index) + " (it is rebuilt from the other verifiers)", Warn, pagesOnly},
			copyIn("commands.db", OK),
		}
	case config.RoleServer:
		replace := "restore the server's backup, or on the operator's machine: sudo statnet token create --role server --id NEW --replaces " + d.Node.ID
		return []database{{file("server.db"), pages, replace, Warn, pagesOnly}, copyIn("ledger.db", Warn), copyIn("commands.db", OK)}
	case config.RoleGateway:
		restore := "check that statnet status calls the backup current, move " + file(gateway.StoreFile) + " away and start the gateway, which fetches its deposits if it makes any"
		return []database{{file(gateway.StoreFile), pages, restore, Warn, pagesOnly}, copyIn("ledger.db", Warn), copyIn("commands.db", OK)}
	}
	var copies []database // each exists only if its command has run
	for _, name := range []string{"ledger.db", "commands.db", "dashboard.db", "desk.db", "notify.db", "issuer-ledger.db", "up.db"} {
		copies = append(copies, copyIn(name, OK))
	}
	return copies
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
			lines = append(lines, db.explainAbsence()...)
		case errors.As(err, new(*disk.DamageError)):
			lines = append(lines, Line{Fail, databasesCheck, oneLine(err), db.remedy})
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

func (db database) explainAbsence() []Line {
	switch db.absent {
	case Fail:
		return []Line{{Fail, databasesCheck, db.path + " is missing", db.remedy}}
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
