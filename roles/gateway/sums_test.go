package gateway

import (
	"bytes"
	"errors"
	"maps"
	"slices"
	"testing"
	"testing/synctest"

	bolt "go.etcd.io/bbolt"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/crypto/zk"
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
