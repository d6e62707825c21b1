package gateway

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/crypto/zk"
	"statnet/roles/gateway/intake"
	"statnet/roles/node/filesource"
	"statnet/roles/node/health"
	"statnet/stat"
	"statnet/store"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// hospital is a running gateway of a study of ten patients. Each file has ten minutes at 60 beats a minute.
type hospital struct {
	study
	t       *testing.T
	dir     string
	began   time.Time
	skipped atomic.Int64 // nanoseconds
	sources map[string]config.Source
	isWard  bool
	created time.Time
	stop    func() error
}

// trueStart lies in the year before the ledger's. An earlier one is slow, because the store thins out one day at a time.
var trueStart = time.Date(2025, 12, 14, 9, 2, 13, 0, time.UTC)

const (
	beatsAt60  = 600
	beatsAt120 = 1200
)

func inHospital(t *testing.T, proofs bool, test func(h *hospital)) {
	synctest.Test(t, func(t *testing.T) {
		h := &hospital{study: studyOf(t, studyMode{proofs: proofs}, fsm.Version, 10, nil), t: t, dir: t.TempDir(), began: time.Now(),
			sources: map[string]config.Source{}, stop: func() error { return nil }}
		for i := 1; i <= 10; i++ {
			h.write(fmt.Sprintf("p-%04d", i), beatsAt60)
		}
		test(h)
		must.OK(t, h.stop())
	})
}

func inEveryHospital(t *testing.T, test func(t *testing.T, h *hospital)) {
	for name, proofs := range level.Cases(t, map[string]bool{"proofs false": false, "proofs true": true}, "proofs true") {
		t.Run(name, func(t *testing.T) { inHospital(t, proofs, func(h *hospital) { test(h.t, h) }) })
	}
}

// write gives a patient a file of just under ten minutes with so many beats, and with the true start.
func (h *hospital) write(patient string, beats int) {
	rr := 600_000 / beats
	text := "RR (ms)\n" + strings.Repeat(fmt.Sprintf("%d\n%d\n", rr-10, rr+10), beats/2-1)
	text += strings.Repeat("\n", int(patient[len(patient)-1]-'0')) // no two patients have the same file
	h.sources[patient] = config.Source{Kind: config.SourceRR, File: testkit.Write(h.t, filepath.Join(h.dir, patient+".txt"), text), Start: trueStart}
}

func (h *hospital) now() time.Time {
	return endOf(firstEpoch + 2).Add(time.Minute + time.Since(h.began) + time.Duration(h.skipped.Load()))
}

// start restarts the gateway with the present files.
func (h *hospital) start() {
	must.OK(h.t, h.stop())
	cfg := h.config()
	cfg.Cluster, cfg.Clock, cfg.InResearchFolder = h.inForce(), clockOf(h.now), !h.isWard
	cfg.Created = h.created
	for id, source := range h.sources {
		cfg.Patches = append(cfg.Patches, config.Patch{ID: "f-" + id, Patient: id, Source: source})
	}
	if h.build(h.t, cfg, h.openStore(h.t)); h.proofs {
		h.Keys = realKey{h.t}
	}
	h.stop = h.run(h.t)
	synctest.Wait()
}

// up is start, after which the gateway imports and commits what it can.
func (h *hospital) up() {
	h.start()
	h.settle()
}

// skip sets all clocks forward, and lets the running gateway notice.
func (h *hospital) skip(d time.Duration) {
	h.skipped.Add(int64(d))
	h.cutAt(h.now())
	pass(5 * time.Minute)
	h.settle()
}

// settle has the verifiers accept every SAMPLE.
func (h *hospital) settle() {
	h.cutAt(h.now())
	for pass(time.Minute); len(h.ledger.pending()) > 0; pass(time.Minute) {
		h.vote(h.t, record.CodeValid)
	}
}

func (h *hospital) state(patient string) health.PatchState {
	all := h.patchStates()
	return all[slices.IndexFunc(all, func(s health.PatchState) bool { return s.Patient == patient })]
}

func (h *hospital) askAll() {
	h.cutAt(h.now())
	to := h.now().Unix() / 3600 * 12
	h.ask((firstEpoch-epochsPerWeek)/12*12, func(q *record.Query) {
		q.Statistic, q.Params, q.Purpose, q.To = string(stat.Patients), perPatient.Params(), "research", uint64(to)*record.WindowGrain
	})
}

