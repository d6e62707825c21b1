package receipt

import (
	"fmt"
	"slices"
	"strings"

	"statnet/chain/fsm"
	"statnet/chain/record"
)

// replayRecords runs the records through the ledger's state machine, which checks signatures, the
// signers' keys and roles, the policy, the phases, and the approvals of TALLY and END.
func (c *checker) replayRecords() error {
	c.state = fsm.NewReplay(c.cluster)
	c.report.cluster, c.report.state = c.cluster, c.state
	var id record.Hash
	for i, e := range c.records {
		index := c.receipt.Records[i].Index
		if e.Type == record.TypeQuery {
			if id != (record.Hash{}) {
				return fail("record", itemName(index, e), "a second query")
			}
			id, c.report.legacy = e.QueryID(), !c.state.Has(fsm.TallyRecords)
			c.report.atQuery, c.report.lacksEarlierPolicy = c.state.Cluster(), c.state.Policy().Seq > 1
			c.report.querierKey, _ = c.state.RecordKey(e.Signer) // Step refuses a signer without a key
		}
		hadStays := c.state.Has(fsm.Stays)
		res, err := c.state.Step(index, e.Command())
		if err != nil {
			return &Failure{Check: checkName(err, e.Type), Item: itemName(index, e), Err: err}
		}
		if res.Duplicate {
			return fail("record", itemName(index, e), "repeats leaf %d", res.Index)
		}
		if id == (record.Hash{}) {
			c.report.proofKeys = c.report.proofKeys.after(index, c.state)
		}
		if !hadStays {
			c.report.staysFrom = index
		}
	}
	q, ok := c.state.Query(id)
	if !ok {
		return fail("QUERY", "records.cbor", "missing")
	}
	key, _ := c.state.Key(q.KeyGeneration) // a QUERY without its key was refused above
	c.report.Query, c.report.Key = q, key
	for _, e := range c.records {
		commits := e.Type == record.TypeSample || e.Type == record.TypeBatch
		if c.report.legacy && commits {
			c.report.logged = append(c.report.logged, e.Payload)
		}
	}
	if err := c.applyReplies(); err != nil {
		return err
	}
	c.replayLines()
	return nil
}

// checkName names the failed check: "signature" for any fault of a signature or signer, and
// otherwise the type of the refused record.
func checkName(err error, t record.Type) string {
	if r, ok := fsm.AsRefusal(err); ok {
		switch r.Code {
		case fsm.BadSignature, fsm.UnknownSigner, fsm.WrongRole:
			return "signature"
		}
	}
	return t.String()
}

func (c *checker) replayLines() {
	count := map[record.Type]int{}
	for _, e := range c.records {
		count[e.Type]++
	}
	q := c.report.Query
	count[record.TypeAnswer] = len(q.Answers)
	c.addLine("GENESIS: %s, %s", c.policy.Origin, c.report.FaultModel)
	c.addLine("KEYGEN: key generation %d, %d records, active at leaf %d", c.report.Key.Generation, count[record.TypeKeyGen], c.report.Key.ActiveLeaf)
	for _, t := range []record.Type{record.TypeSample, record.TypeBatch} {
		if c.report.legacy && count[t] > 0 {
			c.addLine("%s: %d, with what the answers open", t, count[t])
		}
	}
	c.addLine("QUERY: %x by %s (leaf %d), allowed by the policy", q.ID[:8], q.Querier, q.Leaf)
	var signed []string
	for _, t := range []record.Type{record.TypeAnswer, record.TypeVerdict, record.TypeAggregate, record.TypeKeySwitch,
		record.TypeResult, record.TypeClose, record.TypeTally, record.TypeEnd, record.TypeCut} {
		if count[t] > 0 {
			signed = append(signed, fmt.Sprintf("%d %s", count[t], t))
		}
	}
	c.addLine("signatures: %s", strings.Join(signed, ", "))
}

// checkComplete requires that the query is closed and that the receipt holds no record on which the
// query does not depend.
func (c *checker) checkComplete() error {
	q := c.report.Query
	if q.Phase != fsm.Closed {
		return fail("END", fmt.Sprintf("QUERY (leaf %d)", q.Leaf), "missing: the query is in %s", q.Phase)
	}
	want := append(requiredLeaves(q, c.report.Key), c.state.Basis()...)
	for i, r := range c.receipt.Records {
		if !slices.Contains(want, r.Index) && !c.allowsExtra(c.records[i].Type) {
			return fail("record", itemName(r.Index, c.records[i]), "does not belong to the query")
		}
	}
	return nil
}

// checkReleased refuses the receipt of a query that ended without a result, and otherwise reports
// how the query ended.
func (c *checker) checkReleased() error {
	q := c.report.Query
	t := q.LatestTally()
	lacksSum := t == nil && !q.Trend()
	if !q.Outcome.Opened() || lacksSum {
		return fail("END", fmt.Sprintf("outcome %s (leaf %d)", q.Outcome, q.CloseLeaf), "nothing was decrypted")
	}
	for _, g := range q.NotAsked() {
		c.warn("%s was %s: its patients are missing from the answer", g.Path, g.Reason)
	}
	slices.Sort(c.report.Warnings)
	if q.Trend() {
		c.addLine("accepted list: %d of %d answers", len(q.AcceptedGateways()), len(q.Asked))
		c.addLine("END: outcome %s (leaf %d)", q.Outcome, q.CloseLeaf)
		return c.decryptTrends(nil)
	}
	c.addLine("accepted list: %d of %d answers, sum and %d shares", len(q.AcceptedGateways()), len(q.Asked), len(t.Shares))
	if c.report.legacy {
		return c.checkLegacy()
	}
	c.addLine("TALLY: %d participants, %d gateways excluded (leaf %d)", q.Participants(), len(q.Excluded()), t.Leaf)
	c.addLine("END: outcome %s (leaf %d)", q.Outcome, q.CloseLeaf)
	return nil
}
