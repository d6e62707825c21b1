package server

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"maps"
	"strings"
	"testing"
	"time"

	bolterrors "go.etcd.io/bbolt/errors"

	"statnet/chain/keys"
	"statnet/chain/record"
	"statnet/crypto/he"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// realKey runs a key generation with real sub-keys and leaves this server its
// seeds, and the verifiers the public parts.
func (w *serverUnderTest) realKey(t *testing.T) uint64 {
	t.Helper()
	r := fsmtest.NewReal(w.ledger)
	maps.Copy(w.shelf.Blobs, r.Blobs)
	generation := r.Key.Public.Generation()
	for i, sub := range r.Key.Subs {
		seed, err := r.HE.ExportSeed(r.Key.Seeds[i])
		if err == nil && sub.Set().Has(w.index) {
			_, err = w.Vault.putIfAbsent(bucketSeed, setKey(generation, sub.Set()), seed)
		}
		must.OK(t, err)
	}
	return generation
}

// TestRestartDuringAKeyRotation checks that a restarted server can decrypt under every key in use,
// whatever the state of the newest generation, and continues that generation.
func TestRestartDuringAKeyRotation(t *testing.T) {
	begin := func(w *serverUnderTest) { w.ledger.MustAll(w.ledger.KeygenRound(3, record.RoundCommit)[:1]) }
	aged := func(days uint64, isAsked bool) func(*serverUnderTest) {
		return func(w *serverUnderTest) {
			if isAsked {
				w.ledger.Ask(w.ledger.QueryRecord())
			}
			w.ledger.NowMS += days * 24 * 3600_000
		}
	}
	empty := func(w *serverUnderTest) { w.Vault = newVault(t, t.TempDir()+"/new") }
	for name, tt := range level.Cases(t, map[string]struct {
		rotate func(w *serverUnderTest)
		lost   bool // this server has no share of the key in use
		steps  bool // it has one to take towards the next
	}{
		"the next key has just begun": {begin, false, true},
		"the next key has just begun, the vault is new": {func(w *serverUnderTest) {
			begin(w)
			empty(w)
		}, true, true},
		"the vault is new":         {empty, true, true},
		"the vault is an old copy": {func(w *serverUnderTest) { w.ledger.Run(w.ledger.QueryRecord()) }, true, true},
		"the vault and the copy of the ledger are old": {func(w *serverUnderTest) {
			w.CatchUp = func(context.Context) error { w.ledger.Run(w.ledger.QueryRecord()); return nil }
		}, true, true},
		"the key has no proofs, the cluster has some now": {func(w *serverUnderTest) {
			w.ledger.Must("operator/op-1", w.ledger.Roster(record.RosterBody{Kind: record.RosterProofs, Manifest: bytes.Repeat([]byte{1}, 32)}))
		}, false, true},
		"the key is in use":                                {func(w *serverUnderTest) {}, false, false},
		"the key has been asked, and is 29 days old":       {aged(29, true), false, false},
		"the key has been asked, and is 31 days old":       {aged(31, true), false, true},
		"the key has never been asked, and is 31 days old": {aged(31, false), false, false},
		"the next key was given up": {func(w *serverUnderTest) {
			w.ledger.KeygenUntil(3, record.RoundKey)
			w.ledger.Must("server/s3", &record.KeyGen{Epoch: 3, Round: record.RoundComplaint, Set: 0b110, Digest: record.Hash{1}})
		}, false, true},
		"the next key is active, a query has the old one": {func(w *serverUnderTest) {
			w.ledger.Ask(w.ledger.QueryRecord())
			w.realKey(t)
		}, false, false},
	}, "the next key has just begun", "the vault is an old copy") {
		t.Run(name, func(t *testing.T) {
			w := newServerUnderTest(t, fsmtest.Options{})
			old := w.realKey(t)
			tt.rotate(w)
			current, _ := w.ledger.State.CurrentKey()
			var log bytes.Buffer
			w.Log = slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelWarn}))

			_ = w.runKeygen(t.Context()) // one turn: this ledger does not grow
			if said := strings.Contains(log.String(), "key share is lost"); said != tt.lost || !tt.lost && log.Len() > 0 {
				t.Errorf("the key share is lost: %t, the log says %q", tt.lost, &log)
			}
			for _, generation := range []uint64{old, current.Generation} {
				if has := w.decryptor(generation) != nil; has == tt.lost {
					t.Errorf("has a key share of generation %d = %t, want %t", generation, has, !tt.lost)
				}
			}
			if took := len(w.shelf.Submitted) > 0; took != tt.steps {
				t.Errorf("steps of the key generation taken: %d", len(w.shelf.Submitted))
			}
		})
	}
}

