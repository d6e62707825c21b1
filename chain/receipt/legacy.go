package receipt

import (
	"fmt"
	"slices"

	"statnet/chain/record"
)

// Under protocol versions 1 to 4 the answers are in the ledger, and therefore among the records of
// a receipt. With proofs, an ANSWER names the leaves that hold the commitments which it opens:
// SAMPLEs and, since version 4, BATCHes, whose lists of SAMPLEs are blobs. Such a receipt may also
// hold records that no longer decide anything.

// openedLeaves returns the leaves that a logged ANSWER names, or nil for any other record.
func openedLeaves(p record.Payload) (leaves []uint64) {
	if a, ok := p.(*record.Answer); ok {
		leaves, _ = record.Leaves(a.Samples) // checked when the record was decoded
	}
	return leaves
}

// allowsExtra reports whether a legacy receipt may hold a record of type t on which its query does
// not depend. The inclusion proof and the querier's signature still cover such a record.
func (c *checker) allowsExtra(t record.Type) bool {
	return c.report.legacy && slices.Contains([]record.Type{record.TypeVerdict, record.TypeCut, record.TypeSample, record.TypeBatch}, t)
}

// checkLegacy requires the leaves that the answers open, compares the excluded gateways, and
// reports how the query ended. The replay has already compared the CLOSE with the content of the
// sum.
func (c *checker) checkLegacy() error {
	q := c.report.Query
	for _, path := range q.AcceptedGateways() {
		for _, leaf := range openedLeaves(q.Answers[path].Record) {
			if !slices.ContainsFunc(c.receipt.Records, func(r Record) bool { return r.Index == leaf }) {
				return fail("record", fmt.Sprintf("leaf %d", leaf), "missing: the ANSWER by %s opens it", path)
			}
		}
	}
	for i, e := range c.records {
		switch p := e.Payload.(type) {
		case *record.Result:
			if !slices.Equal(p.Excluded, q.Excluded()) {
				return fail("RESULT", itemName(c.receipt.Records[i].Index, e), "the excluded gateways do not match the ANSWERs")
			}
			c.addLine("RESULT: %d participants, %d gateways excluded", q.Participants(), len(p.Excluded))
		case *record.Close:
			c.addLine("CLOSE: outcome %s, digest %x (leaf %d)", q.Outcome, p.Summary[:8], q.CloseLeaf)
		}
	}
	return nil
}

// loadCommitments finds the commitments that the answers to a legacy query open: for each patient,
// the newest before the start of the window and the newest before its end.
func (v *reverifier) loadCommitments() error {
	v.opened = map[record.Pseudonym]record.Opened{}
	for _, p := range v.logged {
		b, ok := p.(*record.Batch)
		if !ok {
			v.applySample(p)
			continue
		}
		data, err := v.blob("SAMPLEs of a BATCH", b.Body.List)
		if err != nil {
			return err
		}
		list, err := record.DecodeList(data)
		for _, leaf := range list {
			var e record.Envelope
			if e, err = record.Decode(leaf); err != nil {
				break
			}
			v.applySample(e.Payload)
		}
		if err != nil {
			return &Failure{Check: "BATCH", Item: fmt.Sprintf("list %x", b.Body.List[:8]), Err: err}
		}
	}
	for _, path := range v.Query.AcceptedGateways() {
		for _, p := range v.Query.Answers[path].Record.Anew { // the reset may be in a BATCH that the receipt lacks
			v.opened[p] = record.Opened{End: v.opened[p].End}
		}
	}
	return nil
}

// applySample applies a SAMPLE to v.opened. Each patient's SAMPLEs must come in epoch order.
func (v *reverifier) applySample(p record.Payload) {
	s, ok := p.(*record.Sample)
	if !ok {
		return
	}
	for _, c := range s.Patients {
		o, commitment := v.opened[c.Patient], record.Hash{}
		copy(commitment[:], c.Commitment)
		if s.ResetsChain(c.Patient) {
			o = record.Opened{}
		}
		if s.Epoch < v.Query.Record.From/record.WindowGrain {
			o.Start = commitment
		}
		if s.Epoch < v.Query.Record.To/record.WindowGrain {
			o.End = commitment
		}
		v.opened[c.Patient] = o
	}
}
