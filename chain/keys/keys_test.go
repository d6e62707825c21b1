package keys_test

import (
	"context"
	"errors"
	"maps"
	"reflect"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/keys"
	"statnet/chain/record"
	"statnet/crypto/he"
	"statnet/crypto/zk"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// provenLedger is a ledger with proofs whose collective key is real.
type provenLedger struct{ *fsmtest.Real }

func newProvenLedger(t *testing.T) *provenLedger {
	return &provenLedger{fsmtest.NewReal(fsmtest.New(t, fsmtest.Options{Proofs: true}))}
}

func orFatal[T any](v T, err error) func(t *testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		must.OK(t, err)
		return v
	}
}

var errGone = errors.New("no such blob")

func (w *provenLedger) fetch(_ context.Context, d record.Hash, limit int64) ([]byte, error) {
	b, ok := w.Blobs[d]
	if !ok || int64(len(b)) > limit {
		return nil, errGone
	}
	return b, nil
}

func (w *provenLedger) generation(t *testing.T) *fsm.Key {
	t.Helper()
	k, ok := w.State.CurrentKey()
	if !ok {
		t.Fatal("no active key")
	}
	return k
}

// TestKeyOfTheLedger checks that records and blobs yield the same key as the servers'
// contributions, and that nothing else is accepted.
func TestKeyOfTheLedger(t *testing.T) {
	w := newProvenLedger(t)
	pk := orFatal(keys.Public(t.Context(), w.HE, w.Cluster, w.generation(t), w.fetch))(t)
	if pk.ID() != w.Key.Public.ID() {
		t.Errorf("key %x, want %x", pk.ID(), w.Key.Public.ID())
	}
	const set = 0b011 // servers 1 and 2
	good := maps.Clone(w.Blobs)
	for _, tt := range []struct {
		name string
		edit func(k *fsm.Key)
		want error // nil: any
	}{
		{"a nonce is missing", func(k *fsm.Key) { delete(k.Nonces, "server/s2") }, nil},
		{"a nonce of another commitment", func(k *fsm.Key) { k.Nonces["server/s2"] = k.Nonces["server/s1"] }, nil},
		{"a sub-key is missing", func(k *fsm.Key) { delete(k.Keys, set) }, nil},
		{"a commitment to another sub-key", func(k *fsm.Key) { k.KeyCommits[set] = fsm.Entry{} }, nil},
		{"a blob is missing", func(k *fsm.Key) { delete(w.Blobs, k.Keys[set].Digest) }, errGone},
		{"a blob of other bytes", func(k *fsm.Key) { w.Blobs[k.Keys[set].Digest] = w.Blobs[k.Keys[0b101].Digest] }, he.ErrDigest},
		{"a blob that is no sub-key", func(k *fsm.Key) {
			other := []byte("other")
			w.Blobs[he.DigestOf(other)] = other
			k.Keys[set] = fsm.Entry{Digest: he.DigestOf(other)}
		}, nil},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w.Blobs = maps.Clone(good)
			k := w.generation(t)
			tt.edit(k)
			if _, err := keys.Public(t.Context(), w.HE, w.Cluster, k, w.fetch); err == nil || tt.want != nil && !errors.Is(err, tt.want) {
				t.Errorf("%v, want an error (%v)", err, tt.want)
			}
		})
	}
}

func TestDecryptionOf(t *testing.T) {
	l := fsmtest.Keyed(t, fsmtest.Options{})
	ask := l.QueryRecord()
	id := l.Ask(ask)
	list := l.Replies(id)
	l.Settle(id, list)
	q := l.Taken(id, list)
	want := he.Decryption{Generation: 1, Query: id, Attempt: he.FirstAttempt, K: 256, C0: fsmtest.Digest("c0", id), C1: fsmtest.Digest("c1", id),
		QuerierKey: ask.QuerierKey, Active: []int{1, 2}}
	for _, g := range []string{"gateway/gw-1", "gateway/gw-2", "gateway/gw-3"} {
		want.Ciphertexts = append(want.Ciphertexts, fsmtest.Digest("ciphertext", id, g))
	}
	must.Equal(t, keys.DecryptionOf(q), want)
}

