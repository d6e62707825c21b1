package provision

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/crypto/pki"
)

// LastCheckpoint returns the newest checkpoint in the ledger of a stopped node, for the GENESIS
// of a successor ledger. nodeFile is that node's node.yaml. Every record and signature of its
// copy is verified again.
//
// Another node may have a later checkpoint.
func LastCheckpoint(nodeFile string) (*record.Predecessor, error) {
	n, err := config.ReadNode(nodeFile)
	if err != nil {
		return nil, err
	}
	cluster, err := config.ReadCluster(n.Cluster)
	if err != nil {
		return nil, err
	}
	genesis, err := os.ReadFile(n.Genesis)
	if err != nil {
		return nil, err
	}
	file := filepath.Join(n.DataDir, "ledger.db")
	if _, err := os.Stat(file); err != nil { // opening would create it
		return nil, err
	}
	f, err := chain.NewFollower(chain.FollowerConfig{Genesis: genesis, Cluster: cluster, File: file, Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		return nil, err
	}
	p := &record.Predecessor{Origin: record.Origin(cluster.Name, genesis), Note: f.Checkpoint()}
	if err := f.Close(); err != nil {
		return nil, err
	}
	if p.Note == nil {
		return nil, fmt.Errorf("%s has no checkpoint that a quorum signed", file)
	}
	return p, nil
}

// readGenesis reads the first record of the cluster in dir.
func readGenesis(dir string) (*record.Genesis, error) {
	file := filepath.Join(dir, GenesisFile)
	leaf, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	e, err := record.Decode(leaf)
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", file, err)
	}
	g, ok := e.Payload.(*record.Genesis)
	if !ok {
		return nil, fmt.Errorf("read %s: it is a %s, want GENESIS", file, e.Type)
	}
	return g, nil
}

// sealGenesis signs the first record of a cluster.
func sealGenesis(c *config.Cluster, operator *pki.RecordKey, now time.Time, after *record.Predecessor) ([]byte, error) {
	g := fsm.Genesis(c, uint64(now.UnixMilli()))
	g.Previous = after
	leaf, err := record.Seal("", operator, g)
	if err != nil {
		return nil, fmt.Errorf("seal genesis record: %w", err)
	}
	return leaf, nil
}
