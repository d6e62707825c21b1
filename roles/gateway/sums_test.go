package gateway

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	bolt "go.etcd.io/bbolt"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/crypto/zk"
	"statnet/ecg"
	"statnet/stat"
	"statnet/store"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// eachWay runs a test with and without proofs, on a gateway whose three epochs are closed and,
// with proofs, committed.
func eachWay(t *testing.T, patients int, test func(t *testing.T, w *gatewayUnderTest)) {
	t.Helper()
	t.Run("without proofs", func(t *testing.T) {
		test(t, newWorldOf(t, fsmtest.Options{Patients: patients, Statistics: "mean, series"}))
	})
	t.Run("with proofs", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			l := provenLedger(t, patients)
			w := newCommitWorldOf(t, l, l.Cluster.Gateways[0].Patients)
			w.atRest(t)
			w.accept(t, 3)
			test(t, w)
		})
	})
}

// taken returns the one submitted answer as verifiers read it, and requires that it left in no
// other way.
func (w *gatewayUnderTest) taken(t *testing.T) *record.Answer {
	t.Helper()
	item := w.ledger.Handed[len(w.ledger.Handed)-1]
	q := w.ledger.l.Query(w.id)
	gateway, a, err := q.ReadAnswer(item.Leaf)
	if err != nil || gateway != "gateway/gw-1" || item.First != q.ProposerOrder()[0] {
		t.Fatalf("an answer of %s for %s, %v; want one of gw-1 for %s", gateway, item.First, err, q.ProposerOrder()[0])
	}
	var want, got []record.Hash
	for _, p := range a.Parts {
		if want = append(want, p.Ciphertext); q.Proven() {
			want = append(want, p.Proof)
		}
	}
	for _, b := range item.Blobs {
		if got = append(got, blobDigest(b)); w.holders(blobDigest(b)) > 0 {
			t.Error("a blob was sent by itself, too")
		}
	}
	if slices.ContainsFunc(w.submitted(), func(leaf []byte) bool { return bytes.Equal(leaf, item.Leaf) }) {
		t.Error("the answer was submitted to the ledger, too")
	}
	if !slices.Equal(got, want) {
		t.Errorf("blobs %x, the record names %x", got, want)
	}
	return a
}

