package he

import (
	"context"
	"errors"
	"math/big"
	"reflect"
	"testing"

	"statnet/test/must"
)

// checkingProver checks its statement and witness by schoolbook arithmetic instead of proving them,
// and records the last witness.
type checkingProver struct {
	t    *testing.T
	c    *Context
	seen *ShareWitness
	last ShareStatement
	err  error
	n    int
}

func (p *checkingProver) ProveShare(_ context.Context, s ShareStatement, w *ShareWitness) ([]byte, error) {
	p.n++
	p.seen, p.last = w, s
	c, q := p.c, p.c.bigQ()
	n := c.params.N
	value := func(r Residues, i int) *big.Int { return c.value(&poly{r.Q0, r.Q1}, i) }
	// small·poly modulo X^N+1 over the integers.
	mul := func(small []int8, r Residues) []*big.Int {
		out := make([]*big.Int, n)
		for i := range out {
			out[i] = new(big.Int)
		}
		for i, x := range small {
			if x == 0 {
				continue
			}
			for j := range n {
				v := new(big.Int).Mul(big.NewInt(int64(x)), value(r, j))
				if k := i + j; k < n {
					out[k].Add(out[k], v)
				} else {
					out[k-n].Sub(out[k-n], v)
				}
			}
		}
		return out
	}
	half := new(big.Int).Rsh(q, 1)
	short := func(row string, i int, v, bound *big.Int) {
		if v.Mod(v, q); v.Cmp(half) > 0 {
			v.Sub(v, q)
		}
		if v.CmpAbs(bound) > 0 {
			p.t.Errorf("%s, coefficient %d: error %v, at most %v", row, i, v, bound)
		}
	}
	as, av := mul(w.Sigma, s.A), mul(w.V, s.AQ)
	cs, bv := mul(w.Sigma, s.C1), mul(w.V, s.BQ)
	for i := range n {
		short("B", i, new(big.Int).Add(value(s.B, i), as[i]), big.NewInt(84))
		short("h1", i, new(big.Int).Sub(value(s.H1, i), av[i]), big.NewInt(21))
	}
	for i := range s.H0.Q0 {
		e0 := new(big.Int).Sub(value(s.H0, i), cs[i])
		short("h0", i, e0.Sub(e0, bv[i]), new(big.Int).Lsh(big.NewInt(1), smudgeBits))
	}
	return []byte("proof"), p.err
}

// TestShareWitnessFitsItsStatement checks that the prover's witness satisfies the three equations, for
// owners of one to four sub-keys, and that a verifier builds the same statement from public values.
func TestShareWitnessFitsItsStatement(t *testing.T) {
	c := tiny(t, 32)
	for _, tc := range []struct {
		n, th  int
		active []int
	}{{3, 2, []int{1, 2}}, {3, 2, []int{2, 3}}, {4, 3, []int{1, 2, 4}}, {5, 3, []int{1, 3, 5}}, {3, 3, []int{1, 2, 3}}} {
		net := newNetwork(t, c, 1, tc.n, tc.th)
		q := net.ask(t, "q", 4, tc.active, net.encrypt(t, 1, 2), net.encrypt(t, 3))
		for _, j := range tc.active {
			p := &checkingProver{t: t, c: c}
			decryptor, err := c.NewDecryptor(net.keys[j-1], admitAll, new(MemoryLog), p)
			must.OK(t, err)
			s, err := q.share(t, decryptor)
			if err != nil || string(s.Proof) != "proof" || p.n != 1 {
				t.Fatalf("Share = %v, %v after %d proofs", s, err, p.n)
			}
			st, err := c.ShareStatement(net.crs, q.dec, j, net.reveals, q.sum, q.public(t), s.Data)
			if err != nil || !reflect.DeepEqual(st, p.last) {
				t.Errorf("%d of %d, server %d: a verifier's statement differs (%v)", tc.th, tc.n, j, err)
			}
			if !zero8(p.seen.Sigma) || !zero8(p.seen.V) {
				t.Fatal("the witness outlived its proof")
			}
			again, err := decryptor.Share(t.Context(), q.dec, q.public(t), fetch(nil))
			if err != nil || p.n != 1 || string(again.Proof) != "proof" {
				t.Errorf("second call: %v after %d proofs, want the stored share", err, p.n)
			}
		}
	}
}

// TestNoShareWithoutItsProof: a prover's failure leaves nothing stored.
func TestNoShareWithoutItsProof(t *testing.T) {
	c := tiny(t, 16)
	net := newNetwork(t, c, 1, 3, 2)
	q := net.ask(t, "q", 4, []int{1, 2}, net.encrypt(t, 1))
	log, broken := new(MemoryLog), errors.New("no proof today")
	decryptor, err := c.NewDecryptor(net.keys[0], admitAll, log, &checkingProver{t: t, c: c, err: broken})
	must.OK(t, err)
	if s, err := q.share(t, decryptor); !errors.Is(err, broken) || s != nil {
		t.Errorf("Share = %v, %v, want %v", s, err, broken)
	}
	if n, _ := log.Decryptions(1); n != 0 {
		t.Errorf("%d openings are counted", n)
	}
}

// TestShareStatementRefusals: the sum and the querier's key must be those of
// the decryption, and the share canonical.
func TestShareStatementRefusals(t *testing.T) {
	c := tiny(t, 16)
	net := newNetwork(t, c, 1, 3, 2)
	q, other := net.ask(t, "q", 4, []int{1, 2}, net.encrypt(t, 1)), net.ask(t, "r", 4, []int{1, 2}, net.encrypt(t, 1))
	s := q.shares(t)[0]
	for name, err := range map[string]error{
		"other sum":        second(c.ShareStatement(net.crs, q.dec, 1, net.reveals, other.sum, q.public(t), s.Data)),
		"other querier":    second(c.ShareStatement(net.crs, q.dec, 1, net.reveals, q.sum, other.public(t), s.Data)),
		"short share":      second(c.ShareStatement(net.crs, q.dec, 1, net.reveals, q.sum, q.public(t), s.Data[:len(s.Data)-1])),
		"sub-keys missing": second(c.ShareStatement(net.crs, q.dec, 1, net.reveals[1:], q.sum, q.public(t), s.Data)),
	} {
		if err == nil {
			t.Errorf("%s: no error", name)
		}
	}
}
