package he

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"testing"

	"statnet/test/must"
)

// network is n servers of one generation with their keys, made as the roles make
// them: through encoded bytes only.
type network struct {
	c       *Context
	crs     CRS
	sets    []Set
	commits []Digest
	reveals []*PublicSubKey
	seeds   map[Set][]byte // exported
	pk      *PublicKey
	keys    []*ServerKey // server j at j-1
}

func newNetwork(t testing.TB, c *Context, generation uint64, n, th int) *network {
	t.Helper()
	net := &network{c: c, crs: newCRS(t, c, generation, n, th), seeds: map[Set][]byte{}}
	net.sets = net.crs.Committee.Sets()
	for _, s := range net.sets {
		k := net.contribute(t, s)
		net.commits = append(net.commits, k.Commit())
		r, err := c.ParseContribution(net.crs, s, k.Reveal().Bytes())
		must.OK(t, err)
		net.reveals = append(net.reveals, r)
		net.seeds[s], err = c.ExportSeed(k.Seed())
		must.OK(t, err)
		k.Destroy()
	}
	var err error
	net.pk, err = c.NewPublicKey(net.crs, net.commits, net.reveals)
	must.OK(t, err)
	for j := 1; j <= n; j++ {
		net.keys = append(net.keys, net.serverKey(t, j))
	}
	return net
}

func (n *network) contribute(t testing.TB, s Set) *Contribution {
	t.Helper()
	k, err := n.c.Contribute(n.crs, s)
	must.OK(t, err)
	return k
}

func newCRS(t testing.TB, c *Context, generation uint64, n, th int) CRS {
	t.Helper()
	var members []Member
	for i := 1; i <= n; i++ {
		nonce := sha256.Sum256([]byte{byte(i)})
		members = append(members, Member{
			ID: fmt.Sprintf("s%d", i), Key: make([]byte, 32), Nonce: nonce,
			Commit: c.NonceCommit(generation, i, nonce),
		})
	}
	crs, err := c.NewCRS(generation, th, members)
	must.OK(t, err)
	return crs
}

// crsOf is the network's common random string, said to be of another generation.
func (n *network) crsOf(generation uint64) CRS {
	crs := n.crs
	crs.Generation = generation
	return crs
}

// seedsOf returns the seeds that server j holds.
func (n *network) seedsOf(t testing.TB, j int) []*Seed {
	t.Helper()
	var out []*Seed
	for _, s := range n.sets {
		if s.Has(j) {
			seed, err := n.c.ParseSeed(n.crs, n.seeds[s])
			must.OK(t, err)
			out = append(out, seed)
		}
	}
	return out
}

func (n *network) serverKey(t testing.TB, j int) *ServerKey {
	t.Helper()
	k, err := n.c.NewServerKey(j, n.crs, n.seedsOf(t, j), n.reveals)
	must.OK(t, err)
	return k
}

// secret returns the collective secret key in key form. Only tests ever reconstruct it.
func (n *network) secret(t testing.TB) *poly {
	t.Helper()
	sum := n.c.newPoly()
	for _, set := range n.sets {
		n.c.f.add(sum, n.keys[set.Dealer()-1].subs[set], sum)
	}
	return sum
}

// encryptor is closed when the test ends.
func encryptor(t testing.TB, pk *PublicKey, pool int) *Encryptor {
	t.Helper()
	e, err := pk.ctx.NewEncryptor(pk, pool)
	must.OK(t, err)
	t.Cleanup(e.Close)
	return e
}

func encrypted(t testing.TB, e *Encryptor, m ...uint16) (*Ciphertext, *Witness) {
	t.Helper()
	ct, w, err := e.Encrypt(m)
	must.OK(t, err)
	return ct, w
}

func (n *network) encrypt(t testing.TB, m ...uint16) []byte {
	t.Helper()
	ct, _ := encrypted(t, encryptor(t, n.pk, 0), m...)
	return ct.Bytes()
}

// ciphertext returns an encryption of m as a server gets it.
func (n *network) ciphertext(t testing.TB, m ...uint16) *Ciphertext {
	t.Helper()
	ct, err := n.c.ParseCiphertext(n.crs.Generation, n.encrypt(t, m...))
	must.OK(t, err)
	return ct
}

// sum adds ciphertexts, of which k values are to be opened.
func (n *network) sum(t testing.TB, k int, cts ...[]byte) *Sum {
	t.Helper()
	sum, err := n.c.NewSum(n.crs.Generation, k)
	must.OK(t, err)
	for _, b := range cts {
		must.OK(t, sum.AddEncoded(b))
	}
	return sum
}