// TestAnAnswerHoldsWhatTheSpecTakes queries all of the first patient's time, two spans of
// the second's and none of the third's. The answer is stored and submitted once with all its
// parts.
func TestAnAnswerHoldsWhatTheSpecTakes(t *testing.T) {
	eachWay(t, 3, func(t *testing.T, w *gatewayUnderTest) {
		patients := record.SortPseudonyms(w.ledger.l.Own("gateway/gw-1"))
		gap := func(p record.Pseudonym, from, to uint64) record.Gap {
			return record.Gap{Patient: p, From: (firstEpoch + from) * record.WindowGrain, To: (firstEpoch + to) * record.WindowGrain}
		}
		for name, tt := range map[string]struct {
			change func(*record.Query)
			epochs [][][2]int64 // by patient
			cells  int
		}{
			"mean":                  {func(*record.Query) {}, [][][2]int64{{{0, 3}}, {{0, 3}}, {{0, 3}}}, 0},
			"profile":               {profileOf, [][][2]int64{{{0, 3}}, {{0, 3}}, {{0, 3}}}, 3},
			"mean with things left": {func(q *record.Query) { q.Without = []record.Gap{gap(patients[1], 1, 2), gap(patients[2], 0, 3)} }, [][][2]int64{{{0, 3}}, {{0, 1}, {2, 3}}, nil}, 0},
		} {
			w.ask(firstEpoch, tt.change)
			q := w.ledger.l.Query(w.id)
			if _, wrong := w.judged(t); wrong != nil {
				t.Errorf("%s: verifiers say: %v", name, wrong)
			}
			a := w.taken(t)
			var want []record.Pseudonym // one place each, with proofs one a stretch
			var windows []stat.Totals
			for i, p := range patients {
				var all stat.Totals
				for _, e := range tt.epochs[i] {
					sums, err := w.Store.Window(w.idOf(p), firstEpoch+e[0], firstEpoch+e[1])
					must.OK(t, err)
					if all.Add(sums); q.Proven() {
						want, windows = append(want, p), append(windows, sums)
					}
				}
				if !q.Proven() && all.N > 0 {
					want, windows = append(want, p), append(windows, all)
				}
			}
			if len(a.Omissions) != 0 || !slices.Equal(a.AllPatients(), want) {
				t.Errorf("%s: places of %x without %d; want %x", name, a.AllPatients(), len(a.Omissions), want)
			}
			declared := maps.Collect(a.Declared())
			for i, p := range patients {
				var recorded []record.Span
				for _, e := range tt.epochs[i] {
					if !q.Proven() { // with proofs the commitments say it
						recorded = append(recorded, gap(p, uint64(e[0]), uint64(e[1])).Span())
					}
				}
				if got := declared[p].Spans(); !slices.Equal(got, recorded) {
					t.Errorf("%s: patient %d is declared as recorded in %v, want %v", name, i, got, recorded)
				}
			}
			spec, err := stat.ParseSpec(q.Record.Statistic, q.Record.Params)
			must.OK(t, err)
			cells := make([]stat.CellSums, tt.cells)
			if len(cells) > 0 { // all is in the last hour
				cells[len(cells)-1] = stat.SumCell(windows)
			}
			plain, err := stat.EncodeProfile(windows, cells, spec.Selection())
			must.OK(t, err)
			if got := w.encrypted(); !slices.Equal(got, plain[:]) {
				t.Errorf("%s: encrypted %v, by the closed epochs it is %v", name, got, plain)
			}
			// The server repeats itself: the stored bytes go out again.
			handed, made := len(w.ledger.Handed), w.keys.count()+len(w.rec.answers)
			if w.answered(t); len(w.ledger.Handed) != handed+1 || w.keys.count()+len(w.rec.answers) != made {
				t.Errorf("%s: encrypted again for a retry", name)
			}
		}
		if w.logs.Count("p-000") > 0 {
			t.Error("the log names a patient")
		}
	})
}

// encrypted is the newest plaintext.
func (w *gatewayUnderTest) encrypted() []uint16 {
	if n := len(w.rec.sums); n > 0 {
		return w.rec.sums[n-1][:]
	}
	return w.keys.plain[len(w.keys.plain)-1]
}

// profileOf asks for the last three hours, an hour each.
func profileOf(q *record.Query) {
	q.From, q.Statistic = q.To-3*3600, string(stat.Profile)
	q.Params = stat.Spec{Statistic: stat.Profile, Signal: stat.RR, Cells: 0b111}.Params()
}

// TestManyPatientsTakeSeveralParts checks that each patient is in one part, and that only the first
// part counts the gateway.
func TestManyPatientsTakeSeveralParts(t *testing.T) {
	level.SkipIfQuick(t)
	eachWay(t, 18, func(t *testing.T, w *gatewayUnderTest) {
		w.ask(firstEpoch)
		a := w.answered(t)
		if len(a.Parts) != 2 || len(a.Parts[0].Patients) != 16 || len(a.Parts[1].Patients) != 2 {
			t.Fatalf("answer = %+v, want 16 and 2 patients", a)
		}
		if w.encrypted()[0] != 0 {
			t.Error("the gateway counts twice")
		}
	})
}

// TestOnlyAcceptedSamplesCount checks that an answer uses only SAMPLEs accepted before the
// query.
func TestOnlyAcceptedSamplesCount(t *testing.T) {
	resting(t, func(t *testing.T, w *gatewayUnderTest) {
		w.commit(t)
		w.ask(firstEpoch)
		w.vote(t, record.CodeValid) // accepted after the query
		w.committer.markBacklogDone()
		if a := w.answered(t); a.Outcome != record.DeclinedNoData || len(w.rec.answers) != 0 {
			t.Errorf("answer = %+v after %d proofs, want declined: no data", a, len(w.rec.answers))
		}
	})
}

