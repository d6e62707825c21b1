package gateway

import (
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/chain/trend"
	"statnet/config"
	"statnet/roles/gateway/intake"
	"statnet/store"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// storeSourceState gives the patient the state of a finished source of a kind.
func (w *gatewayUnderTest) storeSourceState(t *testing.T, kind string) {
	t.Helper()
	_, err := w.Store.Append(store.Batch{patient: {State: []byte(`{"kind":"` + kind + `","done":true}`)}})
	must.OK(t, err)
}

func TestAnAuditedAnswerWaitsForAnImport(t *testing.T) {
	level.SkipIfQuick(t)
	file := func(s intake.State) intake.PatchStatus {
		return intake.PatchStatus{Patient: patient, File: true, State: s}
	}
	for name, tt := range map[string]struct {
		mode  studyMode
		patch intake.PatchStatus
		want  record.AnswerOutcome
	}{
		"the file is being read":       {studyMode{}, file(intake.Running), record.DeclinedImporting},
		"the file is about to be read": {studyMode{}, file(intake.Waiting), record.DeclinedImporting},
		"the file is imported":         {studyMode{}, file(intake.Ended), record.Answered},
		"the file is refused":          {studyMode{}, file(intake.Failed), record.Answered},
		"a live patch runs":            {studyMode{}, intake.PatchStatus{Patient: patient, State: intake.Running}, record.Answered},
		"the query lacks its patient":  {studyMode{}, intake.PatchStatus{Patient: "p-0099", File: true, State: intake.Running}, record.Answered},
		"a doctor may name them all":   {studyMode{individual: true}, file(intake.Running), record.Answered},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := studyOf(t, tt.mode, fsm.Version, 10, tenRecordings(sinus))
				s.collector = fakeCollector{collector: s.collector, status: intake.Status{Patches: []intake.PatchStatus{tt.patch}}}
				s.askPatients(t)
				must.Equal(t, s.answered(t).Outcome, tt.want)
			})
		})
	}
}

func TestSumsWaitForTheCeremony(t *testing.T) {
	const tooOld = config.MaxCeremonyAge + time.Minute
	for name, tt := range map[string]struct {
		individual, automatic, isOneComputer bool
		age                                  time.Duration
		want                                 record.AnswerOutcome
	}{
		"research":                            {false, true, true, time.Hour, record.DeclinedImporting},
		"care":                                {true, true, true, time.Hour, record.DeclinedImporting},
		"no setup is planned":                 {false, false, false, time.Hour, record.Answered},
		"it cannot begin on several machines": {true, true, false, tooOld, record.DeclinedImporting},
		"it cannot begin on one computer":     {false, true, true, tooOld, record.Answered},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := studyOf(t, studyMode{individual: tt.individual}, fsm.Version, 10, tenRecordings(sinus))
				s.askPatients(t)
				cluster := *s.Config.Cluster
				cluster.Servers, cluster.Verifiers = slices.Clone(cluster.Servers), slices.Clone(cluster.Verifiers)
				if !tt.isOneComputer {
					cluster.Servers[0].Address, cluster.Servers[1].Address = "a.example:7100", "b.example:7100"
					cluster.Verifiers[0].Address = "a.example:7000"
				}
				s.Config.Cluster = &cluster
				s.Config.AutomaticProofs, s.Config.Created = tt.automatic, s.Config.Clock.Now().Add(-tt.age)
				must.Equal(t, s.answered(t).Outcome, tt.want)
				must.Equal(t, len(s.sent()) > 0, tt.want == record.Answered)
			})
		})
	}
}

