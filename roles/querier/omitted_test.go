package querier

import (
	"errors"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/roles/querier/failure"
	"statnet/test/fsmtest"
)

// TestUnfinishedGateways gives gw-1 a backlog of eight hours. Only queries that need its unproven
// epochs get a warning.
func TestUnfinishedGateways(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{Proofs: true, Gateways: 2})
	w, early := fakeClusterOf(t, l)
	w.CatchUp(t, early.Ledger)
	if got := early.catchUpWarnings(t.Context(), l.Gateways, Window{}, math.MaxUint64, w.Now()); len(got) != 1 || !strings.HasPrefix(got[0], "no gateway has committed") {
		t.Errorf("before the first BATCH: %q", got)
	}
	w, q := fakeClusterOf(t, l)
	first := l.LastEpoch() - 96
	l.SampleBy([]string{"gateway/gw-2"}, l.LastEpoch())
	for k := range uint64(4) {
		l.SampleBy([]string{"gateway/gw-1"}, first+k)
		l.Cut(152_000)
	}
	w.HoldBatches()
	w.CatchUp(t, q.Ledger)
	day := Window{To: int64(l.LastEpoch()) * record.WindowGrain}
	day.From = day.To - 86400
	both := []string{"gateway/gw-1", "gateway/gw-2"}
	for name, tt := range map[string]struct {
		asked  []string
		window Window
		below  uint64
		want   []string
	}{
		"a day":               {both, day, math.MaxUint64, []string{"gw-1 has committed 20 min of the 24 h asked for, and is catching up: 8 h 8 min left"}},
		"what it has come to": {both, Window{day.From, int64(first+4) * record.WindowGrain}, math.MaxUint64, nil},
		"the last hour":       {both, Window{day.To - 3600, day.To}, math.MaxUint64, []string{"gw-1 has committed nothing of the 1 h asked for, and is catching up: 8 h 8 min left"}},
		"another gateway":     {both[1:], day, math.MaxUint64, nil},
		"before all that":     {both, day, 3, nil},
	} {
		got := q.catchUpWarnings(t.Context(), tt.asked, tt.window, tt.below, time.UnixMilli(l.State.LedgerTime()))
		if !slices.Equal(got, tt.want) {
			t.Errorf("%s: %q, want %q", name, got, tt.want)
		}
	}
}

// TestAnHourYetToCome covers an hour for which no gateway has heartbeats yet, but one soon will. A
// series must report that hour as missing, not as empty.
func TestAnHourYetToCome(t *testing.T) {
	for back, empty := range map[uint64]bool{96: false, 2: true} {
		l := fsmtest.New(t, fsmtest.Options{Proofs: true, Gateways: 2})
		w, q := fakeClusterOf(t, l)
		l.Keygen()
		l.SampleBy([]string{"gateway/gw-1"}, l.LastEpoch()-back)
		l.Cut(1000)
		rec := l.QueryRecord()
		rec.From = rec.To - 600
		id := l.Ask(rec)
		w.Settle(id, declined(record.DeclinedNoData, l.Gateways...)(l, id))
		w.HoldBatches()
		w.CatchUp(t, q.Ledger)
		err := q.noResultError(t.Context(), l.Query(id))
		if errors.Is(err, failure.ErrNoData) != empty || !errors.Is(err, failure.ErrNoResult) || strings.Contains(textOf(err), "catching up") == empty {
			t.Errorf("gw-1 is %d epochs behind: %v; want it taken for empty: %t", back, err, empty)
		}
	}
}

// TestWhoIsLeftOut checks that omitted patients are named by pseudonym if there are few candidates.
func TestWhoIsLeftOut(t *testing.T) {
	const a, b = "p-1", "p-2"
	for _, tt := range []struct {
		omitted int
		missing []string
		want    string
	}{
		{0, []string{a}, ""},
		{1, []string{a}, "gw-1 omitted 1 of its patients (p-1), although"},
		{2, []string{a, b}, "gw-1 omitted 2 of its patients (p-1, p-2), although"},
		{1, []string{a, b}, "gw-1 omitted 1 of its patients (among p-1, p-2), although"},
		{1, slices.Repeat([]string{a}, 7), "gw-1 omitted 1 of its patients, although"},
		{1, nil, "gw-1 omitted 1 of its patients, although"},
	} {
		if got := strings.Join(describeOmissions("gw-1", 0, tt.omitted, tt.missing...), "\n"); !strings.HasPrefix(got, tt.want) || (got == "") != (tt.want == "") {
			t.Errorf("%d of %d: %q, want %q", tt.omitted, len(tt.missing), got, tt.want)
		}
	}
}

// TestCommittedBeforeTheUpdate checks that gateways' commitments carry over into ledger protocol
// version 5, even before its first BATCH.
func TestCommittedBeforeTheUpdate(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{Proofs: true, Protocol: fsm.TallyVersion - 1})
	l.Must("verifier/v1", l.Roster(record.RosterBody{Kind: record.RosterProtocol, Rules: fsm.TallyVersion, Size: l.State.Size(), Root: make([]byte, 32)}))
	w, q := fakeClusterOf(t, l)
	w.CatchUp(t, q.Ledger)
	if got := q.catchUpWarnings(t.Context(), l.Gateways, Window{}, math.MaxUint64, w.Now()); len(got) != 0 || q.Ledger.Size() != l.State.Size() {
		t.Errorf("with %d of %d leaves: %q, want no warning", q.Ledger.Size(), l.State.Size(), got)
	}
}

func TestAReplacedRecordingIsNoOmittedPatient(t *testing.T) {
	her := record.Pseudonym{1}
	a := &record.Answer{Parts: []record.Part{{Patients: []record.Pseudonym{her}}}, Omissions: []record.Omission{{Patient: her, To: 300, Cause: record.CauseNoBeats}}}
	q := &fsm.Query{Asked: []string{"gateway/gw-1"}, Answers: map[string]*fsm.Answer{"gateway/gw-1": {Decision: fsm.Accepted, Record: a}}}
	got := omissionWarnings(q, func(record.Pseudonym) string { return "p-1" })
	if len(got) != 1 || !strings.HasPrefix(got[0], "gw-1 has replaced the earlier recordings of p-1") {
		t.Errorf("warnings: %q", got)
	}
}
