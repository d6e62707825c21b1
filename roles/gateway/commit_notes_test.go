package gateway

import (
	"errors"
	"reflect"
	"testing"

	bolt "go.etcd.io/bbolt"

	"statnet/chain/course"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/crypto/zk"
	"statnet/ecg/event"
	"statnet/ecg/strip"
	"statnet/store"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// rhoOf returns the blinding value of the patient's committed state for an epoch.
func (w *gatewayUnderTest) rhoOf(t *testing.T, k int64) [20]byte {
	t.Helper()
	c, ok, err := w.Store.Commitment("p-0001", k)
	if err != nil || !ok {
		t.Fatal(ok, err)
	}
	s, err := openState(c)
	must.OK(t, err)
	return s.Rho
}

// TestKilledBeforeTheCommitment checks that a gateway stopped while proving makes the same
// commitment after a restart, and that the commitment binds its notes.
func TestKilledBeforeTheCommitment(t *testing.T) {
	w := newCommitWorld(t)
	w.open(t)
	first := map[record.Pseudonym][32]byte{}
	w.rec.onEpoch = func(s zk.EpochStatement) error { first[s.Pseudonym] = s.ComNew; return errDown }
	w.prove(t)
	w.open(t)
	if _, ok, err := w.Store.Commitment("p-0001", firstEpoch); ok || err != nil {
		t.Fatalf("committed already: %t, %v", ok, err)
	}
	w.rec.onEpoch = func(s zk.EpochStatement) error {
		if s.ComNew != first[s.Pseudonym] {
			t.Errorf("commits to %x, before it was stopped to %x", s.ComNew, first[s.Pseudonym])
		}
		return nil
	}
	if k := w.prove(t); k != firstEpoch {
		t.Fatalf("epoch %d, want the first", k-firstEpoch)
	}
	notes, ok, err := w.Store.Notes("p-0001", firstEpoch)
	if rho := w.rhoOf(t, firstEpoch); err != nil || !ok || rho != notes.Rho() {
		t.Errorf("the notes give %x, the commitment has %x (%t, %v)", notes.Rho(), rho, ok, err)
	}
}

// TestNotesFollowTheProtocol analyses three epochs under protocol version 5, and commits them under
// versions 5, 6 and 7. A patient trend opens each with the events that its version has.
func TestNotesFollowTheProtocol(t *testing.T) {
	af := func(k int64) []event.Event {
		return []event.Event{{Kind: event.AtrialFibrillation, From: k * 300e6, To: k*300e6 + 40e6}}
	}
	for scope, underVersion6 := range map[event.Scope]*event.Summary{event.WholeECG: {VentricularBeats: 2}, event.IntervalsOnly: nil} {
		l := fsmtest.New(t, fsmtest.Options{Proofs: true, Patients: 1, Statistics: "course", Protocol: fsm.TallyVersion})
		l.Keygen()
		w := newCommitWorldOf(t, l, []string{patient}, func(w *gatewayUnderTest) {
			st, b := w.openStore(t), store.PatientBatch{}
			for k := int64(firstEpoch); k < firstEpoch+3; k++ {
				b.Traces = append(b.Traces, strip.Trace{Epoch: k, Found: &event.Epoch{Number: k, Scope: scope, Events: af(k), VentricularBeats: []int64{1, 2}}})
			}
			_, err := st.Append(store.Batch{patient: b})
			must.OK(t, errors.Join(err, st.Close()))
		})
		w.open(t)
		w.accept(t, 1)
		w.ledger.change(func() {
			l.Must(l.Verifiers[0], l.Roster(record.RosterBody{Kind: record.RosterProtocol, Rules: fsm.NotesV2.Since()}))
		})
		w.accept(t, 1)
		w.upgrade()
		w.accept(t, 1)
		var key *course.Key
		w.ask(firstEpoch, func(q *record.Query) { key = askCourse(w, q) })
		a, err := w.judged(t)
		if err != nil || a.Declined() {
			t.Fatalf("answer %+v: %v", a, err)
		}
		c := w.opened(t, key, a)
		if c.Chain().Digest() != a.Parts[0].Proof || len(c.Points) != 4 {
			t.Fatalf("%d states, which open other commitments than the ANSWER names", len(c.Points))
		}
		whole := &event.Summary{Scope: scope, Events: af(firstEpoch + 2), VentricularBeats: 2}
		whole.Totals[event.AtrialFibrillation] = event.Total{Count: 1, Seconds: 40}
		for i, want := range []*event.Summary{nil, underVersion6, whole} {
			if got := c.Epochs()[i].ECG; !reflect.DeepEqual(got, want) || c.Points[i+1].Notes.R == [16]byte{} {
				t.Errorf("scope %d, epoch %d: events %+v, want notes with %+v", scope, i, got, want)
			}
		}
	}
}

// TestEpochsWithoutNotes checks that epochs whose notes are missing or damaged are committed
// with a random blinding value.
func TestEpochsWithoutNotes(t *testing.T) {
	for name, change := range map[string]func(*gatewayUnderTest){
		"of an earlier build": func(w *gatewayUnderTest) {
			w.edit(t, patient, func(p *bolt.Bucket) error { return p.DeleteBucket([]byte("notes")) })
		},
		"damaged": func(w *gatewayUnderTest) { w.damage(t, patient, "notes") },
	} {
		w := newCommitWorld(t)
		change(w)
		w.open(t)
		w.prove(t)
		w.prove(t)
		if a, b := w.rhoOf(t, firstEpoch), w.rhoOf(t, firstEpoch+1); a == b || a == [20]byte{} {
			t.Errorf("%s: two epochs are hidden by %x and %x", name, a, b)
		}
		if _, ok, err := w.Store.Notes("p-0001", firstEpoch); ok || err != nil && !store.IsUnreadable(err) {
			t.Errorf("%s: notes are there, %v", name, err)
		}
	}
}