// TestWhatCannotBeProvenIsNotSeen checks that an unprovable ciphertext is zeroed and replaced, a
// bounded number of times.
func TestWhatCannotBeProvenIsNotSeen(t *testing.T) {
	resting(t, func(t *testing.T, w *gatewayUnderTest) {
		w.accept(t, 1)
		for _, tt := range []struct {
			name    string
			fail    func(n int) error
			tries   int
			outcome record.AnswerOutcome
		}{
			{"once out of range", func(n int) error {
				if n == 1 {
					return zk.ErrReencrypt
				}
				return nil
			}, 2, record.Answered},
			{"always out of range", func(int) error { return zk.ErrReencrypt }, maxEncryptions, record.DeclinedInternal},
			{"a lie", func(int) error { return zk.ErrWitness }, 1, record.DeclinedInternal},
		} {
			w.rec.onAsk, w.rec.answers, w.rec.witness = tt.fail, nil, nil
			w.ask(firstEpoch)
			if a := w.answered(t); a.Outcome != tt.outcome || len(w.rec.answers) != tt.tries {
				t.Fatalf("%s: answered %+v after %d encryptions, want outcome %d after %d", tt.name, a, len(w.rec.answers), tt.outcome, tt.tries)
			}
			for i, st := range w.rec.answers {
				last := i == len(w.rec.answers)-1 && tt.outcome == record.Answered
				if got := w.sent()[st.Ciphertext]; got != last {
					t.Errorf("%s: ciphertext %d was published: %t, want %t", tt.name, i, got, last)
				}
				if x := w.rec.witness[i]; slices.Max(x.U) != 0 || slices.Max(x.M) != 0 {
					t.Errorf("%s: witness or plaintext %d was not destroyed", tt.name, i)
				}
			}
		}
	})
}

// TestWindow checks that a patient's sums end with the patient's closed epochs.
func TestWindow(t *testing.T) {
	w := newGatewayUnderTest(t)
	all, err := w.Store.Window(patient, firstEpoch, firstEpoch+3)
	if err != nil || all.N == 0 {
		t.Fatalf("the store has %d beats, %v", all.N, err)
	}
	for _, tt := range []struct {
		name, patient string
		from, to      uint64
		want          stat.Totals
	}{
		{"all that is closed", patient, 0, 3, all},
		{"beyond the end", patient, 0, 8, all},
		{"behind the end", patient, 3, 8, stat.Totals{}},
		{"nobody", "p-0009", 0, 3, stat.Totals{}},
	} {
		span := record.Span{From: (firstEpoch + tt.from) * 300, To: (firstEpoch + tt.to) * 300}
		got, err := w.readSpan(w.ledger.l.Query(w.id), stay{id: tt.patient}, fsm.Bound{Span: span})
		if err != nil || got.window != tt.want || len(got.recorded) != min(int(tt.want.N), 1) {
			t.Errorf("%s: %+v in %v, %v, want %+v", tt.name, got.window, got.recorded, err, tt.want)
		}
	}
	w.shut(t)
	p, err := w.planAnswer(w.ledger.l.Query(w.id))
	must.OK(t, err)
	var d *declined
	if err := w.awaitClosed(t.Context(), p); err == nil || errors.As(err, &d) {
		t.Errorf("closed epochs that cannot be read: %v, want the store's error", err)
	}
}

func varianceOf(all bool) func(*record.Query) {
	return func(q *record.Query) {
		q.Statistic, q.Params = "variance", stat.Spec{Statistic: stat.Variance, Signal: stat.RR, All: all}.Params()
	}
}

// worldOfAll returns a gateway without proofs whose first epochs an earlier release has closed.
func worldOfAll(t *testing.T, older int64) *gatewayUnderTest {
	t.Helper()
	w := worldOf(t, fsmtest.Keyed(t, fsmtest.Options{Statistics: "variance, rmssd"}))
	if older > 0 {
		w.fill(t, firstEpoch, older, patient)
		w.edit(t, patient, func(p *bolt.Bucket) error { return p.DeleteBucket([]byte("all")) })
	}
	w.fill(t, firstEpoch+older, 3-older, patient)
	w.fill(t, firstEpoch, 3, "p-0002")
	w.open(t)
	return w
}

