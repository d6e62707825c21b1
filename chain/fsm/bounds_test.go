package fsm_test

import (
	"slices"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// openedOf returns the epochs of Start and End of each of a patient's bounds.
func (w timedWard) openedOf(q *fsm.Query, patient string) (out [][2]uint64) {
	for _, b := range w.State.Bounds(q, q.Segments()) {
		if b.Patient == w.Pseudonym(patient) {
			out = append(out, [2]uint64{b.Start.Epoch, b.End.Epoch})
		}
	}
	return out
}

// TestEachStayHasItsChain lets the old gateway finish its backlog after the new one has begun.
func TestEachStayHasItsChain(t *testing.T) {
	const p = "p-0001"
	w := newTimedWard(t, fsmtest.Options{Proofs: true}, p)
	w.cutAt(62)
	w.commit(gw1, p, 5, 20)
	w.Place(p, "gw-2")
	w.cutAt(120)
	first, err := w.Show(gw2, w.SampleOf(gw2, w.epoch(65), w.Pseudonym(p)))
	must.OK(t, err)
	must.Equal(t, first.Base, []fsm.Link{{}})
	w.commit(gw2, p, 65, 70)
	early := w.ask(fsmtest.Doctor, 10, 120, p)

	backlog, err := w.Show(gw1, w.SampleOf(gw1, w.epoch(55), w.Pseudonym(p)))
	must.OK(t, err)
	must.Equal(t, backlog.Base[0].Epoch, w.epoch(20))
	w.commit(gw1, p, 55, 60)
	must.Equal(t, w.openedOf(early, p), [][2]uint64{{w.epoch(5), w.epoch(20)}, {0, w.epoch(70)}})
	must.Equal(t, w.openedOf(w.ask(fsmtest.Doctor, 10, 120, p), p), [][2]uint64{{w.epoch(5), w.epoch(60)}, {0, w.epoch(70)}})
	must.Equal(t, w.State.HeadAt(gw1, w.Pseudonym(p)).Epoch, w.epoch(60))
	must.Equal(t, w.State.HeadAt(gw2, w.Pseudonym(p)).Epoch, w.epoch(70))

	for gateway, minute := range map[string]int{gw1: 75, gw2: 50} {
		s := w.SampleOf(gateway, w.epoch(minute), w.Pseudonym(p))
		s.Previous = 0
		if _, err := w.Show(gateway, s); code(err) != fsm.PolicyRule {
			t.Errorf("%s commits to the other's minute %d: %v, want %s", gateway, minute, err, fsm.PolicyRule)
		}
	}
}

// TestAResetLosesOneStayOnly readmits a patient to her gateway, which then resets her chain.
func TestAResetLosesOneStayOnly(t *testing.T) {
	const p = "p-0001"
	w := newTimedWard(t, fsmtest.Options{Proofs: true}, p)
	w.cutAt(32)
	w.commit(gw1, p, 10)
	w.Discharge(p)
	w.cutAt(62)
	w.Named = []string{p}
	w.Place(p, "gw-1")
	must.Equal(t, w.State.HeadAt(gw1, w.Pseudonym(p)), fsm.Link{})
	w.cutAt(120)
	w.commit(gw1, p, 70)
	reset := w.SampleOf(gw1, w.epoch(90), w.Pseudonym(p))
	reset.Anew = []record.Pseudonym{w.Pseudonym(p)}
	w.Accept(gw1, reset)

	q := w.register(fsmtest.Doctor, fsmtest.Asking(w.Want(fsmtest.Doctor, w.span(0, 120), p), stat.Trend, 0))
	must.Equal(t, w.openedOf(q, p), [][2]uint64{{0, w.epoch(10)}, {0, w.epoch(90)}})
	a := w.AnswerRecord(q.ID, gw1)
	must.Equal(t, len(a.Parts), 2)
	must.OK(t, w.State.CheckAnswer(q, gw1, a))
	must.Equal(t, w.missing(w.answered(q, map[string]*record.Answer{gw1: a}), nil), []string{"p-0001 gw-1 60..90 data_lost"})
	if a.Omissions = nil; code(w.State.CheckAnswer(q, gw1, a)) != fsm.Malformed {
		t.Error("an answer that hides the reset is accepted")
	}
}

// TestNoCommitmentIsAheadOfLedgerTime checks that a stay cannot end before an accepted commitment.
func TestNoCommitmentIsAheadOfLedgerTime(t *testing.T) {
	w := newTimedWard(t, fsmtest.Options{Proofs: true})
	w.cutAt(64)
	w.NowMS = w.unix(71) * 1000
	for minute, want := range map[int]fsm.Code{60: "", 65: fsm.WrongPhase} {
		if _, err := w.Show(gw1, w.SampleRecord(gw1, w.epoch(minute))); code(err) != want {
			t.Errorf("the epoch of minute %d at ledger time 64: %v, want %q", minute, err, want)
		}
	}
}

func TestAnAnswerStatesItsOmissions(t *testing.T) {
	w := movedWard(t, fsmtest.Options{Proofs: true})
	her, other := w.Pseudonym("p-0001"), w.Pseudonym("p-0002")
	q := w.ask(fsmtest.Colleague, 0, 120)
	omit := func(p record.Pseudonym, from, to int, cause record.Cause) func(*record.Answer) {
		return func(a *record.Answer) {
			a.Omissions = []record.Omission{{Patient: p, From: w.unix(from), To: w.unix(to), Cause: cause}}
		}
	}
	silently := func(a *record.Answer) { a.Omissions = nil }
	for name, tt := range map[string]struct {
		lacks []record.Pseudonym
		edit  func(*record.Answer)
		want  fsm.Code
	}{
		"nothing lacks":                 {nil, nil, ""},
		"she is erased":                 {[]record.Pseudonym{her}, nil, ""},
		"she lacks in silence":          {[]record.Pseudonym{her}, silently, fsm.Malformed},
		"all are erased":                {[]record.Pseudonym{her, other}, nil, ""},
		"no data, in silence":           {[]record.Pseudonym{her, other}, silently, fsm.Malformed},
		"no data, one omission for two": {[]record.Pseudonym{her, other}, omit(her, 0, 65, record.CauseErased), fsm.Malformed},
		"a part is not committed":       {nil, omit(her, 30, 65, record.CauseNotCommitted), ""},
		"all of it may be uncommitted":  {nil, omit(her, 0, 65, record.CauseNotCommitted), ""},
		"erased, but opened":            {nil, omit(her, 0, 65, record.CauseErased), fsm.Malformed},
		"beyond her stay":               {nil, omit(her, 30, 70, record.CauseNotCommitted), fsm.Malformed},
		"another gateway's patient":     {nil, omit(w.Pseudonym("p-0005"), 0, 65, record.CauseLost), fsm.Malformed},
		"a count as in version 6":       {nil, func(a *record.Answer) { a.Omitted = 1 }, fsm.Unsupported},
	} {
		a := w.AnswerWithout(q.ID, gw1, record.CauseErased, tt.lacks...)
		if tt.edit != nil {
			tt.edit(a)
		}
		_, _, err := q.ReadAnswer(w.Seal(gw1, a))
		if err == nil {
			err = w.State.CheckAnswer(q, gw1, a)
		}
		if code(err) != tt.want {
			t.Errorf("%s: %v, want %q", name, err, tt.want)
		}
	}
}

// TestATallyListsUnsummedSegments has one of a moved patient's two gateways stay silent.
func TestATallyListsUnsummedSegments(t *testing.T) {
	level.SkipIfQuick(t)
	w := movedWard(t, fsmtest.Options{Proofs: true})
	her := w.Pseudonym("p-0001")
	q := w.ask(fsmtest.Colleague, 0, 120)
	must.Equal(t, len(w.TallyBody(q.ID).Without), 0)
	must.Equal(t, w.Taken(q.ID, w.Replies(q.ID)).Participants(), uint64(6))

	body := w.TallyBody(q.ID, gw2, gw3)
	if want := []record.Gap{{Patient: her, From: w.unix(0), To: w.unix(65)}}; !slices.Equal(body.Without, want) {
		t.Errorf("without %v, want %v", body.Without, want)
	}
	w.Must(w.Verifiers[0], w.TallyOf(body))
	must.Equal(t, w.Restored().ReleasedQueries(0)[0].SummedSpans()[her], []record.Span{w.span(65, 120)})

	q = w.ask(fsmtest.Colleague, 0, 120)
	body = w.TallyBody(q.ID, gw2, gw3)
	body.Without = nil
	w.Must(w.Verifiers[0], w.TallyOf(body))
	if err := w.Query(q.ID).LoadAnswers(w.Replies(q.ID, gw2, gw3)); code(err) != fsm.Malformed {
		t.Errorf("the list of a TALLY that claims both stays: %v, want %s", err, fsm.Malformed)
	}
}

// TestACellCountsAMovedPatientOnce checks a cell in which she has heartbeats at two gateways.
func TestACellCountsAMovedPatientOnce(t *testing.T) {
	level.SkipIfQuick(t)
	for _, proofs := range []bool{false, true} {
		w := newTimedWard(t, fsmtest.Options{Proofs: proofs})
		if w.cutAt(92); proofs {
			w.Sample(w.epoch(10), w.epoch(70))
		}
		w.Place("p-0001", "gw-2")
		if w.cutAt(180); proofs {
			w.Sample(w.epoch(100), w.epoch(130))
		}
		q := w.register(fsmtest.Colleague, fsmtest.Asking(w.Want(fsmtest.Colleague, w.span(0, 180)), stat.Profile, 0b111))
		must.Equal(t, w.TallyBody(q.ID).Cells, []uint64{6, 6, 6})
		must.Equal(t, w.TallyBody(q.ID, gw2, gw3).Cells, []uint64{4, 5, 5})
	}
}
