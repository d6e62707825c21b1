package gateway

import (
	"context"
	"errors"
	"fmt"

	"statnet/chain/fsm"
	"statnet/chain/keys"
	"statnet/crypto/zk"
	"statnet/stat"
	"statnet/store"
)

// maxEncryptions bounds the attempts to encrypt one part. A ciphertext is unprovable with
// probability 2e-13, so repeated failures indicate a broken random generator.
const maxEncryptions = 3

// makePart encrypts the sums of part i and, for a proven query, proves the ciphertext:
// query step Q4. An unprovable ciphertext is destroyed and replaced, because publishing it would
// leak information about its randomness.
func (g *Gateway) makePart(ctx context.Context, p *plan, c Cipher, i int, part []contribution) (store.Part, error) {
	sel := p.spec.Selection()
	if i > 0 {
		sel = sel.LaterPart() // only the first part counts this gateway
	}
	var cells []stat.CellSums
	for i := range part[0].cells {
		cells = append(cells, stat.SumCell(project(part, func(x contribution) stat.Totals { return x.cells[i] })))
	}
	m, err := stat.EncodeProfile(project(part, func(x contribution) stat.Totals { return x.window }), cells, sel)
	if err != nil {
		return store.Part{}, err
	}
	defer clear(m[:])
	if !p.query.Proven() {
		data, err := c.EncryptTruncated(m[:])
		return store.Part{Ciphertext: data, Digest: blobDigest(data)}, err
	}
	for n := 1; ; n++ {
		e, err := c.EncryptProvable(m[:], p.query.Truncated())
		if err != nil {
			return store.Part{}, err
		}
		proof, err := g.proveAnswer(ctx, p.query, i, part, cells, e)
		if err == nil {
			e.Witness.Destroy()
			// e.Bytes is read only after proving, because the provers of lab/cheat substitute a
			// ciphertext that matches their proof.
			return store.Part{Ciphertext: e.Bytes, Digest: blobDigest(e.Bytes), Proof: proof}, nil
		}
		e.Destroy()
		if !errors.Is(err, zk.ErrReencrypt) || n == maxEncryptions {
			return store.Part{}, fmt.Errorf("prove encryption %d: %w", n, err)
		}
	}
}

func (g *Gateway) proveAnswer(ctx context.Context, q *fsm.Query, i int, part []contribution, cells []stat.CellSums, e *Provable) (zk.Proof, error) {
	w := zk.AnswerWitness{U: e.Witness.U, E0: e.Witness.E0, E1: e.Witness.E1, M: e.Witness.M}
	for _, c := range cells {
		w.Cells = append(w.Cells, zk.CellSums(c))
	}
	for _, x := range part {
		start, end, err := g.boundStates(x.member, x.Bound)
		if err != nil {
			return nil, err
		}
		w.Start, w.End = append(w.Start, start), append(w.End, end)
	}
	st, err := keys.AnswerStatement(g.origin, q, g.path, i, project(part, pseudonymOf), fsm.Opened(project(part, boundOf)), e.Key, blobDigest(e.Bytes), e.Ciphertext)
	if err != nil {
		return nil, err
	}
	return g.Prover.ProveAnswer(ctx, q.Proofs, st, w)
}