func TestAGatewayThatLacksAllIntervalsSaysSoAndSpendsNothing(t *testing.T) {
	w := worldOfAll(t, 1)
	w.ask(firstEpoch, varianceOf(true))
	for range 2 { // the second answer is the stored one
		must.Equal(t, w.answered(t).Outcome, record.DeclinedNotCounted)
		must.Equal(t, len(w.taken(t).Omissions), 0)
		must.Equal(t, w.spent(t), []uint64{0, 0})
	}
	w.ask(firstEpoch, varianceOf(false))
	must.Equal(t, len(w.answered(t).AllPatients()), 2)
	w.ask(firstEpoch+1, varianceOf(true))
	must.Equal(t, len(w.answered(t).AllPatients()), 2)
}

func TestAnAnswerHasAllIntervals(t *testing.T) {
	w := worldOfAll(t, 0)
	w.ask(firstEpoch-2, varianceOf(true)) // the first two epochs have no recordings
	must.Equal(t, w.answered(t).Outcome, record.Answered)
	var coefficients []uint32
	for _, c := range w.keys.plain[0] {
		coefficients = append(coefficients, uint32(c))
	}
	spec := stat.Spec{Statistic: stat.Variance, Signal: stat.RR, All: true}
	sums, err := stat.Decode(coefficients, spec.Selection())
	must.OK(t, err)
	var want uint64
	for _, b := range []store.Batch{beatsOf(firstEpoch, 3, patient), beatsOf(firstEpoch, 3, "p-0002")} {
		for _, own := range b {
			want += uint64(len(own.Beats))
		}
	}
	must.Equal(t, sums.All.N, want)
}

func TestAllIntervalsEndWithTheLastClosedEpoch(t *testing.T) {
	w := worldOfAll(t, 0)
	q := &fsm.Query{Record: &record.Query{}}
	x, err := w.readSpan(q, stay{id: patient}, fsm.Bound{Span: spanOf(store.Run{From: firstEpoch, To: firstEpoch + 100})})
	must.OK(t, err)
	must.OK(t, x.checkAllCounted())
	must.Equal(t, x.window.All.N > 0 && x.window.All.N >= x.window.N, true)
}

func TestAPureBigeminyIsInAnIndividualAnswerOfAllIntervals(t *testing.T) {
	x := &contribution{window: stat.Totals{REJ: 9, All: stat.Moments{N: 9}}}
	for name, tt := range map[string]struct {
		all, individual, want bool
	}{"individual": {true, true, true}, "audited": {true, false, false}, "accepted intervals only": {false, true, false}} {
		p := plan{spec: stat.Spec{All: tt.all}, query: &fsm.Query{Record: &record.Query{Cohort: "ward-a"}, Individual: tt.individual}}
		if got := p.qualifies(x); got != tt.want {
			t.Errorf("%s: qualifies = %t, want %t", name, got, tt.want)
		}
	}
}

func TestProvenSumsOfAllIntervalsAreThoseOfTheCommittedStates(t *testing.T) {
	w := worldOfAll(t, 0)
	m := member{id: patient}
	commit := func(k int64, s zk.State) fsm.Link {
		s.Epoch = uint32(k)
		value := s.Commit()
		must.OK(t, w.Store.Commit(k, map[string]store.Commitment{patient: {Epoch: k, State: s.Marshal(), Value: value[:], Proof: []byte{1}}}))
		return fsm.Link{Leaf: 1, Epoch: uint64(k), Commitment: s.Commit()}
	}
	b := fsm.Bound{
		Start: commit(firstEpoch, zk.State{REJ: 7, All: zk.Moments{N: 7, S1: 7000}}),
		End:   commit(firstEpoch+1, zk.State{REJ: 11, All: zk.Moments{N: 11, S1: 9000}}),
	}
	got, err := w.committedSums(m, b)
	must.OK(t, err)
	must.Equal(t, got.All, stat.Moments{N: 4, S1: 2000})

	must.OK(t, (&contribution{member: m, window: got}).checkAllCounted())
	var d *declined
	must.Equal(t, errors.As((&contribution{member: m, window: stat.Totals{N: 1}}).checkAllCounted(), &d), true)
	must.Equal(t, d.outcome, record.DeclinedNotCounted)
}

var perPatient = stat.Spec{Statistic: stat.Patients, Signal: stat.RR}

// studyMode is a way in which a gateway answers the statistic patients.
type studyMode struct{ proofs, individual bool }

