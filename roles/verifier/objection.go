package verifier

import (
	"fmt"
	"maps"
	"slices"

	"statnet/chain/answers"
	"statnet/chain/fsm"
	"statnet/chain/record"
)

// signObjection signs a VERDICT that this verifier does not accept an answer, at most once per
// answer. The VERDICT is on disk before any other node can see it, and other verifiers fetch it
// with the answer.
func (b *inbox) signObjection(gateway string, id record.Hash, c record.Code) error {
	b.signing.Lock()
	defer b.signing.Unlock()
	b.mu.Lock()
	old := b.against[id][b.v.Signer.Path()]
	b.mu.Unlock()
	if old != nil {
		return nil
	}
	place, _ := slices.BinarySearch(b.q.Asked, gateway) // ReadAnswer admits only queried gateways
	leaf, err := record.Seal(b.v.Origin, b.v.Signer, record.Objection(b.q.ID, place, id, c, b.v.checksVersion()))
	if err == nil {
		err = b.v.Answers.Add(b.q.ID, answers.Item{Leaf: leaf})
	}
	if err != nil {
		return fmt.Errorf("object to an answer: %w", err)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.recordObjection(id, b.v.Signer.Path(), leaf)
	return nil
}

// objection is a signed VERDICT against an answer.
type objection struct {
	by      string
	gateway string
	id      record.Hash // of the ANSWER
	code    record.Code
}

// readObjection decodes a VERDICT and verifies that a current verifier signed it against an answer
// to this query.
func (b *inbox) readObjection(leaf []byte) (o objection, err error) {
	e, err := record.Decode(leaf)
	if err != nil {
		return o, refusal(fsm.Malformed, err.Error())
	}
	rec, ok := e.Payload.(*record.Verdict)
	if ok {
		o.id, o.code, ok = rec.ObjectsTo()
	}
	var key [32]byte
	known := false
	b.v.Ledger.View(func(s *fsm.State) {
		if key, known = s.RecordKey(e.Signer); known {
			known = slices.Contains(s.Verifiers(), e.Signer)
		}
	})
	aboutAnswer := ok && rec.QueryID == b.q.ID && rec.Items[0].First < uint64(len(b.q.Asked))
	if !aboutAnswer || !known {
		return o, refusal(fsm.Malformed, "the record is not a verifier's objection to an answer to this query")
	}
	o.by, o.gateway = e.Signer, b.q.Asked[rec.Items[0].First]
	return o, e.Verify(b.v.Origin, key[:])
}

// recordObjection adds an objection to the inbox. b.mu is held.
func (b *inbox) recordObjection(id record.Hash, by string, leaf []byte) {
	if b.against[id] == nil {
		b.against[id] = map[string][]byte{}
	}
	b.against[id][by] = leaf
}

// receiveObjection stores another verifier's objection to an answer in the inbox. An objection that
// rejects an answer which is valid here is filed as evidence. One that only says that the answer
// could not be checked is not.
func (b *inbox) receiveObjection(leaf []byte) error {
	o, err := b.readObjection(leaf)
	if err != nil {
		return err
	}
	b.mu.Lock()
	r := b.findReply(o.gateway, o.id)
	known := b.against[o.id][o.by] != nil
	b.mu.Unlock()
	if r == nil || known {
		return nil // if the answer is missing, the objection is fetched again with it
	}
	if err := b.v.Answers.Add(b.q.ID, answers.Item{Leaf: leaf}); err != nil {
		return err
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.recordObjection(o.id, o.by, leaf)
	if r.code == record.CodeValid && o.code.Rejects() {
		b.v.queueEvidence(&record.Evidence{Kind: record.EvidenceVerdict, Accused: o.by, First: leaf,
			Second: fmt.Appendf(nil, "%s: the answer is valid here, %s there", b.v.checksVersion(), o.code)})
	}
	return nil
}

// sortedObjections returns the signed VERDICTs against an answer, ordered by verifier. b.mu is
// held.
func (b *inbox) sortedObjections(id record.Hash) (out [][]byte) {
	for _, by := range slices.Sorted(maps.Keys(b.against[id])) {
		out = append(out, b.against[id][by])
	}
	return out
}

// hasEnoughObjections reports whether shown holds enough valid objections to exclude an answer that
// is valid here. It takes more than f, so that one is honest, and more than n-q, so that a list
// which includes the answer could not reach a quorum.
func (b *inbox) hasEnoughObjections(id record.Hash, shown [][]byte) bool {
	if len(shown) == 0 {
		return false
	}
	need := 0
	b.v.Ledger.View(func(s *fsm.State) { need = max(s.Cluster().F(), s.Cluster().N()-s.Cluster().Q()) + 1 })
	by := map[string]bool{}
	for _, leaf := range shown {
		if o, err := b.readObjection(leaf); err == nil && o.id == id {
			by[o.by] = true
		}
	}
	return len(by) >= need
}

// checksVersion returns the name under which VERDICTs and evidence record this verifier's checks.
// "none" means that they include no zero-knowledge proof.
func (v *Verifier) checksVersion() string {
	version := "none/1"
	v.Ledger.View(func(s *fsm.State) {
		if s.Proofs() {
			version = "zk/1"
		}
	})
	return version
}
