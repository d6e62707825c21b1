package fsm_test

import (
	"slices"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// TestBeatlessAndIdleAreKnownSinceProtocol6 checks that version 5 refuses both flags, as its released
// builds do.
func TestBeatlessAndIdleAreKnownSinceProtocol6(t *testing.T) {
	for protocol, want := range map[int]fsm.Code{fsm.TallyVersion: fsm.Unsupported, int(fsm.BeatlessEpochs): ""} {
		l := fsmtest.New(t, fsmtest.Options{Protocol: protocol, Proofs: true})
		last := l.LastEpoch()
		l.Sample(last - 1)
		idle := l.SampleRecord(gw1, last)
		idle.Idle = true
		for _, s := range []*record.Sample{idle, fsmtest.Beatless(l.SampleRecord(gw1, last), 0, 1)} {
			if _, err := l.Show(gw1, s); code(err) != want {
				t.Errorf("rules %d, idle %t: %v, want code %q", protocol, s.Idle, err, want)
			}
		}
	}
}

// TestABeatlessEpochFollowsARecordedOne checks that a beatless epoch must follow a recorded one
// within an hour, and state the true distance.
func TestABeatlessEpochFollowsARecordedOne(t *testing.T) {
	l := withProofs(t)
	recorded := l.LastEpoch() - 20
	if _, err := l.Show(gw1, fsmtest.Beatless(l.SampleRecord(gw1, recorded), 0, 1)); code(err) != fsm.Malformed {
		t.Errorf("a chain that begins with a beatless epoch: %v, want %s", err, fsm.Malformed)
	}
	l.Sample(recorded)
	l.Accept(gw1, fsmtest.Beatless(l.SampleRecord(gw1, recorded+1), 0, 1))
	for _, tt := range []struct {
		name  string
		after uint64 // epochs after the recorded one
		flags []byte
		anew  bool
		code  fsm.Code
	}{
		{"the next epoch", 2, []byte{2, 0}, false, ""},
		{"each patient by her own beats", 2, []byte{2, 1}, false, ""},
		{"the last of the hour, behind a hole", 12, []byte{12, 0}, false, ""},
		{"beyond the hour", 13, []byte{13, 0}, false, fsm.Malformed},
		{"counted from a beatless epoch", 13, []byte{12, 0}, false, fsm.Malformed},
		{"counted from too early", 2, []byte{3, 0}, false, fsm.Malformed},
		{"in a chain that is reset", 2, []byte{2, 0}, true, fsm.Malformed},
		{"flags for one of two patients", 2, []byte{2}, false, fsm.Malformed},
		{"a second encoding of no flags", 2, []byte{0, 0}, false, fsm.Malformed},
	} {
		s := l.SampleRecord(gw1, recorded+tt.after)
		if s.Beatless = tt.flags; tt.anew {
			s.Anew = []record.Pseudonym{s.Patients[0].Patient}
		}
		got := fsm.Malformed // unless it can be encoded
		if _, err := record.Seal(l.State.Origin(), fsmtest.Signer(gw1), s); err == nil {
			_, err = l.Show(gw1, s)
			got = code(err)
		}
		if got != tt.code {
			t.Errorf("%s: got code %q, want %q", tt.name, got, tt.code)
		}
	}
}

// TestAStayCannotBeginBeatless checks that the last recorded epoch of a patient's former stay does not count,
// although it is within the hour.
func TestAStayCannotBeginBeatless(t *testing.T) {
	w := fsmtest.NewWard(fsmtest.Keyed(t, fsmtest.Options{Proofs: true}))
	her := w.Pseudonym("p-0001")
	w.Place("p-0001", "gw-2")
	moved := w.State.StaysOf(her)[1].From / record.WindowGrain
	w.Cut(3600_000)
	w.Accept(gw1, w.SampleOf(gw1, moved-1, her))
	_, err := w.Show(gw2, fsmtest.Beatless(w.SampleOf(gw2, moved, her), 0, 1))
	must.Equal(t, code(err), fsm.Malformed)
	_, err = w.Show(gw2, w.SampleOf(gw2, moved, her))
	must.OK(t, err)
}

// TestBeatlessEpochsCountInTrendsOnly uses a patient whose only epoch in the last hour is
// beatless.
func TestBeatlessEpochsCountInTrendsOnly(t *testing.T) {
	l := fsmtest.Keyed(t, fsmtest.Options{Proofs: true, Statistics: "mean, series, course"})
	last, her := l.LastEpoch(), record.PseudonymOf(l.Cluster.Name, "p-0001")
	l.Sample(last - 14)
	l.SampleBy(l.Gateways[1:], last-5)
	l.Accept(gw1, fsmtest.Beatless(l.SampleRecord(gw1, last-5), slices.Index(l.Own(gw1), her), 9))
	l.Cut(1000)

	q := l.Query(l.Ask(l.QueryRecord()))
	a := l.AnswerRecord(q.ID, gw1)
	if err := l.State.CheckAnswer(q, gw1, a); err != nil || slices.Contains(a.AllPatients(), her) || a.Omitted != 0 {
		t.Errorf("honest answer: %v, with %d patients and %d omitted; want 1 and 0", err, a.Patients(), a.Omitted)
	}
	a.Parts[0].Patients, a.Opened = l.Own(gw1), nil
	for _, p := range l.Own(gw1) {
		a.Opened = append(a.Opened, record.Opened{Start: record.Hash(fsmtest.Commitment(p, last-14)), End: record.Hash(fsmtest.Commitment(p, last-5))})
	}
	if err := l.State.CheckAnswer(q, gw1, a); code(err) != fsm.Malformed {
		t.Errorf("an answer that counts her towards the minimum: %v, want %s", err, fsm.Malformed)
	}

	if got := l.TallyBody(l.Ask(profile(l, 0b110))).Cells; !slices.Equal(got, []uint64{0, 6, 5}) {
		t.Errorf("cells of %v patients, want 0, 6 and 5", got)
	}

	q = l.Query(l.Ask(l.ByName(fsmtest.Asking(l.QueryRecord(), stat.Trend, 0), "p-0001")))
	links := l.State.Links(q, l.State.Bounds(q, q.Segments())[0])
	if err := l.State.CheckAnswer(q, gw1, l.AnswerRecord(q.ID, gw1)); err != nil || len(links) != 2 {
		t.Errorf("trend: %v, %d commitments; want the one before the window and the beatless one", err, len(links))
	}
}
