package fsm_test

import (
	"slices"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/stat"
	"statnet/test/fsmtest"
)

// morning is a ledger whose first patient has three commitments, the last two in the hour that
// trend asks about.
func morning(t *testing.T, o fsmtest.Options) *fsmtest.Ledger {
	t.Helper()
	o.Statistics = "mean, course"
	l := fsmtest.Keyed(t, o)
	if o.Proofs {
		last := l.LastEpoch()
		l.Sample(last-20, last-5, last-2)
		l.Cut(1000)
	}
	return l
}

func trend(l *fsmtest.Ledger) *record.Query {
	return l.ByName(fsmtest.Asking(l.QueryRecord(), stat.Trend, 0), "p-0001")
}

// TestATrendNeedsNoDecryption checks that a trend takes two records and no decryption, and counts as
// released from its QUERY on.
func TestATrendNeedsNoDecryption(t *testing.T) {
	for _, proofs := range []bool{false, true} {
		l := morning(t, fsmtest.Options{Proofs: proofs})
		id := l.Ask(trend(l))
		if q := l.Query(id); !q.Released() || reserved(l) != 0 {
			t.Errorf("proofs %t: spent %t before it is answered, %d openings promised; want it spent, and none", proofs, q.Released(), reserved(l))
		}
		list := l.Replies(id)
		refused(t, l, "verifier/v1", l.TallyOf(record.TallyBody{QueryID: id, Attempt: record.AttemptTotal, Patients: []byte{1}, Gateways: 1, Servers: []byte{1, 2}}), fsm.WrongPhase, "")
		l.Settle(id, list)
		q := l.Taken(id, list)
		if q.Phase != fsm.Closed || q.Outcome != record.OutcomeComplete || len(q.AcceptedGateways()) != 1 || q.Participants() != 1 || reserved(l) != 0 {
			t.Errorf("proofs %t: %s, %s, gateways %v, %d openings", proofs, q.Phase, q.Outcome, q.AcceptedGateways(), reserved(l))
		}
	}
}

// TestASumNeedsShares checks that no query other than a trend can end as decrypted without shares.
func TestASumNeedsShares(t *testing.T) {
	l := newLedger(t)
	id := l.Ask(l.QueryRecord())
	refused(t, l, "verifier/v1", l.EndOf(record.EndBody{QueryID: id, Outcome: record.OutcomeComplete, List: record.Hash{1}}), fsm.Malformed, "")
}

// TestATrendOpensWhatWasAccepted checks that a part must name exactly the accepted commitments of
// its window.
func TestATrendOpensWhatWasAccepted(t *testing.T) {
	l := morning(t, fsmtest.Options{Proofs: true})
	id := l.Ask(trend(l))
	q := l.Query(id)
	links := l.State.Links(q, l.State.Bounds(q, q.Segments())[0])
	if n := len(links); n != 3 || links[0].Epoch != links[2].Epoch-18 {
		t.Fatalf("%d commitments, want the one before the hour and two in it: %v", n, links)
	}
	check := func(links []fsm.Link) error {
		a, chain := l.AnswerRecord(id, gw1), fsm.ChainOf(links)
		a.Parts[0].Proof, a.Parts[0].ProofSize = chain.Digest(), uint64(len(chain))
		return l.State.CheckAnswer(q, gw1, a)
	}
	if err := check(links); err != nil {
		t.Errorf("an honest answer: %v", err)
	}
	another := slices.Clone(links)
	another[1].Commitment[31]++
	for name, wrong := range map[string][]fsm.Link{
		"the first left out": links[1:],
		"one left out":       {links[0], links[2]},
		"the last left out":  links[:2],
		"another commitment": another,
		"none":               nil,
		"one of after QUERY": append(slices.Clone(links), fsm.Link{Epoch: links[2].Epoch + 1, Leaf: 1}),
	} {
		if err := check(wrong); err == nil {
			t.Errorf("%s: taken", name)
		}
	}
}

func TestWhoMayHearATrend(t *testing.T) {
	l := morning(t, fsmtest.Options{})
	for name, tt := range map[string]struct {
		change func(*record.Query)
		rule   string
	}{
		"a cohort": {func(r *record.Query) {
			r.Cohort, r.Pseudonyms = "ward-a", nil
			r.CohortHash = record.CohortDigest(l.Cohort("ward-a"))
		}, "P2"},
		"another's patient": {func(r *record.Query) { l.ByName(r, "p-0003") }, "P2"},
		"8 days":            {func(r *record.Query) { r.From = r.To - 8*86400 }, "P0"},
		"100 days ago":      {func(r *record.Query) { r.To -= 100 * 86400; r.From = r.To - 3600 }, "P4"},
	} {
		r := trend(l)
		tt.change(r)
		_, err := l.State.Authorise("querier/dr-a", r)
		if refusal, ok := fsm.AsRefusal(err); !ok || refusal.Rule != tt.rule {
			t.Errorf("%s: %v, want %s", name, err, tt.rule)
		}
	}
	plan, err := l.State.Authorise("querier/dr-a", trend(l))
	if err != nil || plan.Cost != 1 || plan.PartSize != 1 {
		t.Errorf("an hour: %+v, %v", plan, err)
	}
}