// expectResult requires an answer that verifiers accept, has all ten patients, and lacks nothing.
func (h *hospital) expectResult() {
	h.t.Helper()
	h.askAll()
	a, wrong := h.judged(h.t)
	isLack := func(o record.Omission) bool { return o.Cause != record.CauseNoBeats }
	if wrong != nil || a.Patients() != 10 || slices.ContainsFunc(a.Omissions, isLack) {
		h.t.Fatalf("outcome %d of %d patients, omissions %v, judged %v\n%s", a.Outcome, a.Patients(), a.Omissions, wrong, h.logs)
	}
}

// expectBeats requires the sums of exactly one file that write has made.
func (h *hospital) expectBeats(patient string, beats int) {
	h.t.Helper()
	closed, err := h.closedThrough(patient)
	must.OK(h.t, err)
	sums, err := h.Store.RecordedBeats(patient, firstEpoch-epochsPerWeek, closed)
	must.OK(h.t, err)
	must.Equal(h.t, int(sums.N), beats-2)
}

// backUp returns the function that puts the present store back, as a restore does.
func (h *hospital) backUp() (restore func()) {
	var dump bytes.Buffer
	must.OK(h.t, dumpWhole(&dump, h.Store))
	taken := h.now()
	return func() {
		must.OK(h.t, h.stop())
		h.stop = func() error { return nil }
		h.path = filepath.Join(h.t.TempDir(), StoreFile)
		loader, err := store.NewLoader(h.path, store.Options{})
		must.OK(h.t, err)
		must.OK(h.t, loader.Load(&dump))
		h.cutAt(h.now())
		l := h.ledger.l
		view := ledgerView{stays: l.State.StaysAt(h.Gateway.path), size: l.State.Size(), now: h.now().Unix() / record.WindowGrain}
		if h.proofs {
			view.accepted = int64(l.Index.Last(h.Gateway.path))
		}
		_, _, err = restorer{patches: h.Config.Patches}.resume(loader, view, taken.Unix()/record.WindowGrain)
		must.OK(h.t, err)
		must.OK(h.t, loader.Install(h.t.Context()))
	}
}

func TestAStudyMovesAnOldFileOnceAndHidesItsDate(t *testing.T) {
	level.SkipIfQuick(t)
	inEveryHospital(t, func(t *testing.T, h *hospital) {
		h.sources["p-0002"] = config.Source{Kind: config.SourceRR, File: h.sources["p-0002"].File}
		recent := h.now().Add(-48 * time.Hour).Truncate(time.Hour).UTC()
		h.sources["p-0003"] = config.Source{Kind: config.SourceRR, File: h.sources["p-0003"].File, Start: recent}
		testkit.Write(t, h.sources["p-0004"].File, "time,RR (ms)\n"+rowsFrom(trueStart, beatsAt60-2))
		h.sources["p-0004"] = config.Source{Kind: config.SourceRR, File: h.sources["p-0004"].File}
		h.up()
		moved := h.state(patient)
		must.Equal(t, moved.State, "ended: moved to a later date")
		must.Equal(t, moved.ImportFrom.Format(time.TimeOnly), "09:00:00")
		for _, id := range []string{patient, "p-0002", "p-0004"} {
			if age := h.now().Sub(h.state(id).ImportFrom); age > safeAge+time.Hour || age < safeAge-25*time.Hour {
				t.Errorf("%s begins %s ago", id, age)
			}
		}
		must.Equal(t, h.state("p-0002").State, "ended")
		must.Equal(t, h.state("p-0003").ImportFrom, recent)
		report, err := json.Marshal(h.patchStates())
		must.OK(t, err)
		must.Equal(t, bytes.Contains(report, []byte("2025")), false)

		h.skip(48 * time.Hour)
		h.up()
		must.Equal(t, h.state(patient), moved)
		h.expectBeats(patient, beatsAt60)
		h.expectResult()
	})
}

func rowsFrom(start time.Time, n int) (rows string) {
	for i := range n {
		rr := 990 + i%2*20
		start = start.Add(time.Duration(rr) * time.Millisecond)
		rows += fmt.Sprintf("%s,%d\n", start.Format("2006-01-02T15:04:05.000Z"), rr)
	}
	return rows
}

