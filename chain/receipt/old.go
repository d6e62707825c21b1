package receipt

import (
	"fmt"
	"slices"

	"statnet/chain/record"
)

// Questions of rules 1 to 4 have their answers in the ledger, and so has a receipt. With proofs
// an ANSWER names the leaves that have what it opens: SAMPLEs, and since rules 4 BATCHes, whose
// lists of SAMPLEs are blobs. Beside these a receipt may hold records that decide nothing today.

// opens lists the leaves that an ANSWER in the ledger names.
func opens(p record.Payload) (leaves []uint64) {
	if a, ok := p.(*record.Answer); ok {
		leaves, _ = record.Leaves(a.Samples) // checked when the record was decoded
	}
	return leaves
}

// spare reports whether the receipt of an older question may hold a record on which it does not
// rest. Inclusion and the querier's signature guard it.
func (c *checker) spare(t record.Type) bool {
	return c.report.older && slices.Contains([]record.Type{record.TypeVerdict, record.TypeCut, record.TypeSample, record.TypeBatch}, t)
}

// checkOlder wants what the answers open, compares who is missing, and says how the question
// ended. Its CLOSE was compared with all that is in the sum when it was replayed.
func (c *checker) checkOlder() error {
	q := c.report.Query
	for _, path := range q.AcceptedGateways() {
		for _, leaf := range opens(q.Answers[path].Record) {
			if !slices.ContainsFunc(c.receipt.Records, func(r Record) bool { return r.Index == leaf }) {
				return fail("record", fmt.Sprintf("leaf %d", leaf), "missing: the ANSWER by %s opens it", path)
			}
		}
	}
	for i, e := range c.records {
		switch p := e.Payload.(type) {
		case *record.Result:
			if !slices.Equal(p.Excluded, q.Excluded()) {
				return fail("RESULT", itemName(c.receipt.Records[i].Index, e), "other gateways are excluded than the ANSWERs say")
			}
			c.line("RESULT: %d participants, %d gateways excluded", q.Participants(), len(p.Excluded))
		case *record.Close:
			c.line("CLOSE: outcome %s, digest %x (leaf %d)", q.Outcome, p.Summary[:8], q.CloseLeaf)
		}
	}
	return nil
}

// commitments reads what the answers of an older question open: of each patient the newest
// commitments before the window and before its end.
func (v *reverifier) commitments() error {
	v.opened = map[record.Pseudonym]record.Opened{}
	for _, p := range v.logged {
		b, ok := p.(*record.Batch)
		if !ok {
			v.commit(p)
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
			v.commit(e.Payload)
		}
		if err != nil {
			return &Failure{Check: "BATCH", Item: fmt.Sprintf("list %x", b.Body.List[:8]), Err: err}
		}
	}
	for _, path := range v.Query.AcceptedGateways() {
		for _, p := range v.Query.Answers[path].Record.Anew { // in a BATCH that may not be here
			v.opened[p] = record.Opened{End: v.opened[p].End}
		}
	}
	return nil
}

// commit takes a SAMPLE; those of a patient come in the order of their epochs.
func (v *reverifier) commit(p record.Payload) {
	s, ok := p.(*record.Sample)
	if !ok {
		return
	}
	for _, c := range s.Patients {
		o, commitment := v.opened[c.Patient], record.Hash{}
		copy(commitment[:], c.Commitment)
		if s.BeginsAnew(c.Patient) {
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