// TestStatements checks that the statements of proofs follow from the ledger alone.
func TestStatements(t *testing.T) {
	w := newProvenLedger(t)
	const gw = "gateway/gw-1"
	own, last := w.Own(gw), w.LastEpoch()
	w.Accept(gw, w.SampleOf(gw, last-20, own[1]))
	newest := w.SampleRecord(gw, last)
	x := orFatal(w.Show(gw, newest))(t)
	for i, want := range []zk.EpochStatement{
		{ComOld: zk.GenesisCommitment()},
		{ComOld: [32]byte(fsmtest.Commitment(own[1], last-20)), EpochOld: uint32(last - 20)},
	} {
		want.Origin, want.Gateway, want.Pseudonym = w.State.Origin(), gw, own[i]
		want.ComNew, want.Epoch = [32]byte(fsmtest.Commitment(own[i], last)), uint32(last)
		if got := keys.EpochStatement(w.State.Origin(), x, i); got != want {
			t.Errorf("epoch statement %d: %+v\nwant %+v", i, got, want)
		}
	}
	w.Accept(gw, newest)
	w.Cut(1000)
	ask := w.QueryRecord()
	id := w.Ask(ask)
	ct := fsmtest.Encrypted(t, w.HE, w.Key.Public, 1)
	c0, c1 := ct.Residues()
	if w.State.ProofSystem() == zk.System3 {
		c0 = c0.Head(zk.Opened)
	}
	key, bounds := orFatal(keys.PrepareKey(w.Key.Public))(t), w.State.Bounds(w.Query(id), w.Query(id).SegmentsAt(gw))
	first := uint64(stat.Spec{Statistic: stat.Mean, Signal: stat.RR}.Selection())
	for part, sel := range []uint64{first, first &^ (1 << 14)} { // only the first part counts the gateway
		want := zk.AnswerStatement{
			Origin: w.State.Origin(), QueryID: id, Gateway: gw, PKID: w.Key.Public.ID(), Part: uint16(part), From: ask.From / 300, To: ask.To / 300, Sel: sel,
			Pseudonyms: [][16]byte{own[0], own[1]}, Ciphertext: ct.Digest(), C0: zk.Residues(c0), C1: zk.Residues(c1), PublicKey: key.Prepared,
			Start: [][32]byte{zk.GenesisCommitment(), [32]byte(fsmtest.Commitment(own[1], last-20))},
			End:   [][32]byte{[32]byte(fsmtest.Commitment(own[0], last)), [32]byte(fsmtest.Commitment(own[1], last))},
		}
		got, err := keys.AnswerStatement(w.State.Origin(), w.Query(id), gw, part, own, fsm.Opened(bounds), key, ct.Digest(), ct)
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("statement of part %d is not the one of the ledger (%v)", part, err)
		}
	}
	if _, err := keys.AnswerStatement(w.State.Origin(), w.Query(id), gw, 0, own, fsm.Opened(bounds)[:1], key, ct.Digest(), ct); err == nil {
		t.Error("commitments of one of two patients: accepted")
	}
}

// TestStatementsOfServers checks that each polynomial of a server's contribution goes into the
// right field of the statement.
func TestStatementsOfServers(t *testing.T) {
	c := fsmtest.NewHE(t)
	members := []he.Member{{ID: "s1"}, {ID: "s2"}}
	for i := range members {
		members[i].Commit = c.NonceCommit(7, i+1, members[i].Nonce)
	}
	crs := orFatal(c.NewCRS(7, 2, members))(t)
	sub := orFatal(c.Contribute(crs, crs.Committee.Sets()[1]))(t).Reveal()
	key := zk.KeyShareStatement{
		Origin: "ward.example/00", ParamsID: he.Std4096().ID, KeyGeneration: 7, Set: 2, CRS: crs.Value,
		A: zk.Residues(c.Common(crs)), B: zk.Residues(sub.Residues()),
	}
	if got := keys.SubKeyStatement(c, "ward.example/00", crs, sub); !reflect.DeepEqual(got, key) {
		t.Errorf("statement of a sub-key of generation %d, set %d; want 7, 2, and its polynomials", got.KeyGeneration, got.Set)
	}
	p := func(n uint64) he.Residues { return he.Residues{Q0: []uint64{n}, Q1: []uint64{n + 1}} }
	q := func(n uint64) zk.Residues { return zk.Residues{Q0: []uint64{n}, Q1: []uint64{n + 1}} }
	share := he.ShareStatement{Context: he.Digest{1}, Server: 3, Share: he.Digest{2}, A: p(10), B: p(20), AQ: p(30), BQ: p(40), C1: p(50), H0: p(60), H1: p(70)}
	want := zk.KeySwitchStatement{Origin: "ward.example/00", Octx: [32]byte{1}, Server: 3, Share: [32]byte{2},
		A: q(10), B: q(20), AQ: q(30), BQ: q(40), C1: q(50), H0: q(60), H1: q(70)}
	must.Equal(t, keys.ShareStatement("ward.example/00", share), want)
}