// inEveryMode runs a test with and without proofs, for an audited and for an individual-level query.
func inEveryMode(t *testing.T, test func(*testing.T, studyMode)) {
	modes := []studyMode{{false, false}, {false, true}, {true, false}, {true, true}}
	if level.Quick() {
		modes = modes[1:3] // each setting has both its values
	}
	for _, mode := range modes {
		t.Run(fmt.Sprintf("%+v", mode), func(t *testing.T) { synctest.Test(t, func(t *testing.T) { test(t, mode) }) })
	}
}

// study is a gateway at rest, whose patients are in a cohort with the statistic patients.
type study struct {
	*gatewayUnderTest
	studyMode
}

// studyOf returns a study whose gateway has the given number of patients, and has stored the recordings.
func studyOf(t *testing.T, mode studyMode, protocol, patients int, recordings store.Batch) study {
	t.Helper()
	w := worldOf(t, fsmtest.Keyed(t, fsmtest.Options{Proofs: mode.proofs, Patients: patients, Protocol: protocol}))
	st := w.openStore(t)
	_, err := st.Append(recordings)
	must.OK(t, errors.Join(err, st.Close()))
	s := study{w, mode}
	if protocol == fsm.Version {
		s.grant(t)
	} else {
		s.start(t)
	}
	return s
}

// grant replaces the policy by one with the statistic patients, and restarts the gateway under it.
func (s study) grant(t *testing.T) {
	t.Helper()
	l := s.ledger.l
	ward, _ := l.Cluster.Cohort("ward-a")
	all := strings.Join(ward.Patients, ", ")
	rule := "min_cohort: 10, purpose: research"
	if s.individual {
		rule = "min_cohort: 1, purpose: clinical, patients: [" + all + "]"
	}
	s.ledger.change(func() {
		l.Must("operator/op-1", l.Policy(fmt.Sprintf("version: 1\ncohorts: [{id: ward-a, patients: [%s]}]\n"+
			"policy: [{querier: dr-a, statistics: [patients, mean, profile], signals: [rr], cohorts: [ward-a], %s}]\n", all, rule)))
	})
	s.start(t)
	s.Config.Cluster = s.inForce()
}

func (s study) start(t *testing.T) {
	t.Helper()
	s.roster = s.inForce
	s.atRest(t)
	if !s.proofs {
		s.Keys = s.keys
	}
}

// commitAll has every closed epoch accepted, if the study has proofs.
func (s study) commitAll(t *testing.T) {
	t.Helper()
	if s.proofs {
		s.stepUntilIdle(t)
		if len(s.ledger.pending()) > 0 {
			s.vote(t, record.CodeValid)
		}
		must.OK(t, s.committer.syncDecisions(t.Context()))
	}
}

// askPatients queries the whole hours around the recordings, which end long before the window.
func (s study) askPatients(t *testing.T) {
	t.Helper()
	const from = firstEpoch / 12 * 12
	s.cutAt(endOf(from + 24))
	s.at(from+24, 0)
	s.ask(from, func(q *record.Query) {
		q.Statistic, q.Params, q.To = string(stat.Patients), perPatient.Params(), (from+24)*record.WindowGrain
		if !s.individual {
			q.Purpose = "research"
		}
	})
	must.Equal(t, s.ledger.l.Query(s.id).Audited(), !s.individual)
}

// figures returns an answer that verifiers accept, and the sums that its parts decrypt to. With proofs,
// the recorder has compared each plaintext with that of the circuit.
func (s study) figures(t *testing.T) (*record.Answer, stat.Sums) {
	t.Helper()
	s.askPatients(t)
	a, wrong := s.judged(t)
	if wrong != nil || a.Declined() {
		t.Fatalf("outcome %d, judged %v\n%s", a.Outcome, wrong, s.logs)
	}
	plain := s.keys.plain
	for i := range s.rec.sums {
		plain = append(plain, s.rec.sums[i][:])
	}
	total := make([]uint32, stat.K)
	for _, part := range plain[len(plain)-len(a.Parts):] {
		for i, c := range part {
			total[i] += uint32(c)
		}
	}
	sums, err := stat.Decode(total, perPatient.Selection())
	must.OK(t, err)
	return a, sums
}