func (n *network) querierKey(t testing.TB) *QuerierKey {
	t.Helper()
	k, err := n.c.NewQuerierKey(n.crs.Generation)
	must.OK(t, err)
	return k
}

// query holds all values that the ledger would fix for one query.
type query struct {
	net    *network
	key    *QuerierKey
	cts    [][]byte
	sum    *Sum
	dec    Decryption
	prefix []byte
}

func (n *network) ask(t testing.TB, id string, k int, active []int, cts ...[]byte) *query {
	t.Helper()
	q := &query{net: n, key: n.querierKey(t)}
	q.dec = Decryption{
		Generation: n.crs.Generation, Query: sha256.Sum256([]byte(id)), Attempt: FirstAttempt,
		K: k, QuerierKey: q.key.Public().Digest(), Active: active,
	}
	q.list(t, cts...)
	return q
}

// list sets the accepted ciphertexts and their sum.
func (q *query) list(t testing.TB, cts ...[]byte) {
	t.Helper()
	q.cts, q.sum, q.dec.Ciphertexts = cts, q.net.sum(t, q.dec.K, cts...), nil
	for _, b := range cts {
		q.dec.Ciphertexts = append(q.dec.Ciphertexts, DigestOf(b))
	}
	q.dec.C0, q.dec.C1 = q.sum.Hashes()
	q.prefix = q.sum.C0()
}

// public returns the querier's public key as a server gets it.
func (q *query) public(t testing.TB) *QuerierPublicKey {
	t.Helper()
	p, err := q.net.c.ParseQuerierKey(q.net.crs.Generation, q.key.Public().Bytes())
	must.OK(t, err)
	return p
}

// fetch returns the next function of a server that fetched every ciphertext.
func fetch(cts [][]byte) func() ([]byte, error) {
	return func() ([]byte, error) {
		if len(cts) == 0 {
			return nil, errors.New("no more ciphertexts")
		}
		b := cts[0]
		cts = cts[1:]
		return b, nil
	}
}

// gateFunc is a Gate for tests.
type gateFunc func(Decryption, Digest) error

func (f gateFunc) Admit(_ context.Context, dec Decryption, octx Digest) error { return f(dec, octx) }

// admitAll is a gate that trusts its caller. The tests in attack_test.go show why that is unsafe.
var admitAll = gateFunc(func(Decryption, Digest) error { return nil })

func newDecryptor(t testing.TB, key *ServerKey, gate Gate, log ShareLog) *Decryptor {
	t.Helper()
	p, err := key.ctx.NewDecryptor(key, gate, log, nil)
	must.OK(t, err)
	return p
}

// share asks a decryptor whose server has fetched every ciphertext.
func (q *query) share(t testing.TB, p *Decryptor) (*Share, error) {
	t.Helper()
	return p.Share(t.Context(), q.dec, q.public(t), fetch(q.cts))
}

// opened returns the share of a decryptor that must give one.
func (q *query) opened(t testing.TB, p *Decryptor) *Share {
	t.Helper()
	s, err := q.share(t, p)
	must.OK(t, err)
	return s
}

// shares asks every active server, each with a fresh log.
func (q *query) shares(t testing.TB) []Share {
	t.Helper()
	var out []Share
	for _, j := range q.dec.Active {
		s := q.opened(t, newDecryptor(t, q.net.keys[j-1], admitAll, new(MemoryLog)))
		must.OK(t, q.net.c.CheckShare(q.dec.Generation, q.dec.K, s.Data))
		out = append(out, *s)
	}
	return out
}

func (q *query) wantOpen(t testing.TB, shares []Share, want ...uint32) {
	t.Helper()
	got, err := q.key.Decrypt(q.net.crs.Committee, q.dec, q.prefix, shares)
	must.OK(t, err)
	want = append(want, make([]uint32, q.dec.K-len(want))...)
	if !slices.Equal(got, want) {
		t.Errorf("active %v: opened %v, want %v", q.dec.Active, got[:min(8, len(got))], want[:min(8, len(want))])
	}
}

// subsets returns every ascending choice of t out of 1..n.
func subsets(n, t int) [][]int {
	var out [][]int
	var extend func(s []int, from int)
	extend = func(s []int, from int) {
		if len(s) == t {
			out = append(out, slices.Clone(s))
			return
		}
		for j := from; j <= n; j++ {
			extend(append(s, j), j+1)
		}
	}
	extend(nil, 1)
	return out
}
