package receipt_test

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"statnet/chain/receipt"
	"statnet/chain/record"
	"statnet/crypto/he"
	"statnet/crypto/zk"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// provenFixture is a receipt with real keys, ciphertexts and shares. Its proofs, if the cluster has
// any, are fake.
type provenFixture struct {
	*fixture
	he    *he.Context
	blobs map[record.Hash][]byte
}

func newReal(t testing.TB, proofs bool) *provenFixture {
	t.Helper()
	l := fsmtest.New(t, fsmtest.Options{Proofs: proofs})
	world := fsmtest.NewReal(l)
	if proofs {
		l.Sample(l.LastEpoch()-13, l.LastEpoch())
	}
	key := orFatal(world.HE.NewQuerierKey(1))(t)
	ask := l.QueryRecord()
	ask.QuerierKey = world.Put(key.Public().Blob())
	id := l.Ask(ask)
	size := world.Play(id, key.Public(), func(g string) []uint16 { return []uint16{uint16(g[len(g)-1])} })
	return &provenFixture{ended(l, id, world.Blobs[l.Query(id).ListDigest()], size), world.HE, world.Blobs}
}

func orFatal[T any](v T, err error) func(t testing.TB) T {
	return func(t testing.TB) T {
		t.Helper()
		must.OK(t, err)
		return v
	}
}

// checkerDouble accepts the proofs that begin with 'p', except for one.
type checkerDouble struct {
	manifest [32]byte
	not      record.Hash // digest of a proof that does not verify
	items    []zk.Item
	err      error
}

// Manifest implements receipt.Checker.
func (c *checkerDouble) Manifest() [32]byte { return c.manifest }

// Insecure implements receipt.Checker.
func (c *checkerDouble) Insecure() bool { return false }

// VerifyBatch implements receipt.Checker.
func (c *checkerDouble) VerifyBatch(items []zk.Item) (bad []int, err error) {
	c.items = items
	for i, item := range items {
		if item.Proof[0] != 'p' || sha256.Sum256(item.Proof) == c.not {
			bad = append(bad, i)
		}
	}
	return bad, c.err
}

// TestReverifyWithoutProofs checks that in a cluster without proofs Reverify recomputes the sum,
// needs no verifying keys, and reports the proofs as not checked.
func TestReverifyWithoutProofs(t *testing.T) {
	f := newReal(t, false)
	rep := orFatal(receipt.Check(f.receipt, f.policy))(t)
	for range 2 { // the second call replaces the blobs of the first
		must.OK(t, f.receipt.AddBlobs(rep, func(d record.Hash) ([]byte, error) { return f.blobs[d], nil }))
		if got, want := len(f.receipt.Blobs), 1+3+3+2; got != want || len(rep.Needs()) != want-1 {
			t.Errorf("%d blobs, %d needed; want %d: the list of answers, 3 sub-keys, 3 ciphertexts, 2 shares", got, len(rep.Needs()), want)
		}
	}
	must.OK(t, f.receipt.Reverify(rep, f.he, receipt.OnlyKeys()))
	if got, want := rep.Lines[len(rep.Lines)-1], "sum: 3 ciphertexts added again"; got != want {
		t.Errorf("the report ends with %q, want %q", got, want)
	}
	if n := rep.NotChecked; len(n) != 2 || !strings.HasPrefix(n[0], "consistency") || !strings.HasPrefix(n[1], "proofs (this cluster has none)") {
		t.Errorf("not checked: %q, want an earlier checkpoint and proofs", n)
	}
	if err := f.receipt.AddBlobs(rep, func(record.Hash) ([]byte, error) { return nil, io.ErrUnexpectedEOF }); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("nobody has a blob: %v, want the reason", err)
	}
	if err := f.receipt.AddBlobs(rep, func(record.Hash) ([]byte, error) { return []byte("other"), nil }); !errors.Is(err, he.ErrDigest) {
		t.Errorf("other bytes: %v, want ErrDigest", err)
	}
}

