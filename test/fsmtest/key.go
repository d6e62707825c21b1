package fsmtest

import (
	"context"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/keys"
	"statnet/chain/record"
	"statnet/config"
	"statnet/crypto/he"
	"statnet/test/must"
)

// Key is a real collective key with all its secrets, made without a ledger.
type Key struct {
	CRS    he.CRS
	Public *he.PublicKey
	Keys   []*he.ServerKey // in the order of the servers

	// In the order of CRS.Committee.Sets:
	Subs      []*he.PublicSubKey
	Seeds     []*he.Seed
	Witnesses []*he.KeyWitness

	members []he.Member
	he      *he.Context
}

// NewHE returns the homomorphic encryption context that clusters use.
func NewHE(t testing.TB) *he.Context {
	t.Helper()
	hctx, err := he.New(he.Std4096())
	must.OK(t, err)
	return hctx
}

// NewKey generates a collective key for the servers of a cluster.
func NewKey(t testing.TB, hctx *he.Context, cluster *config.Cluster, generation uint64) *Key {
	t.Helper()
	check := func(err error) {
		t.Helper()
		must.OK(t, err)
	}
	k := &Key{he: hctx}
	for i, s := range cluster.Servers {
		nonce := [32]byte{byte(i)}
		k.members = append(k.members, he.Member{ID: s.ID, Key: s.RecordKey, Commit: hctx.NonceCommit(generation, i+1, nonce), Nonce: nonce})
	}
	var err error
	k.CRS, err = hctx.NewCRS(generation, cluster.Decryption.Threshold, k.members)
	check(err)
	var commits []he.Digest
	for _, set := range k.CRS.Committee.Sets() {
		c, err := hctx.Contribute(k.CRS, set)
		check(err)
		k.Witnesses, k.Seeds = append(k.Witnesses, c.Witness()), append(k.Seeds, c.Seed())
		commits, k.Subs = append(commits, c.Commit()), append(k.Subs, c.Reveal())
	}
	k.Public, err = hctx.NewPublicKey(k.CRS, commits, k.Subs)
	check(err)
	for j := range cluster.Servers {
		var own []*he.Seed
		for i, sub := range k.Subs {
			if sub.Set().Has(j + 1) {
				own = append(own, k.Seeds[i])
			}
		}
		key, err := hctx.NewServerKey(j+1, k.CRS, own, k.Subs)
		check(err)
		k.Keys = append(k.Keys, key)
	}
	return k
}

// Encrypted returns a ciphertext of some coefficients under a key.
func Encrypted(t testing.TB, hctx *he.Context, key *he.PublicKey, row ...uint16) *he.Ciphertext {
	t.Helper()
	enc, err := hctx.NewEncryptor(key, 0)
	must.OK(t, err)
	defer enc.Close()
	ct, secret, err := enc.Encrypt(row)
	must.OK(t, err)
	secret.Destroy()
	return ct
}

// Encode returns a ciphertext in the form that an answer to q must have.
func Encode(q *fsm.Query, ct *he.Ciphertext) []byte {
	if q.Truncated() {
		return ct.Truncated(fsm.K)
	}
	return ct.Bytes()
}

// Share returns a server's key-switch share for the latest TALLY of q, whose answers are loaded and
// have the ciphertexts cts. Servers count from 1. prover is nil for a share without proof.
func (k *Key) Share(t testing.TB, server int, q *fsm.Query, to *he.QuerierPublicKey, prover he.ShareProver, cts ...[]byte) *he.Share {
	t.Helper()
	decryptor, err := k.he.NewDecryptor(k.Keys[server-1], Admit{}, &he.MemoryLog{}, prover)
	must.OK(t, err)
	share, err := decryptor.Share(context.Background(), keys.DecryptionOf(q), to, func() (next []byte, err error) {
		next, cts = cts[0], cts[1:]
		return next, nil
	})
	must.OK(t, err)
	return share
}

// Reveal posts the records of a key generation up to the sub-keys. name supplies the digest and
// proof of each.
func (l *Ledger) Reveal(k *Key, name func(*he.PublicSubKey, *record.KeyGen)) {
	l.T.Helper()
	generation := k.Public.Generation()
	for i, m := range k.members {
		l.Must(l.Servers[i], &record.KeyGen{Epoch: generation, Round: record.RoundCommit, Digest: m.Commit})
	}
	for i, m := range k.members {
		l.Must(l.Servers[i], &record.KeyGen{Epoch: generation, Round: record.RoundNonce, Digest: m.Nonce})
	}
	for _, round := range []uint8{record.RoundKeyCommit, record.RoundKey} {
		for _, sub := range k.Subs {
			r := &record.KeyGen{Epoch: generation, Round: round, Set: uint16(sub.Set()), Digest: sub.Commit()}
			if round == record.RoundKey {
				name(sub, r)
			}
			l.Must(l.members(r.Set)[0], r)
		}
	}
}

// Confirm accepts and confirms the revealed sub-keys, which activates the key.
func (l *Ledger) Confirm() {
	l.T.Helper()
	if l.State.Proofs() {
		l.JudgeKeys(record.CodeValid)
	}
	k, _ := l.State.LatestKey()
	for _, set := range l.State.SubKeySets() {
		for _, m := range l.members(set) {
			l.Must(m, &record.KeyGen{Epoch: k.Generation, Round: record.RoundConfirm, Set: set, Digest: k.Keys[set].Digest})
		}
	}
	if now, ok := l.State.CurrentKey(); !ok || now.Generation != k.Generation {
		l.T.Fatalf("key generation %d is not in use", k.Generation)
	}
	l.Cut(1000)
}
