package consensus

import (
	"crypto/ed25519"
	"path/filepath"
	"testing"
	"time"

	"statnet/chain/raftstore"
	"statnet/config"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/released"
)

// TestAReleasedReturnIsRemembered reads what the verifiers of d3eeadf2 know after v3 has returned from
// its backup file. Without it, they would accept the former disk of v3 again.
func TestAReleasedReturnIsRemembered(t *testing.T) {
	level.SkipIfQuick(t)
	const origin = "ward.example/beb116e5938d2f0d051ec6ff9ce79f8a"
	root := released.Unpack(t, "../../testdata/released-d3eeadf2-founded-no-proofs.tar.gz")
	cluster, err := config.ReadCluster(filepath.Join(root, "all/cluster.yaml"))
	must.OK(t, err)
	key := ed25519.PublicKey(cluster.Verifiers[2].RecordKey)

	for id, dir := range map[string]string{"v1": "a/cluster/cluster/v1", "v2": "b/cluster/cluster/v2", "v3": "v3/v3"} {
		t.Run(id, func(t *testing.T) {
			store, err := raftstore.Open(filepath.Join(root, dir, "data/raft.db"))
			must.OK(t, err)
			defer store.Close()
			n := &Node{store: store}
			must.OK(t, n.loadIncarnations())
			known := n.incarnations.Load()

			must.Equal(t, len(known.Newest), 1)
			a := known.Newest["v3"]
			announced := time.Unix(int64(a.Number>>24), 0).UTC()
			must.Equal(t, announced.Truncate(time.Minute), time.Date(2027, 1, 9, 15, 54, 0, 0, time.UTC))
			must.Equal(t, ed25519.Verify(key, announcementBytes(origin, "v3", a.Number), a.Sig), true)
			must.Equal(t, known.Own, map[string]uint64{"v3": a.Number}[id])
			must.Equal(t, known.FetchesBlobs, false)
		})
	}
}
