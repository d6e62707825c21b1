package gateway

import (
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/record"
	"statnet/config"
	"statnet/roles/gateway/intake"
	"statnet/roles/node/filesource"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/testkit"
)

const epochsPerWeek = 7 * 24 * 12

// withLatePatient runs a test of a gateway at rest that has three epochs of p-0001, and none of p-0002.
func withLatePatient(t *testing.T, proofs bool, test func(t *testing.T, w *gatewayUnderTest)) {
	synctest.Test(t, func(t *testing.T) {
		w := worldOf(t, fsmtest.Keyed(t, fsmtest.Options{Proofs: proofs}))
		w.roster = w.inForce
		w.fill(t, firstEpoch, 3, patient)
		w.atRest(t)
		test(t, w)
	})
}

// cutoff returns the cutoff for a recording of one epoch.
func (w *gatewayUnderTest) cutoff(t *testing.T, patient string, epoch int64) intake.Cutoff {
	t.Helper()
	c, err := w.cutoffOf(t.Context(), patient, filesource.Period{Start: endOf(epoch - 1), Length: 5 * time.Minute})
	must.OK(t, err)
	return c
}

// importLate restarts the gateway with 12 minutes of p-0002 from the start of an epoch, and returns her state.
func (w *gatewayUnderTest) importLate(t *testing.T, epoch int64) string {
	t.Helper()
	file := testkit.Write(t, filepath.Join(t.TempDir(), "rr.txt"), "RR (ms)\n"+strings.Repeat("780\n800\n820\n", 300))
	cfg := w.config()
	cfg.Patches = []config.Patch{{ID: "patch-2", Patient: "p-0002", Source: config.Source{Kind: config.SourceRR, File: file, Start: endOf(epoch - 1)}}}
	w.build(t, cfg, w.openStore(t))
	stop := w.run(t)
	synctest.Wait()
	state := w.patchStates()[1].State
	must.OK(t, stop())
	return state
}

func TestARecordingBeforeTheNewestSampleIsRefused(t *testing.T) {
	withLatePatient(t, true, func(t *testing.T, w *gatewayUnderTest) {
		w.commitAll(t)
		must.Contains(t, w.importLate(t, firstEpoch), "is refused: nothing before "+filesource.FormatTime(endOf(firstEpoch+2)))
		must.Equal(t, w.patchStates()[1].LastBeat.IsZero(), true)

		must.Contains(t, w.importLate(t, firstEpoch+1), "ended: this import adds only its part from "+filesource.FormatTime(endOf(firstEpoch+2)))
		must.Equal(t, w.row(t, firstEpoch+3).Patients, []string{"p-0002"})
		must.Equal(t, w.importLate(t, firstEpoch+1), "ended")
	})
}

func TestANewStoreDoesNotMakeARecordingProvable(t *testing.T) {
	withLatePatient(t, true, func(t *testing.T, w *gatewayUnderTest) {
		w.commitAll(t)
		w.path += ".new"
		must.Contains(t, w.importLate(t, firstEpoch), "because this gateway's store has replaced an earlier one. To query it")
	})
}

func TestARecordingOfLastWeekNeedsALaterStartOrNoProofs(t *testing.T) {
	for proofs, want := range map[bool]string{true: "only 7 days. To query it, give it a start from then on", false: "ended"} {
		withLatePatient(t, proofs, func(t *testing.T, w *gatewayUnderTest) {
			must.Contains(t, w.importLate(t, firstEpoch-epochsPerWeek-3), want)
		})
	}
}

func TestASecondRecordingCountsFromTheEndOfTheFirst(t *testing.T) {
	withLatePatient(t, true, func(t *testing.T, w *gatewayUnderTest) {
		must.Equal(t, w.cutoff(t, patient, firstEpoch), intake.Cutoff{At: endOf(firstEpoch + 2), Why: "the patient's stored recording reaches up to then"})
	})
}

func TestARecordingCountsFromThePatientsReturn(t *testing.T) {
	withLatePatient(t, true, func(t *testing.T, w *gatewayUnderTest) {
		w.place("gw-2")
		left := w.staysOfSecond()[0].To
		w.skipTo(left - firstEpoch + 3)
		w.place("gw-1")
		must.Equal(t, w.cutoff(t, "p-0002", left).At, endOf(w.staysOfSecond()[1].From-1))
		must.Equal(t, w.cutoff(t, "p-0002", left-1).At, endOf(w.oldestProvable()-1))
	})
}

// TestAStartingGatewayPromisesNoUnprovableTime stores a late recording, as statnet 0.8 did.
func TestAStartingGatewayPromisesNoUnprovableTime(t *testing.T) {
	withLatePatient(t, true, func(t *testing.T, w *gatewayUnderTest) {
		w.commitAll(t)
		w.record(t, firstEpoch-24, 3, "p-0002")
		_, err := w.committer.undecided()
		must.OK(t, err)
		must.Equal(t, w.committer.backlogDone(), false)
		w.ask(firstEpoch-24, func(q *record.Query) { q.To = q.From + 3600 })
		a := w.answered(t)
		must.Equal(t, a.Outcome, record.DeclinedNoData)
		must.Equal(t, a.Omissions[0].Cause, record.CauseNotCommitted)
	})
}

func TestFilesWaitForSilentVerifiersOnlyOnce(t *testing.T) {
	withLatePatient(t, true, func(t *testing.T, w *gatewayUnderTest) {
		w.committer.started = make(chan struct{})
		began := time.Now()
		for range 3 {
			w.cutoff(t, "p-0002", firstEpoch)
		}
		must.Equal(t, time.Since(began), verifiersWait)
	})
}
