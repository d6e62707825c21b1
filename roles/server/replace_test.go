package server

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	bolt "go.etcd.io/bbolt"

	"statnet/crypto/he"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestSeedsAreSealed checks that the holder of a server's certificate learns no seed.
func TestSeedsAreSealed(t *testing.T) {
	w := newServerGroup(t, fsmtest.Options{})
	w.makeKey(t, 12)
	if _, ok := w.ledger.State.CurrentKey(); !ok || len(w.dealt) == 0 {
		t.Fatalf("has a key: %t, after %d seeds; want both", ok, len(w.dealt))
	}
	seed, err := w.servers[1].Vault.Seed(1, 0b011)
	must.OK(t, err)
	if slices.ContainsFunc(w.dealt, func(sent []byte) bool { return bytes.Contains(sent, seed) }) {
		t.Error("the seed was sent bare")
	}
}

// TestASeedNeedsItsDealersRecordKey checks that a certificate in the dealer's name is not enough.
func TestASeedNeedsItsDealersRecordKey(t *testing.T) {
	w := newServerUnderTest(t, fsmtest.Options{}) // server s2, key generation 1
	size, err := w.HE.Size(he.KindSeed, 0)
	must.OK(t, err)
	seed, servers := bytes.Repeat([]byte{7}, size), w.Cluster.Servers
	sealed := func(by string, change func(*delivery)) []byte {
		d := delivery{w.Origin, 2, 0b011, servers[0], servers[1]}
		change(&d)
		message, err := d.seal(fsmtest.Signer(by), seed)
		must.OK(t, err)
		return message
	}
	for name, message := range map[string][]byte{
		"bare":                   seed,
		"one byte":               {1},
		"signed by the operator": sealed("operator/op-1", func(*delivery) {}),
		"of another cluster":     sealed("server/s1", func(d *delivery) { d.origin += "x" }),
		"of another generation":  sealed("server/s1", func(d *delivery) { d.generation = 1 }),
		"of another set":         sealed("server/s1", func(d *delivery) { d.set = 0b101 }),
		"for another member":     sealed("server/s1", func(d *delivery) { d.to = servers[2] }),
	} {
		if err := w.ReceiveSeed("s1", 2, 0b011, message); !strings.Contains(fmt.Sprint(err), "not signed with the dealer's record key") {
			t.Errorf("%s: got %v, want the signature refused", name, err)
		}
	}
	must.OK(t, w.ReceiveSeed("s1", 2, 0b011, sealed("server/s1", func(*delivery) {})))
	if got, err := w.Vault.Seed(2, 0b011); err != nil || !bytes.Equal(got, seed) {
		t.Errorf("stored %x, %v; want %x", got, err, seed)
	}
}

func FuzzUnseal(f *testing.F) {
	servers := fsmtest.ClusterOf(f, fsmtest.Options{}).Servers
	d := delivery{"ward.example", 1, 0b011, servers[0], servers[1]}
	message, err := d.seal(fsmtest.Signer("server/s1"), []byte("seed"))
	must.OK(f, err)
	f.Add(message)
	f.Add([]byte{})
	f.Fuzz(func(t *testing.T, message []byte) {
		if seed, err := d.unseal(fsmtest.Signer("server/s2").Decrypt, message); err == nil && string(seed) != "seed" {
			t.Errorf("accepted %q, which the dealer never sent", seed)
		}
	})
}

// TestSurvivorsEraseARetiredKey and generate the next one with the replacement, here of a dealer.
func TestSurvivorsEraseARetiredKey(t *testing.T) {
	w := newServerGroup(t, fsmtest.Options{})
	w.makeKey(t, 12)
	survivor := w.servers[1]
	seed, err := survivor.Vault.Seed(1, 0b110)
	if err == nil {
		err = survivor.Vault.Store(he.ShareRecord{Generation: 1, Share: []byte{1}})
	}
	if err != nil || survivor.decryptor(1) == nil || !bytes.Contains(testkit.Read(t, survivor.Vault.path), seed) {
		t.Fatalf("s2 has no sub-key of the first generation: %v", err)
	}

	w.ledger.ReplaceServer("server/s1", "server/s4")
	w.servers[0] = worldOf(t, w.ledger, "s4")
	w.servers[0].Verifiers, w.servers[0].Servers = w.Verifiers, neighbour{w, "s4"}
	w.makeKey(t, 12)

	for _, s := range w.servers {
		if s.decryptor(1) != nil || s.decryptor(2) == nil {
			t.Errorf("%s can decrypt under the retired key: %t, under the new one: %t", s.ID, s.decryptor(1) != nil, s.decryptor(2) != nil)
		}
	}
	if _, err := survivor.Vault.Seed(1, 0b110); !errors.Is(err, ErrNoKey) || bytes.Contains(testkit.Read(t, survivor.Vault.path), seed) {
		t.Errorf("the retired seed is still in server.db: %v", err)
	}
	if n, err := survivor.Vault.Decryptions(1); n != 1 || err != nil {
		t.Errorf("%d decryptions remembered, %v; want 1", n, err)
	}
}

// TestAnInterruptedErasureIsCompleted covers an interruption after the seed was deleted but before
// the file was rewritten.
func TestAnInterruptedErasureIsCompleted(t *testing.T) {
	v, seed := newVault(t, t.TempDir()+"/data"), bytes.Repeat([]byte("seed"), 8)
	_, err := v.putIfAbsent(bucketSeed, setKey(1, 0b011), bytes.Repeat(seed, 1<<14)) // more pages than later writes reuse
	must.OK(t, err)
	testkit.Write(t, v.path+".new", "half a copy")
	err = v.db.Update(func(tx *bolt.Tx) error {
		return errors.Join(tx.Bucket([]byte(bucketSeed)).Delete(setKey(1, 0b011)), tx.Bucket([]byte(bucketCount)).Put([]byte(keyStale), []byte{1}))
	})
	if err != nil || !bytes.Contains(testkit.Read(t, v.path), seed) {
		t.Fatalf("want the deleted seed in a free page: %v", err)
	}
	if err := v.eraseThrough(1); err != nil || bytes.Contains(testkit.Read(t, v.path), seed) {
		t.Errorf("the seed is still in server.db: %v", err)
	}
}
