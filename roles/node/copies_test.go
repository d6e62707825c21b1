package node_test

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/spf13/pflag"

	"statnet/chain"
	"statnet/crypto/pki"
	"statnet/internal/cli"
	"statnet/internal/disk"
	"statnet/roles/node"
	"statnet/roles/operator/provision"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

func copiesIn(t *testing.T, dir string) (names []string) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "*.db"))
	must.OK(t, err)
	for _, file := range files {
		names = append(names, filepath.Base(file))
	}
	return names
}

// TestAServiceJoinsIntoItsOwnCopy interrupts nodes whose key cluster.yaml does not list.
func TestAServiceJoinsIntoItsOwnCopy(t *testing.T) {
	t.Parallel()
	w := write(t, provision.Spec{BasePort: 1})
	for id, want := range map[string]string{"v1": "join.db", "gw-1": "ledger.db", "op-1": "issuer-ledger.db"} {
		f := withOtherKey(t, w, id)
		_, err := f.Enrolled(interrupted(t), 0)
		must.Is(t, err, context.Canceled)
		must.Equal(t, copiesIn(t, f.Node.DataDir), []string{want})
	}
}

func interrupted(t *testing.T) context.Context {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	return ctx
}

// withOtherKey returns the files of a node after replacing the record key that cluster.yaml lists.
func withOtherKey(t *testing.T, w *provision.Written, id string) files {
	t.Helper()
	f := read(t, w, id)
	other, err := pki.GenerateKey(f.Node.Path())
	must.OK(t, err)
	must.OK(t, os.Remove(f.Node.Keys.RecordKeyFile))
	must.OK(t, other.WriteFile(f.Node.Keys.RecordKeyFile))
	return f
}

// TestACommandLeavesTheCopyOfAService reads as nodes whose service is down, and could start at any time.
func TestACommandLeavesTheCopyOfAService(t *testing.T) {
	t.Parallel()
	w := write(t, provision.Spec{BasePort: 1})
	for _, id := range []string{"v1", "s1", "gw-1"} {
		n := open(t, w, id)
		must.Is(t, n.Read(interrupted(t), func(*chain.Follower) error { return nil }), context.Canceled)
		must.Equal(t, copiesIn(t, n.Config.DataDir), []string{"commands.db"})
	}
}

func TestARestoreExtendsOnlyAGatewaysOwnCopy(t *testing.T) {
	t.Parallel()
	w := write(t, provision.Spec{BasePort: 1})
	for id, want := range map[string]string{"v1": "commands.db", "s1": "commands.db", "gw-1": "ledger.db"} {
		n := open(t, w, id)
		must.Is(t, n.ReadForRole(interrupted(t), func(*chain.Follower) error { return nil }), context.Canceled)
		must.Equal(t, copiesIn(t, n.Config.DataDir), []string{want})
	}
}

func TestACommandJoinsWithTheCopyThatItReads(t *testing.T) {
	level.SkipIfQuick(t)
	t.Parallel()
	for name, tt := range map[string]struct {
		id     string
		reader node.Reader
		want   string
	}{
		"a doctor's status":        {"dr-a", node.Reader{}, "commands.db"},
		"a gateway's status":       {"gw-1", node.Reader{}, "commands.db"},
		"an operator's status":     {"op-1", node.Reader{}, "ledger.db"},
		"a doctor's ledger verify": {"dr-a", node.Reader{Stored: true}, "ledger.db"},
	} {
		t.Run(name, func(t *testing.T) {
			f := withOtherKey(t, write(t, provision.Spec{BasePort: 1}), tt.id)
			flags := pflag.NewFlagSet("", pflag.ContinueOnError)
			flags.String(cli.FlagConfig, "", "")
			must.OK(t, flags.Set(cli.FlagConfig, f.Node.File))
			_, _, err := tt.reader.FromFlags(interrupted(t), flags)
			must.Is(t, err, context.Canceled)
			must.Equal(t, copiesIn(t, f.Node.DataDir), []string{tt.want})
		})
	}
}

// TestAJoinDoesNotWaitForAnotherCommandWithoutLimit holds the lock of a command that is still checking the file.
func TestAJoinDoesNotWaitForAnotherCommandWithoutLimit(t *testing.T) {
	level.SkipIfQuick(t)
	t.Parallel()
	for _, tt := range []struct {
		id, held string
		want     []string // none if the copy is temporary
	}{{"op-1", "ledger.db", []string{"commands.db"}}, {"v1", "commands.db", nil}} {
		t.Run(tt.id, func(t *testing.T) {
			t.Parallel()
			f := withOtherKey(t, write(t, provision.Spec{BasePort: 1}), tt.id)
			must.OK(t, disk.MakeFolder(f.Node.DataDir))
			unlock, err := disk.Lock(filepath.Join(f.Node.DataDir, tt.held+".lock"))
			must.OK(t, err)
			defer unlock()
			ctx, cancel := context.WithTimeout(t.Context(), testkit.Patience)
			defer cancel()
			_, err = f.Enrolled(ctx, time.Nanosecond)
			must.Equal(t, cli.CodeOf(err), cli.NotAuthorised)
			must.Equal(t, copiesIn(t, f.Node.DataDir), tt.want)
		})
	}
}

