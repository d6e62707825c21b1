package fsm_test

import (
	"slices"
	"strings"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/stat"
	"statnet/test/fsmtest"
)

const everyStatistic = "mean, arrhythmia, series"

// night is a ledger whose middle hour of the last three only one patient recorded.
func night(t *testing.T, o fsmtest.Options) *fsmtest.Ledger {
	t.Helper()
	o.Statistics = everyStatistic
	l := fsmtest.Keyed(t, o)
	if !o.Proofs {
		return l
	}
	last := l.LastEpoch()
	l.Sample(last - 30)
	l.Accept(gw1, l.SampleOf(gw1, last-18, l.Own(gw1)[0]))
	l.Sample(last - 6)
	l.Cut(1000)
	return l
}

// profile asks about the last three hours, one cell each.
func profile(l *fsmtest.Ledger, cells uint32) *record.Query {
	r := l.QueryRecord()
	r.From = r.To - 3*3600
	return fsmtest.Asking(r, stat.Profile, cells)
}

// TestACellOfTooFewPatientsIsNeverOpened checks that without proofs the declared epochs determine a
// cell's patients. The query ends before anything is decrypted, and may be repeated without that
// cell.
func TestACellOfTooFewPatientsIsNeverOpened(t *testing.T) {
	l := night(t, fsmtest.Options{})
	middle := profile(l, 0).From/record.WindowGrain + 12
	l.Worn = func(p record.Pseudonym, epoch uint64) bool {
		return epoch < middle || epoch >= middle+12 || p == l.Own(gw1)[0]
	}
	for cells, want := range map[uint32]fsm.Phase{0b111: fsm.Closed, 0b101: fsm.Switch} {
		id := l.Ask(profile(l, cells))
		list := l.Replies(id)
		l.Settle(id, list)
		q := l.Taken(id, list)
		if q.Phase != want || want == fsm.Closed && q.Outcome != record.OutcomeTooClose {
			t.Errorf("cells %b: phase %s, outcome %s; want %s", cells, q.Phase, q.Outcome, want)
		}
		if got := q.CellPatients(); !slices.Equal(got, []uint64{6, 1, 6}) {
			t.Errorf("cells %b: %v patients, want 6, 1 and 6", cells, got)
		}
	}
}

// TestVerifiersCountWhoIsInACell checks that with proofs a cell's patients are counted from
// commitments, not from answers.
func TestVerifiersCountWhoIsInACell(t *testing.T) {
	l := night(t, fsmtest.Options{Proofs: true})
	id := l.Ask(profile(l, 0b101))
	if b := l.TallyBody(id); !slices.Equal(b.Cells, []uint64{6, 1, 6}) {
		t.Errorf("cells of %v patients, want 6, 1 and 6", b.Cells)
	}
	a := l.AnswerRecord(id, gw1)
	a.Cells = []uint64{2, 1, 2}
	if _, _, err := l.Query(id).ReadAnswer(l.Seal(gw1, a)); code(err) != fsm.Malformed {
		t.Errorf("an answer that counts them: %v, want it refused", err)
	}
}

func TestWhatAProfileMayOpen(t *testing.T) {
	l := night(t, fsmtest.Options{Proofs: true})
	allowed := func(change func(q *record.Query, spec *stat.Spec)) error {
		q, spec := profile(l, 0b111), stat.Spec{Statistic: stat.Profile, Signal: stat.RR, Cells: 0b111}
		change(q, &spec)
		q.Params = spec.Params()
		_, err := l.State.Authorise("querier/dr-a", q)
		return err
	}
	for _, tt := range []struct {
		name   string
		change func(q *record.Query, spec *stat.Spec)
		want   string
	}{
		{"all cells", func(*record.Query, *stat.Spec) {}, ""},
		{"irregular time of one named patient", func(q *record.Query, spec *stat.Spec) { l.ByName(q, "p-0001"); spec.Rhythm = true }, ""},
		{"irregular time of a cohort", func(_ *record.Query, spec *stat.Spec) { spec.Rhythm = true }, "one named patient"},
		{"a cell beyond the end", func(_ *record.Query, spec *stat.Spec) { spec.Cells = 0b1000 }, "beyond the end"},
		{"four days", func(q *record.Query, _ *stat.Spec) { q.From = q.To - 96*3600 }, "at most 72"},
		{"half an hour more", func(q *record.Query, _ *stat.Spec) { q.From -= 1800 }, "multiple"},
	} {
		err := allowed(tt.change)
		if tt.want == "" && err != nil || tt.want != "" && (err == nil || !strings.Contains(err.Error(), tt.want)) {
			t.Errorf("%s: %v, want %q", tt.name, err, tt.want)
		}
	}
	if plan, err := l.State.Authorise("querier/dr-a", profile(l, 0b101)); err != nil || plan.Cost != 2 {
		t.Errorf("two open cells cost %d, %v", plan.Cost, err)
	}
}

// TestRhythmWaitsForItsKeys checks that a rhythm query is refused under the proving keys of the
// first release.
func TestRhythmWaitsForItsKeys(t *testing.T) {
	cluster := fsmtest.ClusterOf(t, fsmtest.Options{Proofs: true, Statistics: everyStatistic})
	cluster.Proofs.System = record.ProofGroth16
	l := fsmtest.NewCluster(t, cluster)
	l.Keygen()
	burden := func() error {
		_, err := l.State.Authorise("querier/dr-a", fsmtest.Asking(l.QueryRecord(), stat.Burden, 0))
		return err
	}
	if err := burden(); code(err) != fsm.Unsupported || !strings.Contains(err.Error(), "ceremony run") {
		t.Errorf("with the old keys: %v, want to hear how to make new ones", err)
	}
	keys := keysOf(7, 0)
	keys.System = record.ProofRhythm
	l.Must("operator/op-1", l.Roster(keys))
	if err := burden(); err != nil || l.State.ProofSystem() != record.ProofRhythm {
		t.Errorf("with keys of %s: %v", l.State.ProofSystem(), err)
	}
}
