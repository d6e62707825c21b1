package server

import (
	"path/filepath"
	"testing"

	"statnet/chain/record"
	"statnet/config"
	"statnet/crypto/pki"
	"statnet/test/must"
	"statnet/test/released"
	"statnet/test/testkit"
)

// TestReleasedSeedsUnseal opens the message that a server of c37d8ccb dealt to a new one, and compares
// it with the seed in the dealer's vault.
func TestReleasedSeedsUnseal(t *testing.T) {
	dir := filepath.Join(released.Unpack(t, "../../testdata/released-c37d8ccb.tar.gz"), "replaced")
	cluster, err := config.ReadCluster(filepath.Join(dir, "cluster.yaml"))
	must.OK(t, err)
	key, err := pki.LoadRecordKey(filepath.Join(dir, "s4/record.key"), "server/s4")
	must.OK(t, err)
	vault, err := OpenVault(filepath.Join(dir, "s2/data"))
	must.OK(t, err)
	defer vault.Close()
	const generation, set = 2, 0b110
	want, err := vault.Seed(generation, set)
	must.OK(t, err)

	origin := record.Origin(cluster.Name, testkit.Read(t, dir, "genesis.cbor"))
	got, err := delivery{origin, generation, set, cluster.Servers[1], config.Server{ID: "s4"}}.unseal(key.Open, testkit.Read(t, dir, "s4/sealed-s2-2-6"))
	must.OK(t, err)
	must.Equal(t, got, want)
}
