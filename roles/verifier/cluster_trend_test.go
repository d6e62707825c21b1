package verifier

import (
	"crypto/sha256"
	"testing"
	"time"

	"statnet/chain/answers"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/chain/trend"
	"statnet/chain/validate"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/wire"
)

// trend returns a gateway's answer for a patient trend, which edit may change. Verifiers cannot
// read the sealed data.
func (c *cluster) trend(id record.Hash, gateway string, edit func(*answers.Item, *record.Answer)) (item answers.Item) {
	c.live.Change(func(l *fsmtest.Ledger) {
		a, q := l.AnswerRecord(id, gateway), l.Query(id)
		sealed := make([]byte, validate.TrendFormat(q).SealedSize(q.Record))
		item.Blobs = [][]byte{sealed}
		if q.Proven() {
			item.Blobs = append(item.Blobs, fsm.ChainOf(l.State.Links(q, l.State.Bounds(q, q.SegmentsAt(gateway))[0])))
		}
		if edit != nil {
			edit(&item, a)
		}
		a.Parts[0].Ciphertext = sha256.Sum256(item.Blobs[0])
		item.Leaf = l.Seal(gateway, a)
	})
	return item
}

// TestClusterAnswersATrend checks that a patient trend ends as soon as the gateways have
// answered, without a sum or servers. A gateway that opens other states than the accepted ones is
// excluded.
func TestClusterAnswersATrend(t *testing.T) {
	level.SkipIfQuick(t)
	lie := func(item *answers.Item, a *record.Answer) {
		item.Blobs[1] = item.Blobs[1][:len(item.Blobs[1])-36]
		a.Parts[0].Proof, a.Parts[0].ProofSize = sha256.Sum256(item.Blobs[1]), uint64(len(item.Blobs[1]))
	}
	for name, tt := range map[string]struct {
		proofs bool
		edit   func(*answers.Item, *record.Answer)
		want   record.Outcome
	}{
		"with proofs":             {true, nil, record.OutcomeComplete},
		"without":                 {false, nil, record.OutcomeComplete},
		"the last epoch left out": {true, lie, record.OutcomeNoAnswers},
		"a length that says much": {false, func(i *answers.Item, _ *record.Answer) { i.Blobs[0] = i.Blobs[0][1:] }, record.OutcomeNoAnswers},
	} {
		runCluster(t, name, fsmtest.Options{Proofs: tt.proofs, Statistics: "course"}, func(t *testing.T, c *cluster) {
			id := c.ask(func(q *record.Query) { c.l.ByName(fsmtest.Asking(q, stat.Trend, 0), "p-0001") })
			if said := c.hand(c.trend(id, c.query(id).Asked[0], tt.edit)); (said[0] == nil) != (tt.edit == nil) {
				t.Errorf("verifiers say %v", said)
			}
			q := c.until(id, within(5*time.Second), fsm.Closed)
			if q.Outcome != tt.want && !(tt.edit != nil && !q.Outcome.Opened()) || len(q.Tallies) != 0 {
				t.Errorf("outcome %s after %d TALLYs, want %s", q.Outcome, len(q.Tallies), tt.want)
			}
		})
	}
}

// TestTheLongestTrendCanBeHandedIn submits a trend of 7 days with ECG.
func TestTheLongestTrendCanBeHandedIn(t *testing.T) {
	q := &record.Query{To: stat.MaxTrend * record.WindowGrain, Statistic: string(stat.Trend),
		Params: stat.Spec{Statistic: stat.Trend, Signal: stat.RR, ECG: true}.Params()}
	if n := trend.AllIntervals.SealedSize(q); n > wire.MaxItemBlob || n < wire.MaxItemBlob/2 {
		t.Errorf("%d bytes, of which %d can be handed in", n, wire.MaxItemBlob)
	}
}
