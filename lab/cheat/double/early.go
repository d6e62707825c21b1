package double

import (
	"context"
	"crypto/sha256"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/roles/server"
	"statnet/wire"
)

// earlyDecryptor is the first server, which tries to decrypt an answer that no TALLY has accepted.
type earlyDecryptor struct {
	server.Ledger
	part *keyHolder
	// listItems returns the ids of the items that a verifier has for a query.
	listItems func(ctx context.Context, query []byte) ([][]byte, error)
}

// OpensEarly makes a server submit a share for the first answer to a query alone, before the TALLY.
func OpensEarly(s *server.Server) {
	h := &earlyDecryptor{Ledger: s.Ledger, part: keyHolderOf(s)}
	if v, ok := s.Verifiers.(interface{ Clients() []*wire.VerifierClient }); ok {
		h.listItems = func(ctx context.Context, query []byte) ([][]byte, error) {
			return v.Clients()[0].Handed(ctx, query)
		}
	}
	s.Ledger = h
}

// Run implements server.Ledger, and makes the attempt for every query.
func (h *earlyDecryptor) Run(ctx context.Context) error {
	return runWithQueries(ctx, h.Ledger, h.tryEarlyShare)
}

// firstAnswer waits for the first answer to q that has a ciphertext.
func (h *earlyDecryptor) firstAnswer(ctx context.Context, q *fsm.Query) (item wire.Item, err error) {
	return item, pollUntilTally(ctx, h.Ledger, q, func() bool {
		ids, err := h.listItems(ctx, q.ID[:])
		if err != nil {
			return false
		}
		_ = h.part.s.Verifiers.Answers(ctx, q.ID[:], ids, func(i wire.Item) error { // the next poll retries
			if e, err := record.Decode(i.Leaf); err == nil && e.Type == record.TypeAnswer && len(i.Blobs) > 0 {
				item = i
			}
			return nil
		})
		return item.Leaf != nil
	})
}

// tryEarlyShare makes and submits a share for the first answer to q.
func (h *earlyDecryptor) tryEarlyShare(ctx context.Context, q *fsm.Query) {
	s := h.part.s
	item, err := h.firstAnswer(ctx, q)
	if err != nil {
		logAttempt(s.Log, "to open an answer before the TALLY", err)
		return
	}
	e, err := record.Decode(item.Leaf)
	if err != nil {
		return // firstAnswer has decoded it
	}
	share, err := h.part.makeShare(ctx, q, []int{1, 2}, item.Blobs[0], record.Hash{})
	logAttempt(s.Log, "a share of the answer of "+e.Signer+" alone, before the TALLY", err)
	if err != nil {
		return
	}
	ks := &record.KeySwitch{QueryID: q.ID, Aggregate: q.Leaf, Attempt: record.AttemptTotal}
	out, err := signShare(s, ks, share.Data, share.Proof)
	if err == nil {
		err = s.Verifiers.HandIn(ctx, q.ProposerOrder()[0], out)
	}
	logAttempt(s.Log, "to hand that share in", err)
}

// signShare builds the signed item in which a server submits a share. proof may be empty.
func signShare(s *server.Server, k *record.KeySwitch, share, proof []byte) (item wire.Item, err error) {
	k.Share, k.ShareSize, item.Blobs = sha256.Sum256(share), uint64(len(share)), [][]byte{share}
	if k.Proof, k.ProofSize = (record.Hash{}), uint64(len(proof)); len(proof) > 0 {
		k.Proof, item.Blobs = sha256.Sum256(proof), append(item.Blobs, proof)
	}
	item.Leaf, err = record.Seal(s.Origin, s.Signer, k)
	return item, err
}
