package zk

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"testing"

	"statnet/crypto/he"
	"statnet/test/must"
)

// These tests check the statements against full-size outputs of crypto/he. They make no proofs: a
// proof would show only that the constraints can be solved.

// TestParametersAreThoseOfHe keeps the constants that both packages have equal.
func TestParametersAreThoseOfHe(t *testing.T) {
	p := he.Std4096()
	if p.N != fullShape.n || p.Q != [2]uint64{q0, q1} {
		t.Errorf("N, Q = %d, %v, want %d, [%d %d]", fullShape.n, []uint64{q0, q1}, p.N, p.Q[0], p.Q[1])
	}
	if got := (int128{int64(p.Delta[0]), p.Delta[1]}).big(); got.Cmp(deltaQ) != 0 {
		t.Errorf("Delta = %v, want %v", deltaQ, got)
	}
}

// heNetwork is three servers, two of which open, made through he's own door.
type heNetwork struct {
	c       *he.Context
	crs     he.CRS
	dealt   []*he.Contribution
	reveals []*he.PublicSubKey
	pk      *he.PublicKey
	enc     *he.Encryptor
}

func newHeNetwork(t testing.TB) *heNetwork {
	t.Helper()
	c, err := he.New(he.Std4096())
	must.OK(t, err)
	var members []he.Member
	for i := 1; i <= 3; i++ {
		nonce := sha256.Sum256([]byte{byte(i)})
		members = append(members, he.Member{ID: fmt.Sprint("s", i), Key: make([]byte, 32), Nonce: nonce, Commit: c.NonceCommit(7, i, nonce)})
	}
	net := &heNetwork{c: c}
	net.crs, err = c.NewCRS(7, 2, members)
	must.OK(t, err)
	var commits []he.Digest
	for _, set := range net.crs.Committee.Sets() {
		k, err := c.Contribute(net.crs, set)
		must.OK(t, err)
		net.dealt = append(net.dealt, k)
		commits = append(commits, k.Commit())
		net.reveals = append(net.reveals, k.Reveal())
	}
	net.pk, err = c.NewPublicKey(net.crs, commits, net.reveals)
	must.OK(t, err)
	net.enc, err = c.NewEncryptor(net.pk, 0)
	must.OK(t, err)
	t.Cleanup(net.enc.Close)
	return net
}

func (n *heNetwork) serverKey(t testing.TB, j int) *he.ServerKey {
	t.Helper()
	var seeds []*he.Seed
	for i, set := range n.crs.Committee.Sets() {
		if set.Has(j) {
			seeds = append(seeds, n.dealt[i].Seed())
		}
	}
	k, err := n.c.NewServerKey(j, n.crs, seeds, n.reveals)
	must.OK(t, err)
	return k
}

func TestSubKeysOfHeAreProvable(t *testing.T) {
	net := newHeNetwork(t)
	for i, set := range net.crs.Committee.Sets() {
		st := KeyShareStatement{Origin: "o", KeyGeneration: 7, Set: uint16(set), A: Residues(net.c.Common(net.crs)), B: Residues(net.reveals[i].Residues())}
		w := net.dealt[i].Witness()
		a, err := keyShareAttempt(fullShape, st, KeyShareWitness{S: w.S, E: w.E})
		must.OK(t, err)
		// The packed polynomial equals the bytes that package he writes after its header and blinding.
		if body := net.reveals[i].Bytes()[48+32:]; sha256.Sum256(body) != st.B.hash() {
			t.Errorf("set %v: hash of b differs from he's bytes", set)
		}
		if i == 0 {
			wantSolved(t, fullShape, st, a)
		}
	}
}

func TestCiphertextsOfHeAreProvable(t *testing.T) {
	net := newHeNetwork(t)
	b, a := net.pk.Residues()
	pk, err := NewPublicKey(Residues(a), Residues(b))
	must.OK(t, err)
	forShapes(t, fullShapes, func(t *testing.T, sh shape) {
		st, w := newSampler(sh, 9).someAnswer(t, 3, allTotals(sh))
		st.PublicKey = pk
		var at *attempt
		var otherC0 Residues
		for range 10 { // answerAttempt compares the errors that it derives with those of package he
			ct, hw, err := net.enc.Encrypt(w.M)
			must.OK(t, err)
			c0, c1 := ct.Residues()
			st.C0, otherC0, st.C1 = Residues(c0).head(Opened), Residues(c0), Residues(c1)
			if sh.isLegacy() {
				st.C0, otherC0 = otherC0, st.C0
			}
			w.U, w.E0, w.E1 = hw.U, hw.E0, hw.E1
			at, err = answerAttempt(sh, st, w)
			must.OK(t, err)
		}
		wantSolved(t, sh, st, at)

		st.C0 = otherC0
		_, err := answerAttempt(sh, st, w)
		wantErr(t, err, ErrStatement)
		_, err = st.bind(sh, [32]byte{})
		wantErr(t, err, ErrStatement)
	})
}

// captured records the inputs that a Decryptor passes to its prover, and refuses to prove.
type captured struct {
	st KeySwitchStatement
	w  KeySwitchWitness
}

func (c *captured) ProveShare(_ context.Context, s he.ShareStatement, w *he.ShareWitness) ([]byte, error) {
	c.st = KeySwitchStatement{
		Origin: "o", Octx: s.Context, Server: uint16(s.Server), Share: s.Share, A: Residues(s.A), B: Residues(s.B),
		AQ: Residues(s.AQ), BQ: Residues(s.BQ), C1: Residues(s.C1), H0: Residues(s.H0), H1: Residues(s.H1),
	}
	c.w = KeySwitchWitness{Sigma: slices.Clone(w.Sigma), V: slices.Clone(w.V)}
	return []byte("proof"), nil
}

type openGate struct{}

func (openGate) Admit(context.Context, he.Decryption, he.Digest) error { return nil }

func TestSharesOfHeAreProvable(t *testing.T) { forShapes(t, fullShapes, testSharesOfHeAreProvable) }

func testSharesOfHeAreProvable(t *testing.T, sh shape) {
	net := newHeNetwork(t)
	ct, _, err := net.enc.Encrypt(make([]uint16, Opened))
	must.OK(t, err)
	sum, err := net.c.NewSum(7, Opened)
	must.OK(t, err)
	must.OK(t, sum.Add(ct))
	qk, err := net.c.NewQuerierKey(7)
	must.OK(t, err)
	dec := he.Decryption{Generation: 7, Attempt: he.FirstAttempt, K: Opened, Ciphertexts: []he.Digest{ct.Digest()}, QuerierKey: qk.Public().Digest(), Active: []int{1, 3}}
	dec.C0, dec.C1 = sum.Hashes()
	for i, j := range dec.Active { // server 1 owns two sub-keys, server 3 one
		var got captured
		p, err := net.c.NewDecryptor(net.serverKey(t, j), openGate{}, new(he.MemoryLog), &got)
		must.OK(t, err)
		_, err = p.Share(t.Context(), dec, qk.Public(), func() ([]byte, error) { return ct.Bytes(), nil })
		must.OK(t, err)
		a, err := keySwitchAttempt(sh, got.st, got.w)
		must.OK(t, err)
		if i == 0 {
			wantSolved(t, sh, got.st, a)
		}
	}
}
