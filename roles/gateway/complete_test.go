package gateway

import (
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/course"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/roles/gateway/intake"
	"statnet/store"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

func withCompleteAnswers(_ *gatewayUnderTest, cfg *Config, _ *record.Query) {
	cfg.CompleteAnswers = true
}

// storeSourceState gives the patient the state of a finished source of a kind.
func (w *gatewayUnderTest) storeSourceState(t *testing.T, kind string) {
	t.Helper()
	_, err := w.Store.Append(store.Batch{patient: {State: []byte(`{"kind":"` + kind + `","done":true}`)}})
	must.OK(t, err)
}

func TestCompleteAnswersWaitForAnImport(t *testing.T) {
	file := func(s intake.State) intake.PatchStatus {
		return intake.PatchStatus{Patient: patient, File: true, State: s}
	}
	for name, tt := range map[string]struct {
		complete bool
		patch    intake.PatchStatus
		want     record.AnswerOutcome
	}{
		"the file is being read":       {true, file(intake.Running), record.DeclinedImporting},
		"the file is about to be read": {true, file(intake.Waiting), record.DeclinedImporting},
		"the file is imported":         {true, file(intake.Ended), record.Answered},
		"the file is refused":          {true, file(intake.Failed), record.Answered},
		"a live patch runs":            {true, intake.PatchStatus{Patient: patient, State: intake.Running}, record.Answered},
		"the query lacks its patient":  {true, intake.PatchStatus{Patient: "p-0099", File: true, State: intake.Running}, record.Answered},
		"the key is not set":           {false, file(intake.Running), record.Answered},
	} {
		t.Run(name, func(t *testing.T) {
			w := newGatewayUnderTest(t, func(_ *gatewayUnderTest, cfg *Config, _ *record.Query) { cfg.CompleteAnswers = tt.complete })
			w.collector = fakeCollector{collector: w.collector, status: intake.Status{Patches: []intake.PatchStatus{tt.patch}}}
			must.Equal(t, w.answered(t).Outcome, tt.want)
		})
	}
}

func TestCompleteAnswersWaitForTheCeremony(t *testing.T) {
	for _, tt := range []struct {
		complete, automatic bool
		want                record.AnswerOutcome
	}{{true, true, record.DeclinedImporting}, {true, false, record.Answered}, {false, true, record.Answered}} {
		w := newGatewayUnderTest(t, func(_ *gatewayUnderTest, cfg *Config, _ *record.Query) {
			cfg.CompleteAnswers, cfg.AutomaticProofs = tt.complete, tt.automatic
		})
		must.Equal(t, w.answered(t).Outcome, tt.want)
		must.Equal(t, len(w.sent()) > 0, tt.want == record.Answered)
	}
}

// TestATrendIsAnsweredDuringTheCeremony covers the query on which notices depend. Another patient's file is
// being imported, too.
func TestATrendIsAnsweredDuringTheCeremony(t *testing.T) {
	var key *course.Key
	w := newWorldOf(t, fsmtest.Options{Statistics: "course"}, withCompleteAnswers, func(w *gatewayUnderTest, cfg *Config, q *record.Query) {
		cfg.AutomaticProofs, key = true, askCourse(w, q)
	})
	w.collector = fakeCollector{collector: w.collector, status: intake.Status{Patches: []intake.PatchStatus{
		{Patient: patient, State: intake.Running}, {Patient: "p-0002", File: true, State: intake.Running}}}}
	a := w.answered(t)
	must.Equal(t, a.Outcome, record.Answered)
	w.compare(t, w.opened(t, key, a), firstEpoch)
}

// TestCompleteAnswersWaitForTheProofsOfAFile begins with three stored epochs, of which the first is accepted.
func TestCompleteAnswersWaitForTheProofsOfAFile(t *testing.T) {
	ask := func(_ *testing.T, w *gatewayUnderTest) { w.ask(firstEpoch) }
	for name, tt := range map[string]struct {
		kind string
		ask  func(*testing.T, *gatewayUnderTest)
		want record.AnswerOutcome
	}{
		"a list is not proven yet":   {"rr", ask, record.DeclinedImporting},
		"an ECG is not proven yet":   {"wfdb", ask, record.DeclinedImporting},
		"a live patch has a backlog": {"ble", ask, record.Answered},
		"the file is proven":         {"rr", func(t *testing.T, w *gatewayUnderTest) { w.accept(t, 2); ask(t, w) }, record.Answered},
		"its proofs are undecided":   {"rr", func(t *testing.T, w *gatewayUnderTest) { w.commit(t); w.commit(t); ask(t, w) }, record.DeclinedImporting},
		"it is proven after the query": {"rr", func(t *testing.T, w *gatewayUnderTest) {
			ask(t, w)
			w.accept(t, 2)
			must.OK(t, w.committer.syncDecisions(t.Context()))
			_, err := w.committer.undecided()
			must.OK(t, err)
		}, record.DeclinedImporting},
		"the window is proven": {"rr", func(_ *testing.T, w *gatewayUnderTest) {
			w.ask(firstEpoch, func(q *record.Query) { q.To = q.From + record.WindowGrain })
		}, record.Answered},
		"a part of it is never proven": {"rr", func(t *testing.T, w *gatewayUnderTest) {
			w.committer.since.Store(firstEpoch + 2)
			w.accept(t, 1)
			ask(t, w)
		}, record.Answered},
		"its chain is lost": {"rr", func(t *testing.T, w *gatewayUnderTest) {
			for _, s := range w.stays() {
				w.committer.abandonStay(s, errChainLost)
			}
			ask(t, w)
		}, record.Answered},
	} {
		t.Run(name, func(t *testing.T) {
			resting(t, func(t *testing.T, w *gatewayUnderTest) {
				w.Config.CompleteAnswers, w.Config.AutomaticProofs = true, true
				w.storeSourceState(t, tt.kind)
				w.accept(t, 1)
				tt.ask(t, w)
				must.Equal(t, w.answered(t).Outcome, tt.want)
			})
		})
	}
}

func TestWhatCannotBeProvenOfAFileStopsNoAnswer(t *testing.T) {
	for name, change := range map[string]func(*testing.T, *gatewayUnderTest){
		"it has expired": func(t *testing.T, w *gatewayUnderTest) {
			w.record(t, firstEpoch+3, 1, patient)
			w.Config.Clock.Machine = func() time.Time { return endOf(firstEpoch + 4).Add(fsm.MaxSampleAge) }
		},
		"its import has failed": func(t *testing.T, w *gatewayUnderTest) {
			open := beatsOf(firstEpoch+3, 1, patient)[patient]
			open.Until = 0
			_, err := w.Store.Append(store.Batch{patient: open})
			must.OK(t, err)
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newCommitWorld(t)
				w.atRest(t)
				w.storeSourceState(t, "rr")
				w.accept(t, 3)
				must.OK(t, w.committer.syncDecisions(t.Context()))
				w.cutAt(endOf(firstEpoch + 5))
				w.ask(firstEpoch, func(q *record.Query) { q.To = q.From + 4*record.WindowGrain })
				p, err := w.planAnswer(w.ledger.l.Query(w.id))
				must.OK(t, err)
				w.Config.CompleteAnswers = true
				change(t, w)
				must.OK(t, w.checkComplete(p))
			})
		})
	}
}
