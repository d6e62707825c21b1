package server

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/keys"
	"statnet/chain/record"
	"statnet/config"
	"statnet/crypto/he"
	"statnet/stat"
	"statnet/test/fsmtest"
)

// stricter is a cluster.yaml with another minimum cohort.
func stricter(c *config.Cluster, least int) *config.Cluster {
	own := *c
	own.Policy = slices.Clone(c.Policy)
	own.Policy[0].MinCohort = least
	return &own
}

// tallied returns a query whose TALLY accepts the answers of the given gateways, or of all, and its
// decryption. The server has read the list of answers.
func (w *serverUnderTest) tallied(gateways ...string) (record.Hash, he.Decryption) {
	id := w.ledger.Ask(w.ledger.QueryRecord())
	w.ledger.Must("verifier/v1", w.ledger.TallyRecord(id, gateways...))
	q := w.ledger.Taken(id, w.ledger.Replies(id, gateways...))
	w.answers[id] = q.Answers
	return id, keys.DecryptionOf(q)
}

// TestGateRefuses takes away one condition at a time, of the ledger and of this server's own
// cluster.yaml.
func TestGateRefuses(t *testing.T) {
	cells := func(open uint32, patients ...uint64) func(q *fsm.Query) {
		return func(q *fsm.Query) {
			rec, body := *q.Record, *q.LatestTally().TallyBody
			rec.From = rec.To - 3*3600
			fsmtest.Asking(&rec, stat.Profile, open)
			body.Cells = patients
			q.Record, q.Tallies = &rec, []*fsm.Tally{{Leaf: q.LatestTally().Leaf, TallyBody: &body}}
		}
	}
	for _, tt := range []struct {
		name   string
		least  int // by the own policy
		change func(q *fsm.Query)
		want   string // in the refusal; "" for none
	}{
		{"nothing wrong", 6, nil, ""},
		{"a patient too few", 7, nil, "policy requires 7"},
		{"who asks may ask nothing", 3, func(q *fsm.Query) { q.Querier = "querier/dr-b" }, "may ask nothing"},
		{"before the TALLY", 3, func(q *fsm.Query) { q.Phase, q.Tallies = fsm.Open, nil }, "in phase OPEN"},
		{"after the query", 3, func(q *fsm.Query) { q.Phase = fsm.Closed }, "in phase CLOSED"},
		{"another TALLY has others open", 3, func(q *fsm.Query) {
			again := *q.LatestTally().TallyBody
			again.Attempt, again.Servers = record.AttemptReissue, []byte{1, 3}
			q.Tallies = append(q.Tallies, &fsm.Tally{Leaf: q.LatestTally().Leaf + 1, TallyBody: &again})
		}, "does not match the TALLY in the ledger"},
		{"cells with enough, with nobody, and one that stays closed", 5, cells(0b011, 5, 0, 1), ""},
		{"a cell with too few", 5, cells(0b110, 5, 4, 5), "4 patients in cell 1 of the profile, own policy requires 5"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := newServerUnderTest(t, fsmtest.Options{Statistics: "mean, series"})
			id, decryption := w.tallied()
			w.Cluster = stricter(w.Cluster, tt.least)
			q := w.ledger.Query(id)
			if tt.change != nil {
				tt.change(q)
			}
			err := gate{w.Server}.checkQuery(q, w.HE.DecryptionContext(decryption))
			if got := err != nil; got != (tt.want != "") || got && !strings.Contains(err.Error(), tt.want) {
				t.Errorf("gate = %v, want %q", err, tt.want)
			}
		})
	}
}

// TestGateCountsWhoAnswered covers a query whose cohort is large enough until one gateway fails to
// answer.
func TestGateCountsWhoAnswered(t *testing.T) {
	for least, want := range map[int]string{4: "<nil>", 5: "4 patients accepted, own policy requires 5"} {
		w := newServerUnderTest(t, fsmtest.Options{})
		_, decryption := w.tallied("gateway/gw-1", "gateway/gw-2")
		w.Cluster = stricter(w.Cluster, least)
		if got := fmt.Sprint(gate{w.Server}.Admit(t.Context(), decryption, w.HE.DecryptionContext(decryption))); got != want {
			t.Errorf("gate with a minimum of %d = %s, want %s", least, got, want)
		}
	}
}

// TestGateAdmitsTheDecryptionOfTheLedger checks that the gate admits only the decryption that the
// ledger specifies, including its set of servers.
func TestGateAdmitsTheDecryptionOfTheLedger(t *testing.T) {
	w := newServerUnderTest(t, fsmtest.Options{})
	_, right := w.tallied()
	others, otherQuery := right, right
	others.Active, otherQuery.Query = []int{1, 3}, record.Hash{1}
	for _, tt := range []struct {
		name string
		dec  he.Decryption
		want bool
	}{{"the ledger's", right, true}, {"by others", others, false}, {"of a query that is not there", otherQuery, false}} {
		if err := (gate{w.Server}).Admit(t.Context(), tt.dec, w.HE.DecryptionContext(tt.dec)); (err == nil) != tt.want {
			t.Errorf("opening %s: %v", tt.name, err)
		}
	}
}