func isUncommitted(o record.Omission) bool { return o.Cause == record.CauseNotCommitted }

// epochOfBeats is an observed epoch whose intervals alternate, in ms.
type epochOfBeats struct {
	rr    [2]int32
	flags ecg.Flags
}

var (
	sinus    = epochOfBeats{rr: [2]int32{990, 1010}}                  // 60/min; SDNN 10 ms, RMSSD 20 ms
	bigeminy = epochOfBeats{rr: [2]int32{500, 1000}, flags: ecg.Jump} // 80/min
	noise    = epochOfBeats{rr: [2]int32{300, 300}, flags: ecg.Quality}
)

// recordingOf returns consecutive epochs from firstEpoch on, with a watermark that closes them.
func recordingOf(epochs ...epochOfBeats) store.PatientBatch {
	at, end := int64(firstEpoch*microsPerEpoch), (firstEpoch+int64(len(epochs)))*microsPerEpoch
	b := store.PatientBatch{Segments: []store.Segment{{From: at, To: end}}, Until: end + microsPerSecond}
	at -= 1000 // the last beat of each epoch lies just before its end
	for _, e := range epochs {
		for i := range 2 * 300_000 / (e.rr[0] + e.rr[1]) {
			at += int64(e.rr[i%2]) * 1000
			b.Beats = append(b.Beats, ecg.Beat{At: at, RR: e.rr[i%2], Flags: e.flags})
		}
	}
	return b
}

// mixedRecordings has a sinus rhythm and a pure bigeminy, each with noise, and a patch with noise alone.
func mixedRecordings() store.Batch {
	return store.Batch{"p-0001": recordingOf(sinus, sinus, noise), "p-0002": recordingOf(noise, bigeminy, noise), "p-0003": recordingOf(noise, noise)}
}

var mixedFigures = stat.FigureSums{
	Rate: stat.FigureSum{Sum: 600 + 800, Squares: 600*600 + 800*800}, Rejected: stat.FigureSum{Sum: 10_000, Squares: 10_000 * 10_000},
	SDNN: stat.FigureSum{Sum: 100, Squares: 100 * 100}, RMSSD: stat.FigureSum{Sum: 200, Squares: 200 * 200},
	Observed: 2, Analysable: 1,
}

// sinusFigures are those of mixedRecordings in an audited answer, which lacks the bigeminy.
var sinusFigures = stat.FigureSums{
	Rate: stat.FigureSum{Sum: 600, Squares: 600 * 600}, SDNN: mixedFigures.SDNN, RMSSD: mixedFigures.RMSSD, Observed: 1, Analysable: 1,
}

func TestPatientsCountsABigeminyOnlyForADoctorAndNoNoise(t *testing.T) {
	inEveryMode(t, func(t *testing.T, mode studyMode) {
		s := studyOf(t, mode, fsm.Version, 4, mixedRecordings())
		s.commitAll(t)
		a, sums := s.figures(t)
		of := func(id string) record.Pseudonym { return record.PseudonymOf(s.Config.Cluster.Name, id) }
		figures, patients, spent := sinusFigures, []record.Pseudonym{of("p-0001")}, []uint64{1, 0}
		if mode.individual {
			figures, patients, spent = mixedFigures, append(patients, of("p-0002")), []uint64{1, 1}
		}
		must.Equal(t, sums.Figures, figures)
		must.Equal(t, a.AllPatients(), record.SortPseudonyms(patients))
		must.Equal(t, slices.ContainsFunc(a.Omissions, isUncommitted), false)
		must.Equal(t, s.spent(t), spent)
		if s.ledger.l.Query(s.id).Declares() {
			must.Equal(t, a.Recorded[0].Spans(), []record.Span{spanOf(store.Run{From: firstEpoch, To: firstEpoch + 2})})
		}
	})
}

func TestPatientsCountsAPause(t *testing.T) {
	inEveryMode(t, func(t *testing.T, mode studyMode) {
		b := recordingOf(sinus)
		b.Beats = slices.Delete(b.Beats, 100, 103)
		b.Beats[100].RR, b.Beats[100].Flags = 4000, ecg.Range
		s := studyOf(t, mode, fsm.Version, 4, store.Batch{patient: b})
		s.commitAll(t)
		_, sums := s.figures(t)
		must.Equal(t, [2]uint64{sums.Figures.Paused, sums.Figures.Rate.Sum}, [2]uint64{1, 594})
	})
}