func TestReverify(t *testing.T) {
	f := newReal(t, true)
	rep := orFatal(receipt.Check(f.receipt, f.policy))(t)
	must.OK(t, f.receipt.AddBlobs(rep, func(d record.Hash) ([]byte, error) { return f.blobs[d], nil }))
	sign(t, f.receipt, f.policy)
	good := archive(t, f.receipt)
	keys := &checkerDouble{manifest: [32]byte(f.Cluster.Proofs.Manifest)}

	again := orFatal(receipt.Read(bytes.NewReader(good)))(t)
	rep = orFatal(receipt.Verify(bytes.NewReader(good), f.policy))(t)
	must.OK(t, again.Reverify(rep, f.he, receipt.OnlyKeys(keys)))
	if got, want := len(keys.items), 3+3+2; got != want {
		t.Errorf("%d proofs checked, want %d: of 3 sub-keys, 3 answers, 2 shares", got, want)
	}
	want := []string{"sum: 3 ciphertexts added again", "proofs: 8 of key, answers and shares verified again"}
	if got := rep.Lines[len(rep.Lines)-2:]; !slices.Equal(got, want) {
		t.Errorf("the report ends with %q, want %q", got, want)
	}
	if text := strings.Join(rep.NotChecked, "\n"); !strings.Contains(text, "follow from beats inside physiological bounds") || strings.Contains(text, "none was checked") || strings.Contains(text, "sums:") {
		t.Errorf("not checked: %s", text)
	}
	for i, item := range keys.items {
		if st, ok := item.Statement.(zk.AnswerStatement); ok {
			if st.Start[0] == st.End[0] || st.QueryID != f.id || st.Origin != f.policy.Origin {
				t.Errorf("statement %d is not about this query's window", i)
			}
		}
	}
	f.reverifyRefusals(t, again, keys)

	other := &checkerDouble{}
	must.OK(t, again.Reverify(rep, f.he, receipt.OnlyKeys(other, keys)))
	err := again.Reverify(rep, f.he, receipt.OnlyKeys(other))
	if missing, ok := errors.AsType[*receipt.MissingKeysError](err); !ok || missing.Manifest != keys.manifest || checkOf(err) != "" {
		t.Errorf("with other keys: %v, want the missing manifest and no failure", err)
	}
}

func (f *provenFixture) reverifyRefusals(t *testing.T, good *receipt.Receipt, keys *checkerDouble) {
	rep := orFatal(receipt.Check(good, f.policy))(t)
	q, k, shares := rep.Query, rep.Key, rep.Query.Ending.Shares
	one := q.Answers["gateway/gw-1"].Record.Parts[0]
	for _, tt := range []struct {
		name, check string
		edit        func(blobs map[record.Hash][]byte)
		keys        receipt.Checker
	}{
		{"a proof that does not verify", "proofs", func(map[record.Hash][]byte) {}, &checkerDouble{manifest: keys.manifest, not: one.Proof}},
		{"another proof", "sum", func(m map[record.Hash][]byte) { m[one.Proof] = make([]byte, record.ProofSize) }, keys},
		{"a missing ciphertext", "blobs", func(m map[record.Hash][]byte) { delete(m, one.Ciphertext) }, keys},
		{"a missing proof", "blobs", func(m map[record.Hash][]byte) { delete(m, one.Proof) }, keys},
		{"a missing proof of a sub-key", "blobs", func(m map[record.Hash][]byte) { delete(m, k.KeyProofs[3].Proof) }, keys},
		{"a missing querier key", "blobs", func(m map[record.Hash][]byte) { delete(m, q.Record.QuerierKey) }, keys},
		{"another ciphertext", "sum", func(m map[record.Hash][]byte) {
			m[one.Ciphertext] = m[q.Answers["gateway/gw-2"].Record.Parts[0].Ciphertext]
		}, keys},
		{"a share cut short", "KEYSWITCH", func(m map[record.Hash][]byte) {
			m[shares[0].Share] = m[shares[0].Share][1:]
		}, keys},
		{"a checker that fails", "proofs", func(map[record.Hash][]byte) {}, &checkerDouble{manifest: keys.manifest, err: io.ErrUnexpectedEOF}},
		{"a missing sub-key", "blobs", func(m map[record.Hash][]byte) { delete(m, k.Keys[3].Digest) }, keys},
		{"another sub-key", "KEYGEN", func(m map[record.Hash][]byte) { m[k.Keys[3].Digest] = m[k.Keys[5].Digest] }, keys},
		{"a querier key that is none", "QUERY", func(m map[record.Hash][]byte) { m[q.Record.QuerierKey] = []byte("key") }, keys},
		{"a ciphertext that is none", "sum", func(m map[record.Hash][]byte) { m[one.Ciphertext] = m[one.Ciphertext][1:] }, keys},
		{"a missing share", "blobs", func(m map[record.Hash][]byte) { delete(m, shares[1].Share) }, keys},
		{"a missing proof of a share", "blobs", func(m map[record.Hash][]byte) { delete(m, shares[1].Proof) }, keys},
	} {
		blobs := map[record.Hash][]byte{}
		for _, b := range good.Blobs {
			blobs[b.Digest] = b.Data
		}
		tt.edit(blobs)
		r := *good
		r.Blobs = nil
		for d, data := range blobs {
			r.Blobs = append(r.Blobs, receipt.Blob{Digest: d, Data: data})
		}
		rep := orFatal(receipt.Check(&r, f.policy))(t)
		if err := r.Reverify(rep, f.he, receipt.OnlyKeys(tt.keys)); checkOf(err) != tt.check {
			t.Errorf("%s: %v, want a failure of %q", tt.name, err, tt.check)
		}
	}
}