// TestAStoppedGatewayReadsItsOwnCopyOffline runs no verifier.
func TestAStoppedGatewayReadsItsOwnCopyOffline(t *testing.T) {
	t.Parallel()
	n := open(t, write(t, provision.Spec{BasePort: 1}), "gw-1")
	must.OK(t, n.ReadStored(t.Context(), func(context.Context, *chain.Follower) error { return nil }))
	must.Equal(t, copiesIn(t, n.Config.DataDir), []string{"ledger.db"})
}

func TestATemporaryCopyLiesInTheDataDirectory(t *testing.T) {
	level.SkipIfQuick(t)
	n := open(t, write(t, provision.Spec{BasePort: 1}), "op-1")
	must.OK(t, os.Mkdir(filepath.Join(n.Config.DataDir, "ledger.db.lock"), 0o700)) // so the stored copy cannot be used
	t.Setenv("TMPDIR", filepath.Join(t.TempDir(), "missing"))
	err := n.Read(t.Context(), func(*chain.Follower) error { return nil })
	must.Equal(t, cli.CodeOf(err), cli.Unavailable) // it has a copy, and lacks only verifiers
}

// TestReadingHidesNoDamageOfAVerifiersLedger breaks a meta page, which a reader's copy may lose and a verifier's may not.
func TestReadingHidesNoDamageOfAVerifiersLedger(t *testing.T) {
	t.Parallel()
	w := write(t, provision.Spec{BasePort: 1})
	for id, wantDamage := range map[string]bool{"v1": true, "gw-1": false} {
		n := open(t, w, id)
		f, err := n.Follower()
		must.OK(t, err)
		must.OK(t, f.Close())
		file := filepath.Join(n.Config.DataDir, node.LedgerFile)
		pages := testkit.Read(t, file)
		pages[40] ^= 1
		testkit.Write(t, file, pages)
		if f, err = n.Follower(); err == nil {
			must.OK(t, f.Close())
		}
		if _, isDamage := errors.AsType[*disk.DamageError](err); isDamage != wantDamage {
			t.Errorf("%s: %v, want damage: %t", id, err, wantDamage)
		}
	}
}

// damageCopy writes a copy of the ledger that has a wrong byte throughout, and returns its path and content.
func damageCopy(t *testing.T, n *node.Node, name string, fill byte) (file string, content []byte) {
	t.Helper()
	content = bytes.Repeat([]byte{fill}, 1<<15)
	return testkit.Write(t, filepath.Join(n.Config.DataDir, name), content), content
}

func TestADamagedCopyIsSetAsideAndOnlyTheLastIsKept(t *testing.T) {
	t.Parallel()
	w := write(t, provision.Spec{BasePort: 1})
	for id, name := range map[string]string{"gw-1": "ledger.db", "s1": "ledger.db", "dr-a": "notify.db", "op-1": "issuer-ledger.db", "v1": "commands.db"} {
		log := new(testkit.Log)
		n, err := read(t, w, id).Open(t, log)
		must.OK(t, err)
		for fill := range byte(2) {
			file, damaged := damageCopy(t, n, name, fill)
			f, err := n.FollowerIn(name)
			must.OK(t, err)
			must.Equal(t, f.Size(), 1)
			must.OK(t, f.Close())
			kept, err := filepath.Glob(file + ".damaged*")
			must.OK(t, err)
			must.Equal(t, len(kept), 1)
			must.Equal(t, testkit.Read(t, kept[0]), damaged)
		}
		must.Equal(t, log.Count("is damaged, and is fetched again"), 2)
	}
}

func TestADamagedCopyStaysWhileTheNodeHasEvidenceOfAFork(t *testing.T) {
	t.Parallel()
	n := open(t, write(t, provision.Spec{BasePort: 1}), "gw-1")
	file, damaged := damageCopy(t, n, node.LedgerFile, 0)
	evidence := filepath.Join(n.Config.DataDir, "evidence")
	must.OK(t, os.Mkdir(evidence, 0o700))
	testkit.Write(t, filepath.Join(evidence, "fork-1.note"), "a checkpoint")
	_, err := n.Follower()
	must.Contains(t, nextOf(t, n.Explain(err)), "two ledgers", evidence)
	must.Equal(t, testkit.Read(t, file), damaged)
}

// TestACommandThatJoinsLeavesTheDamagedCopyOfAService opens a node as doctor does, which must still find the damage.
func TestACommandThatJoinsLeavesTheDamagedCopyOfAService(t *testing.T) {
	t.Parallel()
	w := write(t, provision.Spec{BasePort: 1})
	file, damaged := damageCopy(t, open(t, w, "gw-1"), node.LedgerFile, 0)
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.String(cli.FlagConfig, "", "")
	must.OK(t, flags.Set(cli.FlagConfig, withOtherKey(t, w, "gw-1").Node.File))
	_, _, err := node.FromFlags(interrupted(t), flags)
	must.Is(t, err, context.Canceled)
	must.Equal(t, testkit.Read(t, file), damaged)
}