func TestPatientsCoversCommitmentsOfTheSecondSystem(t *testing.T) {
	level.SkipIfQuick(t)
	synctest.Test(t, func(t *testing.T) {
		s := studyOf(t, studyMode{proofs: true, individual: true}, 7, 4, mixedRecordings())
		s.commitAll(t)
		must.Equal(t, s.storedStates(t, 2)[1].All.N, 0)
		s.upgradeTo8()
		s.activateThirdSystem()
		s.grant(t)
		a, sums := s.figures(t)
		must.Equal(t, a.ProofSystem, record.ProofAllIntervals)
		must.Equal(t, sums.Figures, mixedFigures)
	})
}

func TestSeventeenPatientsCountOnceInTwoParts(t *testing.T) {
	level.SkipIfQuick(t)
	inEveryMode(t, func(t *testing.T, mode studyMode) {
		recordings := store.Batch{}
		for i := range 17 {
			recordings[fmt.Sprintf("p-%04d", i+1)] = recordingOf(sinus)
		}
		s := studyOf(t, mode, fsm.Version, 17, recordings)
		s.commitAll(t)
		a, sums := s.figures(t)
		must.Equal(t, len(a.Parts), 2)
		must.Equal(t, sums.Figures.Rate, stat.FigureSum{Sum: 17 * 600, Squares: 17 * 600 * 600})
		must.Equal(t, [2]uint64{sums.Figures.Observed, sums.Figures.Analysable}, [2]uint64{17, 17})
	})
}

// TestALaggingGatewayStatesUncommittedTimeUntilItHasCaughtUp relies on [fsm.Query.Incomplete], which
// allows no TALLY with such an omission.
func TestALaggingGatewayStatesUncommittedTimeUntilItHasCaughtUp(t *testing.T) {
	level.SkipIfQuick(t)
	for name, lag := range map[string]func(*testing.T, study) (end func()){
		"an epoch is not proven": func(t *testing.T, s study) func() {
			s.accept(t, 1)
			return func() {}
		},
		"a file is being imported": func(t *testing.T, s study) func() {
			s.commitAll(t)
			idle := s.collector
			s.collector = importingCollector{idle, "p-0004"}
			return func() { s.collector = idle }
		},
		"an open epoch has a bigeminy": func(t *testing.T, s study) func() {
			s.commitAll(t)
			_, err := s.Store.Append(store.Batch{"p-0002": {Beats: []ecg.Beat{{At: (firstEpoch+3)*microsPerEpoch + 2*microsPerSecond, RR: 500, Flags: ecg.Jump}}}})
			must.OK(t, err)
			return func() { must.OK(t, s.Store.CloseEpochs("p-0002", firstEpoch+4)) }
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := studyOf(t, studyMode{proofs: true}, fsm.Version, 4, mixedRecordings())
				end := lag(t, s)
				a, _ := s.figures(t)
				must.Equal(t, slices.ContainsFunc(a.Omissions, isUncommitted), true)
				end()
				s.commitAll(t)
				a, sums := s.figures(t)
				must.Equal(t, slices.ContainsFunc(a.Omissions, isUncommitted), false)
				must.Equal(t, sums.Figures.Observed, 1)
			})
		})
	}
}

// omissionOf returns an omission of the first patient. The epochs count from firstEpoch.
func (s study) omissionOf(from, to int64, cause record.Cause) record.Omission {
	x := segment{pseudonym: record.PseudonymOf(s.Config.Cluster.Name, patient)}
	return x.omission(spanOf(store.Run{From: firstEpoch + from, To: firstEpoch + to}), cause)
}

func TestAnEpochThatIsLostForGoodDoesNotBlockPatients(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := studyOf(t, studyMode{proofs: true}, fsm.Version, 4, store.Batch{patient: recordingOf(sinus, sinus, sinus)})
		s.accept(t, 1)
		s.commit(t)
		s.vote(t, record.CodeInvalid)
		for range 3 {
			s.commitAll(t)
		}
		a, _ := s.figures(t)
		must.Equal(t, a.Omissions, []record.Omission{s.omissionOf(1, 2, record.CauseLost)})
	})
}

