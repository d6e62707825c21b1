package gateway

import (
	"crypto/sha256"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/chain/trend"
	"statnet/chain/validate"
	"statnet/stat"
	"statnet/store"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// askTrend makes the world's query a patient trend of its first patient.
func askTrend(w *gatewayUnderTest, q *record.Query) *trend.Key {
	key, err := trend.NewKey()
	if err != nil {
		panic(err)
	}
	q.Statistic, q.Params = string(stat.Trend), stat.Spec{Statistic: stat.Trend, Signal: stat.RR}.Params()
	q.Cohort, q.MinCohort, q.Pseudonyms = "", 1, []record.Pseudonym{record.PseudonymOf(w.ledger.l.Cluster.Name, patient)}
	q.CohortHash, q.QuerierKey = record.CohortDigest(q.Pseudonyms), sha256.Sum256(key.Public())
	w.blobs = map[record.Hash][]byte{q.QuerierKey: key.Public()}
	return key
}

// opened returns the states that an answer seals for the querier.
func (w *gatewayUnderTest) opened(t *testing.T, key *trend.Key, a *record.Answer) trend.Trend {
	t.Helper()
	for _, h := range w.ledger.Handed {
		for _, b := range h.Blobs {
			if sha256.Sum256(b) != a.Parts[0].Ciphertext {
				continue
			}
			plain, err := key.Open(b, trend.Context{Query: w.id, Gateway: w.Gateway.path, Patient: a.Parts[0].Patients[0]})
			must.OK(t, err)
			var format trend.Format
			w.ledger.View(func(s *fsm.State) { format = validate.TrendFormat(s.PeekQuery(w.id)) })
			c, err := format.Decode(plain)
			must.OK(t, err)
			return c
		}
	}
	t.Fatal("the sealed states were not handed in")
	return trend.Trend{}
}

// TestATrendOpensTheCommittedStates also checks that they match the store's sums.
func TestATrendOpensTheCommittedStates(t *testing.T) {
	w := newCommitWorldOf(t, provenLedger(t, 2), []string{"p-0001", "p-0002"})
	w.open(t)
	w.accept(t, 3)
	var key *trend.Key
	w.ask(firstEpoch+1, func(q *record.Query) { key = askTrend(w, q) })
	a, err := w.judged(t)
	if err != nil || a.Declined() || len(a.Parts) != 1 {
		t.Fatalf("answer %+v: %v", a, err)
	}
	c := w.opened(t, key, a)
	if c.Chain().Digest() != a.Parts[0].Proof || len(c.Points) != 3 {
		t.Errorf("%d states, which open other commitments than the ANSWER names", len(c.Points))
	}
	if c.Points[1].Notes.R == [16]byte{} {
		t.Error("without notes")
	}
	w.compare(t, c, firstEpoch+1)
}

// TestTheLongestTrendCanBeStored covers a trend with proofs, where each part is stored with the
// commitments of all its epochs.
func TestTheLongestTrendCanBeStored(t *testing.T) {
	var chain record.Chain
	for k := range uint32(stat.MaxTrend + 1) {
		chain = chain.Add(k+1, [32]byte{})
	}
	st := newCommitWorld(t).openStore(t)
	defer st.Close()
	part := store.Part{Ciphertext: make([]byte, trend.AllIntervals.Size(stat.MaxTrend, true)+trend.Overhead), Proof: chain}
	if err := st.SaveAnswer([32]byte{1}, store.Answer{Parts: []store.Part{part}}); err != nil {
		t.Error(err)
	}
}

func TestATrendWithoutProofs(t *testing.T) {
	var key *trend.Key
	w := newWorldOf(t, fsmtest.Options{Statistics: "course"}, func(w *gatewayUnderTest, _ *Config, q *record.Query) { key = askTrend(w, q) })
	a := w.answered(t)
	if a.Declined() || (a.Parts[0].Proof != record.Hash{}) {
		t.Fatalf("answer %+v", a)
	}
	w.compare(t, w.opened(t, key, a), firstEpoch)
}

// TestATrendBehindTheEndOfAPatch checks that a window past the end of a recording is answered
// with the recorded part.
func TestATrendBehindTheEndOfAPatch(t *testing.T) {
	var key *trend.Key
	w := newWorldOf(t, fsmtest.Options{Statistics: "course"}, func(w *gatewayUnderTest, cfg *Config, q *record.Query) {
		key = askTrend(w, q)
		w.path += ".ended"
		w.fill(t, firstEpoch, 2, cfg.Cluster.Gateways[0].Patients...)
	})
	if n := len(w.opened(t, key, w.answered(t)).Epochs()); n != 2 {
		t.Errorf("%d epochs, want the 2 before it ended", n)
	}
}

// compare checks the differences between states against the store.
func (w *gatewayUnderTest) compare(t *testing.T, c trend.Trend, from int64) {
	t.Helper()
	epochs := c.Epochs()
	if len(epochs) < 2 {
		t.Fatalf("%d epochs", len(epochs))
	}
	for i, e := range epochs {
		want, err := w.Store.Window(patient, from+int64(i), from+int64(i)+1)
		must.OK(t, err)
		if withoutAll(e.Totals) != withoutAll(want) || e.Number != from+int64(i) {
			t.Errorf("epoch %d: %d beats in %d ms, want %d in %d", e.Number, e.N, e.S1, want.N, want.S1)
		}
	}
}

// withoutAll returns t without the sums of all intervals, which states and store count from different times.
func withoutAll(t stat.Totals) stat.Totals {
	t.All = stat.Moments{}
	return t
}

// TestATrendNeedsItsKey checks that nothing is sealed without the querier's key.
func TestATrendNeedsItsKey(t *testing.T) {
	w := newWorldOf(t, fsmtest.Options{Statistics: "course"}, func(w *gatewayUnderTest, _ *Config, q *record.Query) { askTrend(w, q) })
	w.blobs = nil
	if a := w.answered(t); !a.Declined() || len(w.sent()) != 0 {
		t.Errorf("answer %+v", a)
	}
}
