package disclosure

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"statnet/chain/record"
)

// reader returns a reader that may query some beds by name, and the ward of 5 and the home of 8 as
// cohorts.
func (w *wearTimes) reader(name string, from, to int) Reader {
	all := w.all()
	return Reader{Name: name, K: k, Cohorts: [][]record.Pseudonym{all[:5], all[:min(8, len(all))]}, KnownBefore: func(p record.Pseudonym) uint64 {
		if i := slices.Index(all, p); i >= from && i < to {
			return record.Always
		}
		return 0
	}}
}

// TestReaders checks that a reader that knows some patients by name cannot isolate others from its
// own results nor, if enough patients are unknown to it, from all results. It also confirms the
// documented limit that colluding readers can.
func TestReaders(t *testing.T) {
	pooled, sawAll := 0, 0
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
		received := map[string][]Sum{}
		var all []Sum
		for _, want := range randomQueries(r, w, epochs, 20, k) {
			by := readers[r.IntN(3)].Name
			to := h.Audiences(by, readers)
			s, ok := planOrRefuse(want, to)
			if !ok {
				continue
			}
			if again, ok := planOrRefuse(s, to); !ok || !same(again, s) {
				t.Fatalf("world %d: a plan fails its own check", seed)
			}
			h.AddResult(by, s, MayReleaseSquares(s, to))
			received[by], all = append(received[by], s), append(all, s)
		}
		for _, x := range readers {
			if bad := isolatedSets(columns(w, received[x.Name], x.KnownBefore), len(received[x.Name]), k); len(bad) > 0 {
				t.Errorf("world %d: %s isolates %x from its own results", seed, x.Name, bad)
			}
			if !x.leavesEnoughUnknown(2 * k) {
				continue
			}
			sawAll++
			if bad := isolatedSets(columns(w, all, x.KnownBefore), len(all), k); len(bad) > 0 {
				t.Errorf("world %d: %s isolates %x from all results", seed, x.Name, bad)
			}
		}
		together := func(p record.Pseudonym) uint64 {
			return max(readers[0].KnownBefore(p), readers[1].KnownBefore(p), readers[2].KnownBefore(p))
		}
		if len(isolatedSets(columns(w, all, together), len(all), k)) > 0 {
			pooled++
		}
	}
	if sawAll < 25 || pooled == 0 {
		t.Errorf("test is too weak: %d readers saw all results, and collusion isolates a patient in %d worlds", sawAll, pooled)
	}
}

// TestSquaresAreRemembered checks that once the squares of all patients are released, those of all
// but one are withheld from every querier.
func TestSquaresAreRemembered(t *testing.T) {
	for _, shown := range []bool{true, false} {
		w := always(8, 288)
		h, readers := NewHistory(), []Reader{w.reader("dr-a", 0, 0), w.reader("dr-b", 0, 0)}
		h.AddResult("dr-a", w.sum(Span{0, 288}, w.all()...), shown)
		for _, r := range readers {
			if got := MayReleaseSquares(w.sum(Span{0, 288}, w.all()[1:]...), h.Audiences(r.Name, readers)); got == shown {
				t.Errorf("squares of all shown: %t; those of all but one to %s: %t", shown, r.Name, got)
			}
		}
	}
}

// TestExposed checks which patients a new right to query by name isolates in earlier results.
func TestExposed(t *testing.T) {
	for named, alone := range [][]int{nil, nil, nil, {3, 4}, {4}, nil} {
		w := always(5, 288)
		h := NewHistory()
		h.AddResult("dr-a", w.sum(Span{0, 100}, w.all()...), false)
		want := []record.Pseudonym(nil)
		for _, i := range alone {
			want = append(want, patient(i))
		}
		r := w.reader("dr-a", 0, named)
		if got := h.releasedTo("dr-a").audience(k, r.KnownBefore).Exposed(); !slices.Equal(got, want) {
			t.Errorf("%d of 5 named: exposed %x, want %x", named, got, want)
		}
	}
}

// TestNobodyChooses checks that the plan is not a subset of patients that a querier could have
// picked.
func TestNobodyChooses(t *testing.T) {
	for _, n := range []int{5, 30} {
		w := always(n, 288)
		h, all := NewHistory(), w.all()
		readers := []Reader{w.reader("dr-a", 0, 0), w.reader("dr-b", 0, 0)}
		day := Span{0, 288}
		everybody := w.sum(day, all...)
		got, ok := planOrRefuse(everybody, h.Audiences("dr-a", readers))
		if !ok || !same(got, everybody) {
			t.Errorf("ward of %d: %d patients of all", n, len(got))
		}
		for _, chosen := range [][]record.Pseudonym{all[:3], all[:n-1], all[:n-2]} {
			if same(got, w.sum(day, chosen...)) {
				t.Errorf("ward of %d: the plan equals a chosen subset of %d patients", n, len(chosen))
			}
		}
		h.AddResult("dr-a", got, true)
		if again, ok := planOrRefuse(everybody, h.Audiences("dr-b", readers)); !ok || len(again) != n {
			t.Errorf("ward of %d: the other doctor gets a result about %d patients", n, len(again))
		}
	}
}
