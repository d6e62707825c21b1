package verifier

import (
	"fmt"
	"maps"
	"slices"

	"statnet/chain/answers"
	"statnet/chain/fsm"
	"statnet/chain/record"
)

// object signs that this verifier does not find an answer valid, once. The signed VERDICT goes
// with the answer to the other verifiers, and is on disk before anybody sees it.
func (b *inbox) object(gateway string, id record.Hash, c record.Code) error {
	b.signing.Lock()
	defer b.signing.Unlock()
	b.mu.Lock()
	old := b.against[id][b.v.Signer.Path()]
	b.mu.Unlock()
	if old != nil {
		return nil
	}
	place, _ := slices.BinarySearch(b.q.Asked, gateway) // only asked ones come so far
	leaf, err := record.Seal(b.v.Origin, b.v.Signer, record.Objection(b.q.ID, place, id, c, b.v.version()))
	if err == nil {
		err = b.v.Answers.Add(b.q.ID, answers.Item{Leaf: leaf})
	}
	if err != nil {
		return fmt.Errorf("object to an answer: %w", err)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.oppose(id, b.v.Signer.Path(), leaf)
	return nil
}

// objection is a signed VERDICT against an answer.
type objection struct {
	by      string
	gateway string
	id      record.Hash // of the ANSWER
	code    record.Code
}

// readObjection reads who objects to which answer.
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
	if !ok || rec.QueryID != b.q.ID || !known || rec.Items[0].First >= uint64(len(b.q.Asked)) {
		return o, refusal(fsm.Malformed, "no objection of a verifier to an answer of this question")
	}
	o.by, o.gateway = e.Signer, b.q.Asked[rec.Items[0].First]
	return o, e.Verify(b.v.Origin, key[:])
}

// oppose takes note of an objection. b.mu is held.
func (b *inbox) oppose(id record.Hash, by string, leaf []byte) {
	if b.against[id] == nil {
		b.against[id] = map[string][]byte{}
	}
	b.against[id][by] = leaf
}

// objected takes another verifier's objection to an answer that is here. If that is valid it
// is evidence, unless its verifier could not check it.
func (b *inbox) objected(leaf []byte) error {
	o, err := b.readObjection(leaf)
	if err != nil {
		return err
	}
	b.mu.Lock()
	r := b.find(o.gateway, o.id)
	known := b.against[o.id][o.by] != nil
	b.mu.Unlock()
	if r == nil || known {
		return nil // it comes again with the answer
	}
	if err := b.v.Answers.Add(b.q.ID, answers.Item{Leaf: leaf}); err != nil {
		return err
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.oppose(o.id, o.by, leaf)
	if r.code == record.CodeValid && o.code.Rejects() {
		b.v.accusation(&record.Evidence{Kind: record.EvidenceVerdict, Accused: o.by, First: leaf,
			Second: fmt.Appendf(nil, "%s: the answer is valid here, %s there", b.v.version(), o.code)})
	}
	return nil
}

// objections lists the signed VERDICTs against an answer by verifier. b.mu is held.
func (b *inbox) objections(id record.Hash) (out [][]byte) {
	for _, by := range slices.Sorted(maps.Keys(b.against[id])) {
		out = append(out, b.against[id][by])
	}
	return out
}

// excused reports whether a list shows enough objections for a valid answer to be missing: one of
// them is honest, and so many can keep a list with the answer from a quorum.
func (b *inbox) excused(id record.Hash, shown [][]byte) bool {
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

// version names the checks that this verifier makes, in what it signs about answers; "none"
// says that no zero-knowledge proof is among them.
func (v *Verifier) version() string {
	version := "none/1"
	v.Ledger.View(func(s *fsm.State) {
		if s.Proofs() {
			version = "zk/1"
		}
	})
	return version
}
