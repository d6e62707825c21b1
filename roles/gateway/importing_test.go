package gateway

import (
	"sync/atomic"
	"testing"
	"testing/synctest"

	"statnet/chain/record"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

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
