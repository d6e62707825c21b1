package provision

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"statnet/chain"
	"statnet/chain/consensus"
	"statnet/chain/record"
	"statnet/config"
	"statnet/internal/disk"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestLedgerAfterAnother: a ledger without a quorum ends, and the next one names
// its last checkpoint in its first record.
func TestLedgerAfterAnother(t *testing.T) {
	level.SkipIfQuick(t)
	old := mustWrite(t, small)
	v1 := old.Of(config.RoleVerifier)[0]
	if _, err := LastCheckpoint(v1.File); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("checkpoint of a ledger that never began: %v, want none", err)
	}
	// A copy that holds nothing yet.
	op := old.Of(config.RoleOperator)[0]
	must.OK(t, os.Mkdir(filepath.Join(op.Dir, "data"), 0o700))
	f, err := chain.NewFollower(chain.FollowerConfig{Genesis: old.Genesis, Cluster: old.Cluster, File: filepath.Join(op.Dir, "data", "ledger.db"), Log: slog.New(slog.DiscardHandler)})
	must.OK(t, err)
	must.OK(t, f.Close())
	if _, err := LastCheckpoint(op.File); err == nil || !strings.Contains(err.Error(), "no checkpoint that a quorum signed") {
		t.Errorf("checkpoint of an empty copy: %v", err)
	}
	last := runVerifier(t, old, v1)

	p, err := LastCheckpoint(v1.File)
	must.OK(t, err)
	if string(p.Note) != string(last) || p.Origin != record.Origin(old.Cluster.Name, old.Genesis) || !strings.HasPrefix(string(last), p.Origin+"\n") {
		t.Errorf("last checkpoint is %q of %s, want %q", p.Note, p.Origin, last)
	}
	next := mustWrite(t, Spec{Verifiers: 1, Gateways: 1, Patients: 1, Servers: 1, After: p})
	names(t, next.Dir, next.Cluster, p)
	_, err = InstallProofs(next.Dir, fakeKeys(t), false) // signs the genesis record again
	must.OK(t, err)
	cluster, err := config.ReadCluster(filepath.Join(next.Dir, ClusterFile))
	must.OK(t, err)
	names(t, next.Dir, cluster, p)
}

// names checks that a cluster's first record is one that its ledger accepts, and
// that it names p.
func names(t *testing.T, dir string, cluster *config.Cluster, p *record.Predecessor) {
	t.Helper()
	got, err := readGenesis(dir)
	must.OK(t, err)
	if got.Previous == nil || got.Previous.Origin != p.Origin || string(got.Previous.Note) != string(p.Note) {
		t.Errorf("the first record names %+v, want %+v", got.Previous, p)
	}
	wantFirst(t, cluster, dir)
}

// runVerifier runs a cluster's only verifier until it has signed a checkpoint,
// and returns that. No other process can read the ledger while it runs.
func runVerifier(t *testing.T, w *Written, v Node) (last []byte) {
	t.Helper()
	n := nodeIn(t, v.Dir)
	key := keyIn(t, n.Keys.RecordKeyFile, v.Path())
	cosign := keyIn(t, n.Keys.CosignKeyFile, v.Path())
	lis := testkit.Listen(t)
	node, err := consensus.Open(consensus.Config{Dir: n.DataDir, ID: v.ID, Genesis: w.Genesis, Cluster: w.Cluster, RecordKey: key, CosignKey: cosign.PrivateKey(),
		Limits: consensus.Limits{BlobFree: smallReserve, RecordFree: smallReserve},
		Peers:  struct{ consensus.Peers }{}, Listener: lis, Dial: func(context.Context, string) (net.Conn, error) { return nil, errors.New("nobody else") }, Now: time.Now, Log: slog.New(slog.DiscardHandler)})
	must.OK(t, err)
	ctx := testkit.Within(t, testkit.Patience)
	defer testkit.Run(t, node.Run)()
	if _, err := node.Wait(ctx, 0); err != nil {
		t.Error(err)
	}
	if _, err := LastCheckpoint(v.File); !errors.Is(err, disk.ErrLocked) {
		t.Errorf("checkpoint of a node that runs: %v, want ErrLocked", err)
	}
	return node.Checkpoint()
}

// TestOnlyAGenesisIsOne checks that the first record is validated before it is signed again.
func TestOnlyAGenesisIsOne(t *testing.T) {
	w := mustWrite(t, small)
	key := keyIn(t, filepath.Join(w.Dir, "s1", "record.key"), "server/s1")
	other, err := record.Seal(record.Origin(w.Cluster.Name, w.Genesis), key, &record.KeyGen{Epoch: 1, Round: record.RoundCommit, Digest: record.Hash{1}})
	must.OK(t, err)
	for name, leaf := range map[string][]byte{"want GENESIS": other, "read " + filepath.Join(w.Dir, GenesisFile): {1, 2, 3}} {
		testkit.Write(t, filepath.Join(w.Dir, GenesisFile), leaf)
		if _, err := readGenesis(w.Dir); err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("readGenesis = %v, want %q", err, name)
		}
	}
}
