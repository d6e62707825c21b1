package ecg

import "testing"

// The cruder detector of the quality check: a slope above the limit is a beat,
// if the last one is more than a quarter of a second ago.
func TestSteepSlopes(t *testing.T) {
	f := newFilter(config(1000).lengths())
	var j qualityCheck
	j.begin(0)
	at := func(n int64, slope int32) {
		f.n = n + 1
		f.d[n&f.mask], f.topD = slope, abs(int64(slope))
		j.put(&f, 1)
	}
	at(900, 5000) // no limit is known yet
	j.limit = 100
	at(1000, 100)  // not above the limit
	at(1001, -101) // the first
	at(1251, 5000) // 250 ms later: the same beat
	at(1252, 101)  // the second
	late := 2*f.k + f.delay
	if got, want := j.steeps.before(1<<40), []int64{1001 - late, 1252 - late}; len(got) != 2 || got[0] != want[0] || got[1] != want[1] {
		t.Errorf("steep slopes at %v, want %v", got, want)
	}
}

// beatsAt fills a list with n beats, every so many samples from the first on.
func beatsAt(first, every int64, n int) (e events) {
	for i := range int64(n) {
		e.add(first + i*every)
	}
	return e
}

func TestSignsOfBadQuality(t *testing.T) {
	f := newFilter(config(1000).lengths())
	for _, tt := range []struct {
		name               string
		beats, steeps      events
		disagree, unlikely bool
	}{
		{"no beats", events{}, events{}, false, false},
		{"the same beats", beatsAt(500, 900, 10), beatsAt(500, 900, 10), false, false},
		{"150 ms apart", beatsAt(500, 900, 10), beatsAt(650, 900, 10), false, false},
		{"151 ms apart", beatsAt(500, 900, 10), beatsAt(651, 900, 10), true, false},
		{"8 of 12 found by both, 80 %", beatsAt(500, 800, 8), beatsAt(500, 800, 12), false, false},
		{"7 of 11 found by both, 78 %", beatsAt(500, 800, 7), beatsAt(500, 800, 11), true, false},
		{"intervals of 300 ms", beatsAt(0, 300, 30), beatsAt(0, 300, 30), false, false},
		{"intervals of 299 ms", beatsAt(0, 299, 30), beatsAt(0, 299, 30), false, true},
		{"intervals of 4500 ms", beatsAt(0, 4500, 3), beatsAt(0, 4500, 3), false, false},
		{"intervals of 4501 ms", beatsAt(0, 4501, 3), beatsAt(0, 4501, 3), false, true},
		{"one beat", beatsAt(0, 1, 1), beatsAt(0, 1, 1), false, false},
		{"behind the window", beatsAt(10_000, 100, 9), events{}, false, false},
	} {
		j := qualityCheck{beats: tt.beats, steeps: tt.steeps}
		if got := j.detectorsDisagree(&f, 10_000); got != tt.disagree {
			t.Errorf("%s: disagrees = %v, want %v", tt.name, got, tt.disagree)
		}
		if got := j.implausibleIntervals(&f, 10_000); got != tt.unlikely {
			t.Errorf("%s: unlikely = %v, want %v", tt.name, got, tt.unlikely)
		}
	}
}

// Kurtosis is n*sum4/sum2^2. Of one pulse of height h in n samples it is n.
func TestKurtosisBelowFiveIsNoise(t *testing.T) {
	for n, want := range map[int64]bool{4: true, 5: false, 6: false} {
		j := qualityCheck{count: n, sum2: 1 << 24, sum4: 1 << 48}
		if got := j.lowKurtosis(); got != want {
			t.Errorf("kurtosis of %d: shapeless = %v, want %v", n, got, want)
		}
	}
	if (&qualityCheck{count: 100}).lowKurtosis() {
		t.Error("a flat signal has no shape to judge, want false")
	}
}