func TestTheSubKeysOfAnEarlierKeyAreErased(t *testing.T) {
	w := newServerUnderTest(t, fsmtest.Options{})
	old := w.realKey(t)
	seed, err := w.Vault.get(bucketSeed, setKey(old, 0b011))
	must.OK(t, err)
	_ = w.runKeygen(t.Context()) // one turn: this ledger does not grow
	must.Equal(t, bytes.Contains(testkit.Read(t, w.Vault.path), seed), true)

	current := w.realKey(t)
	_ = w.runKeygen(t.Context())
	must.Equal(t, bytes.Contains(testkit.Read(t, w.Vault.path), seed), false)
	must.Equal(t, []bool{w.decryptor(old) != nil, w.decryptor(current) != nil}, []bool{false, true})
}

// TestNothingIsPostedWithoutTheVault checks that a secret is on disk before the record that commits
// to it is submitted.
func TestNothingIsPostedWithoutTheVault(t *testing.T) {
	w := newServerUnderTest(t, fsmtest.Options{})
	v, prover := w.shelf, &proves{}
	w.Prover = prover
	k, _ := w.ledger.State.Key(w.realKey(t))
	crs, err := keys.CRS(w.HE, w.Cluster, k)
	must.OK(t, err)
	const set = he.Set(0b110) // dealt by s2
	g := &generator{s: w.Server, revealedAt: map[uint64]time.Time{}}
	// Another generation's nonce, and its seeds, are not in the vault.
	if err := g.revealNonce(t.Context(), 9); !errors.Is(err, ErrNoKey) {
		t.Errorf("a nonce that was never made: %v", err)
	}
	c, err := g.contribution(crs, set)
	must.OK(t, err)
	defer c.Destroy()
	first, err1 := g.proveKey(t.Context(), record.Hash{}, crs, set, c)
	again, err2 := g.proveKey(t.Context(), record.Hash{}, crs, set, c)
	if err := errors.Join(err1, err2); err != nil || !bytes.Equal(first, again) || prover.keys != 1 {
		t.Errorf("%d proofs of one sub-key, %v; want one that is sent again", prover.keys, err)
	}
	must.OK(t, w.Vault.Close())
	for _, step := range []struct {
		name string
		take func() error
	}{
		{"commit to a nonce", func() error { return g.commitNonce(t.Context(), 3) }},
		{"reveal a nonce", func() error { return g.revealNonce(t.Context(), 2) }},
		{"commit to a sub-key", func() error { return g.commitKey(t.Context(), crs, set) }},
		{"reveal a sub-key", func() error { return g.revealKey(t.Context(), k, crs, set) }},
		{"deal a seed", func() error { return g.dealSeed(t.Context(), crs, set, c) }},
		{"prove a sub-key", func() error { _, err := g.proveKey(t.Context(), record.Hash{}, crs, set, c); return err }},
		{"open", func() error { return g.activateKey(t.Context(), k) }},
		{"take a querier's key", func() error { return w.Vault.PutQuerierKey(record.Hash{1}, nil) }},
		{"count openings", func() error { _, err := w.Vault.Decryptions(2); return err }},
	} {
		if err := step.take(); !errors.Is(err, bolterrors.ErrDatabaseNotOpen) || len(v.Submitted) > 0 {
			t.Errorf("%s: %v, %d records", step.name, err, len(v.Submitted))
		}
	}
	if w.decryptor(k.Generation) != nil {
		t.Error("the server says that it can decrypt")
	}
}