// TestATrendIsAnsweredDuringTheCeremony covers the query on which notices depend. Another patient's file is
// being imported, too.
func TestATrendIsAnsweredDuringTheCeremony(t *testing.T) {
	var key *trend.Key
	w := newWorldOf(t, fsmtest.Options{Statistics: "course"}, func(w *gatewayUnderTest, cfg *Config, q *record.Query) {
		cfg.AutomaticProofs, cfg.Created, key = true, endOf(firstEpoch), askTrend(w, q)
	})
	w.collector = fakeCollector{collector: w.collector, status: intake.Status{Patches: []intake.PatchStatus{
		{Patient: patient, State: intake.Running}, {Patient: "p-0002", File: true, State: intake.Running}}}}
	a := w.answered(t)
	must.Equal(t, a.Outcome, record.Answered)
	w.compare(t, w.opened(t, key, a), firstEpoch)
}

// TestAnAuditedAnswerWaitsForTheProofsOfAFile begins with three stored epochs, of which the first is accepted.
func TestAnAuditedAnswerWaitsForTheProofsOfAFile(t *testing.T) {
	level.SkipIfQuick(t)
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
				w.Config.AutomaticProofs = true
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
				change(t, w)
				must.OK(t, w.checkComplete(p))
			})
		})
	}
}

// importingCollector reports one patient as importing.
type importingCollector struct {
	collector
	patient string
}

func (c importingCollector) Importing(patient string) bool { return patient == c.patient }

// TestDeclineWhileImporting checks the reason that a gateway without proofs gives for a window that
// is not closed in time. Only the import of a patient who is awaited counts.
func TestDeclineWhileImporting(t *testing.T) {
	level.SkipIfQuick(t)
	for name, tt := range map[string]struct {
		importing string
		want      record.AnswerOutcome
	}{
		"the awaited patient is importing": {patient, record.DeclinedImporting},
		"another patient is importing":     {"p-0002", record.DeclinedNoData},
		"the live patch is silent":         {"", record.DeclinedNoData},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newGatewayUnderTest(t, func(w *gatewayUnderTest, _ *Config, _ *record.Query) { w.path += ".new" })
			w.withRunning(patient)
			w.collector = importingCollector{w.collector, tt.importing}
			if a := w.answered(t); a.Outcome != tt.want {
				t.Errorf("%s: outcome = %d, want %d", name, a.Outcome, tt.want)
			}
		})
	}
}

// TestDeclineBeforeTheFirstCommitment checks the reason that a gateway with proofs gives while
// nothing of the window is accepted.
func TestDeclineBeforeTheFirstCommitment(t *testing.T) {
	level.SkipIfQuick(t)
	for name, tt := range map[string]struct {
		empty     bool
		importing string
		want      record.AnswerOutcome
	}{
		"the history is being read":             {true, patient, record.DeclinedImporting},
		"the history is stored, not yet proven": {false, "", record.DeclinedImporting},
		"nothing was recorded":                  {true, "", record.DeclinedNoData},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newCommitWorld(t)
			if tt.empty {
				w.path += ".new"
			}
			w.atRest(t)
			w.collector = importingCollector{w.collector, tt.importing}
			w.ask(firstEpoch)
			if a := w.answered(t); a.Outcome != tt.want {
				t.Errorf("%s: outcome = %d, want %d", name, a.Outcome, tt.want)
			}
		})
	}
}

// historyCollector has stored its histories once stored is closed.
type historyCollector struct {
	collector
	stored chan struct{}
}

func (c historyCollector) CaughtUp() <-chan struct{} { return c.stored }

// countingLink counts the patch reports.
type countingLink struct {
	Link
	reports atomic.Int32
}

func (l *countingLink) TellPatches(map[string][]byte) error {
	l.reports.Add(1)
	return nil
}

func TestTheEndOfAHistoryIsReportedAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newGatewayUnderTest(t)
		stored, link := make(chan struct{}), &countingLink{Link: w.Link}
		w.collector, w.Link = historyCollector{w.collector, stored}, link
		testkit.Go(t, w.reportPatches)
		pass(2 * patchesPoll)
		must.Equal(t, link.reports.Load(), 1)
		close(stored)
		synctest.Wait()
		must.Equal(t, link.reports.Load(), 2)
		pass(2 * patchesPoll)
		must.Equal(t, link.reports.Load(), 2)
	})
}
