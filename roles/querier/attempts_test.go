package querier

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/disclosure"
	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/queriertest"
)

// byzantinePlanner is a set of verifiers in which the first, or every one, falsifies its plans.
type byzantinePlanner struct {
	*fakeCluster
	falsify func(*disclosure.Planned)
	all     bool
	calls   int
}

func (v *byzantinePlanner) Plan(ctx context.Context, query []byte) ([]byte, error) {
	v.calls++
	data, err := v.fakeCluster.Plan(ctx, query)
	if err != nil || v.Rotations%len(v.L.Verifiers) != 0 && !v.all {
		return data, err
	}
	plan, err := disclosure.ParsePlanned(data)
	if err != nil {
		return nil, err
	}
	v.falsify(plan)
	return plan.Marshal()
}

// editSpec falsifies the parameters of a plan.
func editSpec(edit func(*stat.Spec)) func(*disclosure.Planned) {
	return func(p *disclosure.Planned) {
		spec, _ := stat.ParseSpec(p.Query.Statistic, p.Query.Params)
		edit(&spec)
		p.Query.Params = spec.Params()
	}
}

// gapsOf suppresses the whole window of some patients.
func gapsOf(rec *record.Query, patients ...record.Pseudonym) (out []record.Gap) {
	for _, p := range patients {
		out = append(out, record.Gap{Patient: p, From: rec.From, To: rec.To})
	}
	return out
}

// TestWhatAPlanMayChange checks that a valid plan takes one call, and that the next verifier plans
// after an invalid one.
func TestWhatAPlanMayChange(t *testing.T) {
	w, q := fakeClusterOf(t, fsmtest.Keyed(t, fsmtest.Options{Statistics: "mean, variance, series"}))
	w.CatchUp(t, q.Ledger)
	patients := w.L.State.PatientsOf(w.L.QueryRecord())
	for _, tt := range []struct {
		name      string
		statistic stat.Statistic
		falsify   func(*disclosure.Planned)
		valid     bool
	}{
		{"nothing", stat.Mean, func(*disclosure.Planned) {}, true},
		{"a gap", stat.Mean, func(p *disclosure.Planned) { p.Query.Without = gapsOf(p.Query, patients[0]) }, true},
		{"no squares", stat.Variance, editSpec(func(spec *stat.Spec) { spec.Undivided = true }), true},
		{"a closed cell", stat.Profile, editSpec(func(spec *stat.Spec) { spec.Cells, spec.Closed = 0b101, true }), true},
		{"a closed cell that is not declared", stat.Profile, editSpec(func(spec *stat.Spec) { spec.Cells = 0b101 }), false},
		{"no totals although all cells are open", stat.Profile, editSpec(func(spec *stat.Spec) { spec.Closed = true }), false},
		{"another cell", stat.Profile, editSpec(func(spec *stat.Spec) { spec.Cells = 0b1111 }), false},
		{"another signal", stat.Mean, editSpec(func(spec *stat.Spec) { spec.Signal = stat.HR }), false},
		{"another cohort digest", stat.Mean, func(p *disclosure.Planned) { p.Query.CohortHash[0]++ }, false},
		{"another window", stat.Mean, func(p *disclosure.Planned) { p.Query.From += 300 }, false},
		{"malformed parameters", stat.Mean, func(p *disclosure.Planned) { p.Query.Params = []byte("v9") }, false},
		{"a gap of a stranger", stat.Mean, func(p *disclosure.Planned) { p.Query.Without = gapsOf(p.Query, record.Pseudonym{1}) }, false},
		{"too few patients left", stat.Mean, func(p *disclosure.Planned) { p.Query.Without = gapsOf(p.Query, patients[1:]...) }, false},
		{"more epochs kept than recorded", stat.Mean, func(p *disclosure.Planned) { p.Left = p.Wanted + 1 }, false},
		{"a negative count", stat.Mean, func(p *disclosure.Planned) { p.Left = -1 }, false},
		{"more epochs than the window has", stat.Mean, func(p *disclosure.Planned) { p.Wanted = 6*36 + 1 }, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			end := q.Now().Truncate(time.Hour)
			ask := Request{Spec: stat.Spec{Statistic: tt.statistic, Signal: stat.RR}, From: end.Add(-3 * time.Hour), To: end, Timeout: time.Minute}
			v := &byzantinePlanner{fakeCluster: w, falsify: tt.falsify}
			q.Verifiers, w.Rotations = v, 0
			if _, err := q.planQuery(t.Context(), ask, q.anyServer()); err != nil || (v.calls == 1) != tt.valid || v.calls > 2 {
				t.Errorf("got %d calls, error %v; want the first plan accepted: %t", v.calls, err, tt.valid)
			}
			if v.all = true; !tt.valid {
				_, err := q.planQuery(t.Context(), ask, q.anyServer())
				checkError(t, err, cli.Unavailable, "no verifier returned a valid plan")
			}
		})
	}
}

