package he

import "fmt"

// Share is one server's key-switch share for one decryption. A reader of the
// ledger builds it from a KEYSWITCH record: server and digest from the record,
// context from the AGGREGATE record that it names, data from S1 or a verifier.
type Share struct {
	Server  int    // 1..n
	Context Digest // octx
	Digest  Digest // of Data, as recorded
	Data    []byte // encoded share, 57,712 bytes at K = 256
	Proof   []byte // that it is right; empty where shares are not proven
}

// makeShare computes h0 = (sigma·c1 + b_q·v)[0..K) + e_sm, h1 = a_q·v + e' with
// fresh v, e', e_sm. There is no smudging on h1: s_q would multiply it. Prove,
// if not nil, sees the share and its mask before the mask is destroyed; its
// error means that there is no share.
func (k *ServerKey) makeShare(dec Decryption, sum *Sum, to *QuerierPublicKey, prove func(share []byte, m *mask) error) ([]byte, error) {
	c := k.ctx
	sigma, err := k.sigma(dec.Active)
	if err != nil {
		return nil, err
	}
	defer sigma.destroy()
	m, err := c.drawMask(dec.K)
	if err != nil {
		return nil, err
	}
	defer m.destroy()
	a := c.expandUniform("querier", to.seed[:])
	c.f.toKey(a)
	h0, h1 := c.switchKey(sigma, sum.c1, a, to.b, m)
	b := c.newMessage(KindShare, dec.Generation, polySize(dec.K)+polySize(c.params.N))
	b = appendPoly(appendPoly(b, h0, dec.K), h1, c.params.N)
	if prove != nil {
		if err := prove(b, m); err != nil {
			return nil, err
		}
	}
	return b, nil
}

// mask is the fresh randomness of one share.
type mask struct {
	hidden
	v, e []int8 // ternary and centred binomial
	esm  *poly  // smudging, first k coefficients
}

func (m *mask) destroy() {
	wipe(m.v, m.e)
	m.esm.destroy()
}

func (c *Context) drawMask(k int) (*mask, error) {
	m := &mask{v: make([]int8, c.params.N), e: make([]int8, c.params.N)}
	m.esm = &poly{make([]uint64, k), make([]uint64, k)}
	if err := ternary(c.rand, m.v); err != nil {
		return nil, err
	}
	if err := centred(c.rand, m.e); err != nil {
		return nil, err
	}
	return m, c.smudge(c.rand, m.esm, k)
}

// switchKey returns (h0, h1) in coefficients; only the first K of h0 carry
// smudging and may leave this package. Sigma and the querier's a are in key
// form, c1 and the querier's b in coefficients.
func (c *Context) switchKey(sigma, c1, a, bq *poly, m *mask) (h0, h1 *poly) {
	x, v, b := c.temp(), c.temp(), c.temp()
	defer c.release(x, v, b)
	h0, h1 = c.newPoly(), c.newPoly()

	x.copyFrom(c1)
	c.f.ntt(x)
	v.setSmall(m.v, c.params.Q)
	c.f.ntt(v)

	b.copyFrom(bq)
	c.f.toKey(b)
	c.f.mul(b, v, h0)
	c.f.mul(sigma, x, b)
	c.f.add(h0, b, h0)
	c.f.invNTT(h0)
	for l, q := range c.params.Q {
		addInto(h0[l][:len(m.esm[l])], m.esm[l], q)
	}

	c.f.mul(a, v, h1)
	c.f.invNTT(h1)
	h1.addSmall(m.e, c.params.Q)
	return h0, h1
}

// parseShare reads a share into h0 (k coefficients) and h1.
func (c *Context) parseShare(generation uint64, k int, b []byte, h0, h1 *poly) error {
	body, err := c.body(KindShare, generation, k, b)
	if err != nil {
		return err
	}
	n := polySize(k)
	if err := c.parsePoly(body[:n], h0, k); err != nil {
		return fmt.Errorf("h0: %w", err)
	}
	if err := c.parsePoly(body[n:], h1, c.params.N); err != nil {
		return fmt.Errorf("h1: %w", err)
	}
	return nil
}

// CheckShare checks that b is the canonical encoding of a share for k
// coefficients. Verifiers call it before they give a verdict. Only a proof can
// show that the share's value is correct.
func (c *Context) CheckShare(generation uint64, k int, b []byte) error {
	h0, h1 := c.temp(), c.temp()
	defer c.release(h0, h1)
	if err := c.parseShare(generation, k, b, h0, h1); err != nil {
		return fmt.Errorf("parse share: %w", err)
	}
	return nil
}
