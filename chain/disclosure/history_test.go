package disclosure

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"statnet/chain/record"
)

// reader may name the patients of some beds, and ask about the ward of 5 and the home of 8.
func (w *world) reader(name string, from, to int) Reader {
	all := w.all()
	return Reader{Name: name, K: k, Cohorts: [][]record.Pseudonym{all[:5], all[:min(8, len(all))]}, Knows: func(p record.Pseudonym) uint64 {
		if i := slices.Index(all, p); i >= from && i < to {
			return record.Always
		}
		return 0
	}}
}

// TestReaders: whoever may name some patients learns of fewer than k others neither from her
// answers nor, if she leaves enough others, from those of all. Readers who pool what they know
// by name do: that is said, not prevented.
func TestReaders(t *testing.T) {
	pooled, heardAll := 0, 0
	for seed := range uint64(75) {
		r := rand.New(rand.NewPCG(seed, 6))
		w := random(r, 8, epochs)
		var readers []Reader
		for i := range 3 {
			from := r.IntN(8)
			beds := [][2]int{{0, 0}, {0, 8}, {from, from + 1 + r.IntN(8-from)}, {6, 8}}[r.IntN(4)]
			readers = append(readers, w.reader(fmt.Sprint("dr-", i), beds[0], beds[1]))
		}
		h := NewHistory()
		told := map[string][]Sum{}
		var all []Sum
		for _, want := range curious(r, w, epochs, 20, k) {
			by := readers[r.IntN(3)].Name
			to := h.Audiences(by, readers)
			s, ok := mostOf(want, to)
			if !ok {
				continue
			}
			if again, ok := mostOf(s, to); !ok || !same(again, s) {
				t.Fatalf("world %d: a plan fails its own check", seed)
			}
			h.Tell(by, s, MayShow(s, to))
			told[by], all = append(told[by], s), append(all, s)
		}
		for _, x := range readers {
			if bad := given(columns(w, told[x.Name], x.Knows), len(told[x.Name]), k); len(bad) > 0 {
				t.Errorf("world %d: %s learns of %x from her own answers", seed, x.Name, bad)
			}
			if !x.hides(2 * k) {
				continue
			}
			heardAll++
			if bad := given(columns(w, all, x.Knows), len(all), k); len(bad) > 0 {
				t.Errorf("world %d: %s learns of %x from all answers", seed, x.Name, bad)
			}
		}
		together := func(p record.Pseudonym) uint64 {
			return max(readers[0].Knows(p), readers[1].Knows(p), readers[2].Knows(p))
		}
		if len(given(columns(w, all, together), len(all), k)) > 0 {
			pooled++
		}
	}
	if heardAll < 25 || pooled == 0 {
		t.Errorf("%d readers heard all answers, in %d worlds pooling gives somebody away: the test sees too little", heardAll, pooled)
	}
}

// TestSquaresAreRemembered: beside those of all, the squares of all but one are hers, whoever asks.
func TestSquaresAreRemembered(t *testing.T) {
	for _, shown := range []bool{true, false} {
		w := always(8, 288)
		h, readers := NewHistory(), []Reader{w.reader("dr-a", 0, 0), w.reader("dr-b", 0, 0)}
		h.Tell("dr-a", w.sum(Span{0, 288}, w.all()...), shown)
		for _, r := range readers {
			if got := MayShow(w.sum(Span{0, 288}, w.all()[1:]...), h.Audiences(r.Name, readers)); got == shown {
				t.Errorf("squares of all shown: %t; those of all but one to %s: %t", shown, r.Name, got)
			}
		}
	}
}

// TestExposed: whom a new right to name others gives away in what was told before.
func TestExposed(t *testing.T) {
	for named, alone := range [][]int{nil, nil, nil, {3, 4}, {4}, nil} {
		w := always(5, 288)
		h := NewHistory()
		h.Tell("dr-a", w.sum(Span{0, 100}, w.all()...), false)
		want := []record.Pseudonym(nil)
		for _, i := range alone {
			want = append(want, patient(i))
		}
		r := w.reader("dr-a", 0, named)
		if got := h.of("dr-a").to(k, r.Knows).Exposed(); !slices.Equal(got, want) {
			t.Errorf("%d of 5 named: %x stand alone, want %x", named, got, want)
		}
	}
}

// TestNobodyChooses whom to leave out: what somebody asks for must be the plan.
func TestNobodyChooses(t *testing.T) {
	for _, n := range []int{5, 30} {
		w := always(n, 288)
		h, all := NewHistory(), w.all()
		readers := []Reader{w.reader("dr-a", 0, 0), w.reader("dr-b", 0, 0)}
		day := Span{0, 288}
		everybody := w.sum(day, all...)
		got, ok := mostOf(everybody, h.Audiences("dr-a", readers))
		if !ok || !same(got, everybody) {
			t.Errorf("ward of %d: %d patients of all", n, len(got))
		}
		for _, chosen := range [][]record.Pseudonym{all[:3], all[:n-1], all[:n-2]} {
			if same(got, w.sum(day, chosen...)) {
				t.Errorf("ward of %d: she may choose %d", n, len(chosen))
			}
		}
		h.Tell("dr-a", got, true)
		if again, ok := mostOf(everybody, h.Audiences("dr-b", readers)); !ok || len(again) != n {
			t.Errorf("ward of %d: the other doctor is told of %d", n, len(again))
		}
	}
}