func TestAFileIsReplacedUntilAResultHasCountedIt(t *testing.T) {
	inEveryHospital(t, func(t *testing.T, h *hospital) {
		h.up()
		h.write(patient, beatsAt120)
		h.up()
		must.Equal(t, h.state(patient).State, "ended: moved to a later date; this file has replaced the patient's earlier recording")
		h.expectBeats(patient, beatsAt120)
		h.expectResult()

		h.write(patient, beatsAt60)
		h.up()
		must.Equal(t, h.state(patient).Kind(), health.Running) // the open query may count her
		h.expectBeats(patient, beatsAt120)
		h.release(t)
		h.settle()
		must.Contains(t, h.state(patient).State, "ended: the recording is not replaced, because an audited result has counted this patient")
		h.expectBeats(patient, beatsAt120)
		h.expectResult()
	})
}

func TestAReplacementWaitsForTheSamplesOfTheFormerFile(t *testing.T) {
	level.SkipIfQuick(t)
	inHospital(t, true, func(h *hospital) {
		h.start()
		must.Equal(h.t, len(h.ledger.pending()), 2)
		h.write(patient, beatsAt120)
		h.start()
		h.expectBeats(patient, beatsAt60)
		h.settle()
		h.expectBeats(patient, beatsAt120)
		h.expectResult()
	})
}

func TestAWrongFileErasesNothingAndFailsOnlyItsPatch(t *testing.T) {
	level.SkipIfQuick(t)
	inEveryHospital(t, func(t *testing.T, h *hospital) {
		h.up()
		must.OK(t, os.Remove(h.sources[patient].File))
		testkit.Write(t, h.sources["p-0002"].File, "time,RR (ms)\n"+rowsFrom(trueStart, 500)+rowsFrom(trueStart, 500))
		h.write("p-0003", beatsAt120)
		h.up()
		must.Equal(t, h.state(patient).State, "ended: the file is missing or cannot be read, and the gateway's log says why; results keep the earlier import")
		must.Equal(t, h.state("p-0002").State, "failed: the file is missing or cannot be read, and the gateway's log says why")
		h.expectBeats(patient, beatsAt60)
		h.expectBeats("p-0002", beatsAt60)
		h.expectBeats("p-0003", beatsAt120)
		must.Equal(t, h.isReady(), true)
		h.askAll()
		counted := h.answered(t).AllPatients()
		must.Equal(t, len(counted), 9)
		must.Equal(t, slices.Contains(counted, h.memberOf("p-0002").pseudonym), false) // a result would fix her former file
	})
}

func TestALateFileWaitsUntilItsTimeHasPassed(t *testing.T) {
	level.SkipIfQuick(t)
	inHospital(t, true, func(h *hospital) {
		t, late := h.t, h.sources[patient]
		delete(h.sources, patient)
		h.sources["p-0002"] = config.Source{Kind: config.SourceRR, File: h.sources["p-0002"].File, Start: h.now().Add(-30 * time.Minute)}
		h.up()
		late.Start = h.now().Add(2*time.Hour).AddDate(0, 0, -1000)
		h.sources[patient] = late
		h.up()
		waiting := h.state(patient)
		must.Equal(t, waiting.Kind(), health.Postponed)
		must.Equal(t, waiting.ImportFrom, late.Start.AddDate(0, 0, 1000).Truncate(5*time.Minute).UTC())
		must.Equal(t, h.isReady(), true)
		newest, err := h.Store.LastSample()
		must.OK(t, err)
		must.Equal(t, endOf(newest).Before(h.now()), true)

		h.skip(4 * time.Hour)
		must.Equal(t, h.state(patient).Kind(), health.Ended)
		h.expectResult()
	})
}

func TestAnImportOfAnEarlierReleaseNeverMoves(t *testing.T) {
	level.SkipIfQuick(t)
	inHospital(t, false, func(h *hospital) {
		h.isWard = true
		h.up()
		h.isWard = false
		h.sources["p-0002"] = config.Source{Kind: config.SourceRR, File: h.sources["p-0002"].File}
		h.write("p-0003", beatsAt120)
		h.up()
		for _, id := range []string{patient, "p-0002"} {
			must.Equal(h.t, h.state(id).State, "ended")
			must.Equal(h.t, h.state(id).ImportFrom, trueStart.Truncate(5*time.Minute))
		}
		must.Contains(h.t, h.state("p-0003").State, "has replaced")
	})
}

