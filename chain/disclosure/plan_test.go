package disclosure

import (
	"math/rand/v2"
	"slices"
	"testing"

	"statnet/test/level"
)

const epochs, k = 36, 3

// TestNobodyIsGivenAway checks on random queries that no linear combination of the planned sums, or
// of the released squares, isolates or nearly isolates fewer than k patients. A plan must also be
// stable when it is planned again, even against a part of the history. As a control, the adversary
// must succeed in most worlds without disclosure control.
func TestNobodyIsGivenAway(t *testing.T) {
	level.SkipIfQuick(t)
	const worlds = 100
	opened, shown, without, withAll := 0, 0, 0, 0
	for seed := range uint64(worlds) {
		r := rand.New(rand.NewPCG(seed, 3))
		w := random(r, 8, epochs)
		full, partial := newAudience(k, knowsNoPatient), newAudience(k, knowsNoPatient)
		wanted := randomQueries(r, w, epochs, 20, k)
		var got, squares []Sum
		for i, want := range wanted {
			s, ok := planOrRefuse(want, []Audience{full})
			if !ok {
				continue
			}
			for _, a := range []Audience{full, partial} {
				if again, ok := planOrRefuse(s, []Audience{a}); !ok || !same(again, s) {
					t.Fatalf("world %d, query %d: a plan fails its own check", seed, i)
				}
			}
			full.Groups.Add(s)
			if got = append(got, s); r.IntN(2) == 0 {
				partial.Groups.Add(s)
			}
			if MayReleaseSquares(s, []Audience{full}) {
				full.Squares.Add(s)
				squares = append(squares, s)
			}
		}
		opened, shown = opened+len(got), shown+len(squares)
		if len(isolatedSets(columns(w, wanted, knowsNoPatient), len(wanted), k)) > 0 {
			without++
		}
		if len(isolatedSets(columnsOfSquares(w, got, knowsNoPatient), len(got), k)) > 0 {
			withAll++
		}
		cols := columns(w, got, knowsNoPatient)
		if bad := isolatedSets(cols, len(got), k); len(bad) > 0 || nearlyIsolates(cols, len(got), k) {
			t.Errorf("world %d: %d patients are isolated by %d results", seed, len(bad), len(got))
		}
		if bad := isolatedSets(columnsOfSquares(w, squares, knowsNoPatient), len(squares), k); len(bad) > 0 {
			t.Errorf("world %d: squares isolate %d patients", seed, len(bad))
		}
	}
	if without < worlds/2 || opened < 10*worlds || shown < 5*worlds || withAll == 0 {
		t.Errorf("test is too weak: %d results, %d with squares; without the rule the adversary succeeds in %d of %d worlds, by squares in %d", opened, shown, without, worlds, withAll)
	}
}

// TestKnownCases checks sequences of queries that would disclose one hour of one patient without
// disclosure control.
func TestKnownCases(t *testing.T) {
	const h = 12
	on := func(ws ...Span) []Span { return ws }
	usual, alone := on(Span{0, 2 * h}), on(Span{0, 3 * h})
	parted := on(Span{0, 2 * h}, Span{3 * h, 4 * h})
	long := on(Span{0, 3 * h})
	for _, tt := range []struct {
		name  string
		worn  [][]Span // by patient
		first []Span   // windows that were released, about all patients
		then  Span
		lacks int // epochs that the second result suppresses
	}{
		{"an hour of one patient more", [][]Span{usual, usual, usual, usual, usual, alone}, on(Span{0, 2 * h}), Span{0, 3 * h}, h},
		{"a newcomer in an extra hour", [][]Span{usual, usual, usual, usual, usual, on(Span{2 * h, 3 * h})}, on(Span{0, 2 * h}), Span{0, 3 * h}, h},
		{"a profile, then a longer total", [][]Span{usual, usual, usual, usual, usual, alone}, on(Span{0, h}, Span{h, 2 * h}), Span{0, 3 * h}, h},
		{"a part of a closed cell", [][]Span{parted, parted, parted, on(Span{0, 4 * h})}, on(Span{0, h}, Span{h, 2 * h}, Span{3 * h, 4 * h}), Span{0, 3*h - 1}, h - 1},
		{"a ward that grows", [][]Span{long, long, long, long, long, on(Span{2*h + 1, 3 * h})}, on(Span{0, 2 * h}), Span{h, 3 * h}, 0},
	} {
		worn := make([][]bool, len(tt.worn))
		for i, spans := range tt.worn {
			for e := range uint64(4 * h) {
				worn[i] = append(worn[i], slices.ContainsFunc(spans, func(x Span) bool { return x.From <= e && e < x.To }))
			}
		}
		w := newWearTimes(worn)
		full := newAudience(k, knowsNoPatient)
		var got []Sum
		for _, x := range append(slices.Clone(tt.first), tt.then) {
			want := w.sum(x, w.all()...)
			s, ok := planOrRefuse(want, []Audience{full})
			lacks := want.Epochs() - s.Epochs()
			if !ok || x == tt.then && lacks != tt.lacks || x != tt.then && lacks != 0 {
				t.Errorf("%s: epochs %d to %d: %t, lacks %d epochs, want %d", tt.name, x.From, x.To, ok, lacks, tt.lacks)
			}
			full.Groups.Add(s)
			got = append(got, s)
		}
		if bad := isolatedSets(columns(w, got, knowsNoPatient), len(got), k); len(bad) > 0 {
			t.Errorf("%s: isolates %x", tt.name, bad)
		}
	}
}