// TestFalsePlansBlockNoQuery covers a first verifier whose plans are well-formed but wrong. The
// query is answered in full with another verifier's plan.
func TestFalsePlansBlockNoQuery(t *testing.T) {
	for name, tt := range level.Cases(t, map[string]struct {
		stale   bool
		outcome record.Outcome // of a query with a false gap
		sent    int
	}{
		"verifiers reject it":                  {false, record.OutcomeTooClose, 3},
		"it leaves too few patients with data": {false, record.OutcomeCohortTooSmall, 2},
		"it leaves no data":                    {false, record.OutcomeNoAnswers, 2},
		"it names another TALLY":               {true, 0, 1},
	}, "verifiers reject it") {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := fsmtest.New(t, fsmtest.Options{})
				world := fsmtest.NewReal(l)
				w, q := fakeClusterOf(t, l)
				w.Blobs = world.Blobs
				patient := l.State.PatientsOf(l.QueryRecord())[0]
				q.Verifiers = &byzantinePlanner{fakeCluster: w, falsify: func(p *disclosure.Planned) {
					if p.Query.Without = gapsOf(p.Query, patient); tt.stale {
						p.Query.Tally++
					}
				}}
				w.OnQuery = func(id record.Hash) {
					w.Change(func(l *fsmtest.Ledger) {
						if len(l.Query(id).Record.Without) == 0 {
							w.play(world, id)
							return
						}
						var answers map[string]*record.Answer
						if tt.outcome == record.OutcomeTooClose {
							answers = queriertest.HonestAnswers(l, id, l.Gateways...)
						}
						w.ends(id, tt.outcome, record.Hash{}, l.RepliesOf(id, answers))
					})
				}
				a, err := q.Run(t.Context(), lastHour(q))
				must.OK(t, err)
				if rec := a.Query.Record; len(rec.Without) != 0 || rec.After != (record.Hash{}) || len(w.Taken) != tt.sent {
					t.Errorf("got %d attempts, the last with gaps %v after %x; want %d, the last a first attempt without gaps", len(w.Taken), rec.Without, rec.After, tt.sent)
				}
			})
		})
	}
}

// TestConfirmedPlanIsNotSentAgain covers a second verifier that returns the plans that failed. The
// failure is then final, and no gateway is asked a third time.
func TestConfirmedPlanIsNotSentAgain(t *testing.T) {
	w, q := newFakeCluster(t)
	v := &byzantinePlanner{fakeCluster: w, falsify: func(*disclosure.Planned) {}}
	q.Verifiers = v
	w.OnQuery = func(id record.Hash) {
		w.Change(func(l *fsmtest.Ledger) {
			w.ends(id, record.OutcomeTooClose, record.Hash{}, l.RepliesOf(id, queriertest.HonestAnswers(l, id, l.Gateways...)))
		})
	}
	_, err := q.Run(t.Context(), lastHour(q))
	checkError(t, err, cli.Refused, "too_close_to_earlier")
	if got, want := []int{len(w.Taken), v.calls, w.Rotations}, []int{2, 4, 1}; !slices.Equal(got, want) {
		t.Errorf("attempts, plans and rotations = %v, want %v", got, want)
	}
}

// TestFirstAttemptLeadsToItsRetry in the list of queries and in statnet report.
func TestFirstAttemptLeadsToItsRetry(t *testing.T) {
	level.SkipIfQuick(t)
	l := fsmtest.New(t, fsmtest.Options{})
	world := fsmtest.NewReal(l)
	w, q := fakeClusterOf(t, l)
	w.Blobs = world.Blobs
	w.OnQuery = func(id record.Hash) {
		w.Change(func(l *fsmtest.Ledger) {
			if len(w.Taken) > 1 {
				w.play(world, id)
				return
			}
			w.ends(id, record.OutcomeTooClose, record.Hash{}, l.RepliesOf(id, queriertest.HonestAnswers(l, id, l.Gateways...)))
		})
	}
	var stages []Stage
	q.Progress = func(p Progress) { stages = append(stages, p.Stage) }
	a, err := q.Run(t.Context(), lastHour(q))
	must.OK(t, err)
	if slices.Index(stages, Closed) != len(stages)-1 || !slices.Contains(stages, Replanning) {
		t.Errorf("stages = %v, want Replanning, and Closed only at the end", stages)
	}
	first, err := q.LoadQuery(a.Query.Record.After)
	if want := "repeated as " + shortID(a.Query.ID); err != nil || q.State(first) != want {
		t.Fatalf("the first attempt is %q, %v; want %q", q.State(first), err, want)
	}
	q.Ledger = w.Follower(t)
	if again, err := q.Fetch(t.Context(), first, Request{}); err != nil || again.Query.ID != a.Query.ID {
		t.Errorf("report of the first attempt: %v, want the result of the retry", err)
	}
	first.repeatedAs = record.Hash{} // as if the querier had been interrupted
	q.Ledger = w.Follower(t)
	_, err = q.Fetch(t.Context(), first, Request{})
	checkError(t, err, cli.Refused, "next:  repeat the query: ")
}