// TestReceiptWithKeyProofs checks that a receipt holds the BATCH that accepted the key, that this
// cannot be removed, and that its list is not needed.
func TestReceiptWithKeyProofs(t *testing.T) {
	level.SkipIfQuick(t)
	f := newReal(t, true)
	batches := map[uint64]bool{} // by leaf: in the receipt
	for i, leaf := range f.Leaves {
		if e := orFatal(record.Decode(leaf))(t); e.Type == record.TypeBatch {
			batches[uint64(i)] = slices.ContainsFunc(f.receipt.Records, func(r receipt.Record) bool { return r.Index == uint64(i) })
		}
	}
	key, _ := f.State.Key(1)
	for leaf, held := range batches {
		if held != slices.Contains(key.Leaves, leaf) {
			t.Errorf("BATCH of leaf %d in the receipt: %t; the key rests on leaves %d", leaf, held, key.Leaves)
		}
		if held {
			continue
		}
		r := *f.receipt
		r.Records = slices.Clone(r.Records)
		f.insert(t, &r, leaf)
		sign(t, &r, f.policy)
		if _, err := f.verify(&r); checkOf(err) != "record" {
			t.Errorf("with the BATCH of leaf %d: %v, want a failure of a record", leaf, err)
		}
	}
	if len(batches) != 3 {
		t.Errorf("%d BATCHes, want 3", len(batches))
	}
	everyRecordCounts(t, f.receipt, f.policy, onlyCuts)
}

// TestReceiptsWhenProofsStart checks that a receipt says whether its result has proofs, however the
// cluster began, and holds the record that enabled them.
func TestReceiptsWhenProofsStart(t *testing.T) {
	l := fsmtest.Keyed(t, fsmtest.Options{})
	check := func(want string) {
		t.Helper()
		id := l.Ask(l.QueryRecord())
		rep := opened(l, id, honest(l, id)).report()
		if got := strings.Join(rep.NotChecked, "\n"); !strings.Contains(got, want) {
			t.Errorf("not checked: %s\nwant %q", got, want)
		}
	}
	check("this cluster has none")
	from := l.NowMS/1000/record.WindowGrain*record.WindowGrain + record.WindowGrain
	l.Must("operator/op-1", l.Roster(record.RosterBody{Kind: record.RosterProofs, Manifest: bytes.Repeat([]byte{1}, 32), From: from}))
	l.KeepCommitments(nil)
	l.Cut(2 * 3600_000)
	l.Sample(l.LastEpoch()-12, l.LastEpoch()-1)
	check("this answer has none")
	l.Keygen()
	check("none was checked here")
}