// interrupted returns two epochs of a recording whose import has failed in the second one.
func interrupted() store.PatientBatch {
	b := recordingOf(sinus, sinus)
	b.Beats, b.Until = b.Beats[:450], b.Beats[449].At
	b.Segments[0].To = b.Until
	return b
}

func TestAFailedImportBlocksPatientsUntilItIsRepeated(t *testing.T) {
	level.SkipIfQuick(t)
	inEveryMode(t, func(t *testing.T, mode studyMode) {
		s := studyOf(t, mode, fsm.Version, 4, store.Batch{patient: interrupted()})
		s.commitAll(t)
		a, _ := s.figures(t)
		must.Equal(t, a.Omissions, []record.Omission{s.omissionOf(1, 2, record.CauseNotCommitted)})
		whole := recordingOf(sinus, sinus)
		whole.DiscardFrom = firstEpoch * microsPerEpoch
		_, err := s.Store.Append(store.Batch{patient: whole})
		must.OK(t, err)
		s.commitAll(t)
		a, _ = s.figures(t)
		must.Equal(t, len(a.Omissions), 0)
	})
}

func TestAFailedImportIsLostOnceTheGatewayHasCommittedPastIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := studyOf(t, studyMode{proofs: true}, fsm.Version, 4, store.Batch{patient: interrupted(), "p-0002": recordingOf(sinus, sinus, sinus)})
		s.commitAll(t)
		s.commitAll(t)
		a, _ := s.figures(t)
		must.Equal(t, a.Omissions, []record.Omission{s.omissionOf(1, 2, record.CauseLost)})
	})
}

func TestThinningChangesNoPatientsFigure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := studyOf(t, studyMode{}, fsm.Version, 4, mixedRecordings())
		later := endOf(firstEpoch).AddDate(0, 0, 100)
		s.cutAt(later)
		s.Config.Clock = clockOf(func() time.Time { return later })
		must.OK(t, s.tidy(t.Context()))
		for id, want := range map[string][3]uint64{"p-0001": {600, 0, 600}, "p-0002": {0, 400, 300}, "p-0003": {}} {
			got := s.thinnedTotals(t, id)
			must.Equal(t, [3]uint64{got.N, got.REJ, got.OBS}, want)
		}
	})
}

// An earlier release has left one row of the hour, which holds the bigeminy together with the noise.
func TestAnHourThinnedByAnOlderBuildKeepsItsBigeminy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := studyOf(t, studyMode{}, fsm.Version, 4, mixedRecordings())
		for more := true; more; {
			var err error
			more, err = s.Store.Tidy(endOf(firstEpoch).AddDate(0, 0, 100), store.Keep{Hours: true})
			must.OK(t, err)
		}
		must.Equal(t, s.thinnedTotals(t, "p-0002").REJ, 400+1000)
		must.Equal(t, hasRecorded(s.thinnedTotals(t, "p-0003")), false)
	})
}

// thinnedTotals returns a patient's totals in the whole hours around the recordings.
func (s study) thinnedTotals(t *testing.T, id string) stat.Totals {
	t.Helper()
	const from = firstEpoch / 12 * 12
	must.OK(t, s.Store.CloseEpochs(id, from+24))
	q := &fsm.Query{Record: &record.Query{Statistic: string(stat.Patients), Cohort: "ward-a"}, Protocol: fsm.Version}
	x, err := s.readSpan(q, stay{id: id}, fsm.Bound{Span: spanOf(store.Run{From: from, To: from + 24})})
	must.OK(t, err)
	return x.window
}

func TestImpossibleTotalsOfOnePatientFailThePart(t *testing.T) {
	w, p := &Gateway{}, &plan{spec: perPatient}
	part := []contribution{{window: stat.Totals{REJ: 400, OBS: 300}}, {window: stat.Totals{REJ: 1, OBS: 300, Analysable: 1}}}
	must.Equal(t, p.qualifies(&part[1]), true)
	_, err := w.makePart(t.Context(), p, nil, 0, part)
	must.Is(t, err, stat.ErrImpossible)
}
