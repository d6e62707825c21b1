package fsm_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/fxamacker/cbor/v2"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// watched returns a ward with the rounds of a watch about two patients in turn, and the ids of those trends. The next
// day has begun, so the state has packed them. The policy allows each query twice.
func watched(t *testing.T, rounds int) (l *fsmtest.Ward, ids []record.Hash) {
	t.Helper()
	l = fsmtest.NewWard(fsmtest.Keyed(t, fsmtest.Options{}))
	l.State.SetLeaves(l.LeafAt)
	l.Named = []string{"p-0001", "p-0002"}
	l.Must("operator/op-1", l.Policy(strings.ReplaceAll(l.Document(), "max_repeats: 300", "max_repeats: 2")))
	for i := range rounds {
		l.Cut(300_000)
		end := l.LastEpoch() * record.WindowGrain
		id := l.Ask(trendOf(l, record.Span{From: end - 3600, To: end}, l.Named[i%2]))
		l.Settle(id, l.Replies(id))
		ids = append(ids, id)
	}
	l.Cut(oneDay)
	return l, ids
}

func trendOf(l *fsmtest.Ward, window record.Span, patient string) *record.Query {
	return fsmtest.Asking(l.Want(fsmtest.Doctor, window, patient), stat.Trend, 0)
}

// whole returns the state of l without an archive, which packs nothing.
func whole(t *testing.T, l *fsmtest.Ward) *fsm.State {
	t.Helper()
	s := fsm.New(l.Cluster)
	s.AssumeCheckpointed("")
	fold(t, s, l.Leaves...)
	return s
}

// nextDay returns the CUT that ends another day.
func nextDay(l *fsmtest.Ward) []byte {
	cut := l.Cut(oneDay)
	return l.Leaves[cut]
}

func snapshotOf(t *testing.T, s *fsm.State) []byte {
	t.Helper()
	snap, err := s.Snapshot()
	must.OK(t, err)
	return snap
}

func TestPackingLosesNothing(t *testing.T) {
	l, ids := watched(t, 6)
	want := whole(t, l)
	for name, s := range map[string]*fsm.State{"running": l.State, "restored": l.Restored()} {
		if trends, shapes := s.Packed(); trends != len(ids) || shapes != 2 {
			t.Errorf("%s: %d packed trends of %d shapes, want %d of 2", name, trends, shapes, len(ids))
		}
		must.Equal(t, s.Digest(), want.Digest())
		must.Equal(t, s.HasAnswered("gateway/gw-1"), true)
		for _, id := range ids {
			q, _ := s.Query(id)
			was, _ := want.Query(id)
			if len(q.Segments()) == 0 || !slices.Equal(q.Segments(), was.Segments()) { // these need the trend's policy
				t.Errorf("%s: segments %v, want %v", name, q.Segments(), was.Segments())
			}
		}
	}
}

// TestPackedTrendsExpire follows a state that was adopted by an owner without an archive.
func TestPackedTrendsExpire(t *testing.T) {
	level.SkipIfQuick(t)
	l, ids := watched(t, 2)
	s := fsm.New(l.Cluster)
	s.Adopt(l.Restored())
	for range 88 {
		fold(t, s, nextDay(l))
	}
	if q, ok := s.Query(ids[0]); !ok || len(q.Segments()) == 0 {
		t.Fatal("a trend or its policy is lost before its 90 days are over")
	}
	for range 2 {
		fold(t, s, nextDay(l))
	}
	if trends, shapes := s.Packed(); trends != 0 || shapes != 0 {
		t.Errorf("%d packed trends and %d shapes are left", trends, shapes)
	}
	must.Equal(t, s.Digest(), whole(t, l).Digest())
}

func TestAPackedTrendIsClosedAndCountsAsARepeat(t *testing.T) {
	l, ids := watched(t, 1)
	refused(t, l.Ledger, "verifier/v2", l.EndOf(record.EndBody{QueryID: ids[0], Outcome: record.OutcomeNoAnswers}), fsm.Late, "")
	window := l.Query(ids[0]).Record.Window()
	for _, patient := range []string{"p-0001", "p-0002", "p-0002"} {
		l.Ask(trendOf(l, window, patient))
	}
	refused(t, l.Ledger, fsmtest.Doctor, trendOf(l, window, "p-0001"), fsm.PolicyRule, "P6")
}

// TestSnapshotFormats checks that format 5 is written, and that format 4 is still read. Without
// format 4, an update would apply every leaf again.
func TestSnapshotFormats(t *testing.T) {
	l, _ := watched(t, 2)
	var stored struct {
		_      struct{} `cbor:",toarray"`
		Format uint64
		Data   cbor.RawMessage
	}
	must.OK(t, cbor.Unmarshal(snapshotOf(t, l.State), &stored))
	must.Equal(t, stored.Format, 5)

	must.OK(t, cbor.Unmarshal(snapshotOf(t, whole(t, l)), &stored))
	stored.Format = 4
	snap, err := cbor.Marshal(stored)
	must.OK(t, err)
	s, err := fsm.Restore(l.Cluster, snap, l.LeafAt)
	must.OK(t, err)
	fold(t, s, nextDay(l))
	if trends, _ := s.Packed(); trends != 2 || s.Digest() != l.State.Digest() {
		t.Errorf("a day after format 4 was read, the state has %d packed trends, or another digest; want 2", trends)
	}
}

func TestASumDependsOnNoListOfATrend(t *testing.T) {
	l, ids := watched(t, 2)
	for _, s := range []*fsm.State{l.State, whole(t, l)} {
		must.Equal(t, len(s.AnswerLists(l.Query(ids[0]).KeyGeneration, s.Size(), 0)), 0)
	}
}