func TestAFileWithoutAnAnalysableEpochIsReported(t *testing.T) {
	level.SkipIfQuick(t)
	inHospital(t, false, func(h *hospital) {
		testkit.Write(h.t, h.sources[patient].File, "RR (ms)\n"+strings.Repeat("990\n1010\n", 60))
		h.up()
		const warning = "no epoch is analysable, so audited results leave this patient out"
		must.Contains(h.t, h.state(patient).State, warning)
		must.Contains(h.t, h.logs.String(), warning)
	})
}

func TestAGatewayThatIsRestoredFromBeforeALateAndAReplacedFileImportsThemAgain(t *testing.T) {
	level.SkipIfQuick(t)
	inEveryHospital(t, func(t *testing.T, h *hospital) {
		delete(h.sources, "p-0002")
		h.up()
		restore := h.backUp()
		h.write(patient, beatsAt120)
		h.write("p-0002", beatsAt120)
		h.up()
		restore()
		h.up()
		h.skip(26 * time.Hour)
		h.expectBeats(patient, beatsAt120)
		h.expectBeats("p-0002", beatsAt120)
		h.expectResult()
		h.expectNoEpochSignedTwice()
	})
}

func TestARestoredGatewayImportsAgainWhatTheLedgerHasReplaced(t *testing.T) {
	level.SkipIfQuick(t)
	inHospital(t, true, func(h *hospital) {
		h.up()
		restore := h.backUp()
		h.write(patient, beatsAt120)
		h.up()
		restore()
		h.write(patient, beatsAt60) // the file of the backup, whose commitments the ledger has dropped
		h.up()
		h.skip(26 * time.Hour)
		h.expectResult()
		h.expectNoEpochSignedTwice()
	})
}

func TestARestoredGatewayContradictsNoResult(t *testing.T) {
	level.SkipIfQuick(t)
	inEveryHospital(t, func(t *testing.T, h *hospital) {
		delete(h.sources, "p-0002")
		h.up()
		restore := h.backUp()
		h.write(patient, beatsAt120)
		h.write("p-0002", beatsAt120)
		h.up()
		h.expectResult()
		h.release(t)
		restore()
		signed := len(h.samples())
		h.up()
		h.skip(26 * time.Hour)
		for _, p := range h.collector.Status().Patches {
			must.ContainsIf(t, p.Summary(), "failed: "+errCountedElsewhere.Error(), p.Patient == patient || p.Patient == "p-0002")
		}
		must.Equal(t, len(h.samples()), signed)
		h.askAll()
		a, wrong := h.judged(t)
		must.OK(t, wrong)
		must.Equal(t, slices.Contains(a.AllPatients(), h.memberOf("p-0002").pseudonym), false)
		must.Equal(t, slices.Contains(a.AllPatients(), h.memberOf(patient).pseudonym), false)
	})
}

// expectNoEpochSignedTwice compares the store's SAMPLEs with those that the ledger has accepted.
func (h *hospital) expectNoEpochSignedTwice() {
	h.t.Helper()
	must.OK(h.t, h.Store.Samples(0, func(k int64, sm store.Sample) error {
		if _, leaf, _ := h.ledger.l.Index.Accepted(h.Gateway.path, uint64(k)); !bytes.Equal(leaf, sm.Leaf) {
			return fmt.Errorf("the SAMPLE of epoch %d is not the ledger's", k)
		}
		return nil
	}))
}

func TestAStudyImportsAgainWhatHasExpiredUnproven(t *testing.T) {
	level.SkipIfQuick(t)
	inHospital(t, true, func(h *hospital) {
		h.rec.onEpoch = func(zk.EpochStatement) error { return errDown }
		h.up()
		first := h.state(patient).ImportFrom
		must.OK(h.t, h.stop())
		h.stop, h.rec.onEpoch = func() error { return nil }, nil
		h.skipped.Add(int64(4 * 24 * time.Hour))
		h.cutAt(h.now())
		h.up()
		must.Equal(h.t, h.state(patient).ImportFrom, first.AddDate(0, 0, 4))
		h.expectResult()
	})
}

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
