package disclosure

import (
	"math/rand/v2"
	"slices"
	"testing"
)

const epochs, k = 36, 3

// TestNobodyIsGivenAway: whatever is asked, no combination of the answers is about fewer than k
// patients, or nearly so, nor one of the squares about each patient's own mean, which do not add up.
// What may be told passes its own check, also without some of the answers before. Without the rule
// the adversary finds somebody in most worlds.
func TestNobodyIsGivenAway(t *testing.T) {
	const worlds = 100
	opened, shown, without, withAll := 0, 0, 0, 0
	for seed := range uint64(worlds) {
		r := rand.New(rand.NewPCG(seed, 3))
		w := random(r, 8, epochs)
		her, some := listener(k, nobody), listener(k, nobody)
		wanted := curious(r, w, epochs, 20, k)
		var got, squares []Sum
		for i, want := range wanted {
			s, ok := mostOf(want, []Audience{her})
			if !ok {
				continue
			}
			for _, a := range []Audience{her, some} {
				if again, ok := mostOf(s, []Audience{a}); !ok || !same(again, s) {
					t.Fatalf("world %d, question %d: a plan fails its own check", seed, i)
				}
			}
			her.Heard.Add(s)
			if got = append(got, s); r.IntN(2) == 0 {
				some.Heard.Add(s)
			}
			if MayShow(s, []Audience{her}) {
				her.Seen.Add(s)
				squares = append(squares, s)
			}
		}
		opened, shown = opened+len(got), shown+len(squares)
		if len(given(columns(w, wanted, nobody), len(wanted), k)) > 0 {
			without++
		}
		if len(given(columnsOfSquares(w, got, nobody), len(got), k)) > 0 {
			withAll++
		}
		cols := columns(w, got, nobody)
		if bad := given(cols, len(got), k); len(bad) > 0 || nearly(cols, len(got), k) {
			t.Errorf("world %d: %d patients are given away by %d answers", seed, len(bad), len(got))
		}
		if bad := given(columnsOfSquares(w, squares, nobody), len(squares), k); len(bad) > 0 {
			t.Errorf("world %d: squares give %d patients away", seed, len(bad))
		}
	}
	if without < worlds/2 || opened < 10*worlds || shown < 5*worlds || withAll == 0 {
		t.Errorf("%d answers, %d with squares; without the rule somebody is given away in %d of %d worlds, by squares in %d: the test sees too little", opened, shown, without, worlds, withAll)
	}
}

// TestKnownCases are combinations that told an hour of one patient before there was this rule.
func TestKnownCases(t *testing.T) {
	const h = 12
	on := func(ws ...Span) []Span { return ws }
	usual, alone := on(Span{0, 2 * h}), on(Span{0, 3 * h})
	parted := on(Span{0, 2 * h}, Span{3 * h, 4 * h})
	long := on(Span{0, 3 * h})
	for _, tt := range []struct {
		name  string
		worn  [][]Span // by patient
		first []Span   // opened, of everybody
		then  Span
		lacks int // epochs that the second answer leaves out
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
		w := newWorld(worn)
		her := listener(k, nobody)
		var got []Sum
		for _, x := range append(slices.Clone(tt.first), tt.then) {
			want := w.sum(x, w.all()...)
			s, ok := mostOf(want, []Audience{her})
			lacks := want.Epochs() - s.Epochs()
			if !ok || x == tt.then && lacks != tt.lacks || x != tt.then && lacks != 0 {
				t.Errorf("%s: epochs %d to %d: %t, lacks %d epochs, want %d", tt.name, x.From, x.To, ok, lacks, tt.lacks)
			}
			her.Heard.Add(s)
			got = append(got, s)
		}
		if bad := given(columns(w, got, nobody), len(got), k); len(bad) > 0 {
			t.Errorf("%s: gives away %x", tt.name, bad)
		}
	}
}
