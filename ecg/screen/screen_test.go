package screen

import "testing"

// feed puts the same interval n times.
func feed(c *Counter, rr int32, n int) {
	for range n {
		c.Put(rr)
	}
}

// The sum of ten intervals decides, to the millisecond, and a gap resets it.
func TestPaceAtItsEdges(t *testing.T) {
	for _, tt := range []struct {
		name         string
		rr           int32 // n times
		n            int
		last         int32
		tachy, brady uint64
	}{
		{"nine fast intervals decide nothing", 500, 8, 500, 0, 0},
		{"ten do", 500, 9, 500, 1, 0},
		{"600 ms is exactly 100 a minute: not fast", 600, 49, 600, 0, 0},
		{"599 ms is", 599, 10, 599, 2, 0},
		{"so is one of 599 ms in ten", 600, 9, 599, 1, 0},
		{"1200 ms is exactly 50 a minute: not slow", 1200, 49, 1200, 0, 0},
		{"1201 ms is", 1201, 11, 1201, 0, 3},
		{"so is one of 1201 ms in ten", 1200, 9, 1201, 0, 1},
	} {
		var used Counter
		feed(&used, 800, 13)
		used.Gap()
		for when, c := range map[string]*Counter{"at the start": {}, "after a gap": &used} {
			feed(c, tt.rr, tt.n)
			c.Put(tt.last)
			if got := c.Counts(); got.Tachycardia != tt.tachy || got.Bradycardia != tt.brady {
				t.Errorf("%s, %s: %d fast, %d slow, want %d, %d", tt.name, when, got.Tachycardia, got.Bradycardia, tt.tachy, tt.brady)
			}
		}
	}
}

func TestSumsTakeIntervalsUpToTwelveDays(t *testing.T) {
	var s Sums
	for _, x := range [][2]int32{{maxSum, maxSum}, {maxSum, maxSum + 1}, {maxSum + 1, 0}, {0, 800}, {-1, 800}} {
		s.Put(x[0], x[1])
	}
	if s.N != 2 || s.M != 1 || s.S1 != 2<<30 {
		t.Errorf("sums = %+v, want two intervals and one pair", s)
	}
}

func TestRunsAndWindowsEndAtGapsAndRange(t *testing.T) {
	for name, cut := range map[string]func(*Counter){
		"gap":       (*Counter).Gap,
		"too short": func(c *Counter) { c.Put(MinRR - 1) },
		"too long":  func(c *Counter) { c.Put(MaxRR + 1) },
	} {
		c := new(Counter)
		feed(c, 800, Window-1)
		cut(c)
		feed(c, 500, 9) // with one of the 800 they would be fast
		if got := c.Counts(); got.Windows != 0 || got.Tachycardia != 0 {
			t.Errorf("%s: %+v, want no window and no fast run", name, got)
		}
		feed(c, 800, Window-9)
		if got := c.Counts(); got.Windows != 1 {
			t.Errorf("%s: %d windows, want one of its own", name, got.Windows)
		}
	}
}

// A window with so many differences just over 6.25 % of its median, 800 ms.
func TestIrregularityAtItsEdges(t *testing.T) {
	for _, tt := range []struct {
		name  string
		step  int32
		jumps int
		want  bool
	}{
		{"50 ms of 800 is exactly 6.25 %: no difference", 50, 127, false},
		{"51 ms is one, 73 of them are irregular", 51, 73, true},
		{"72 are not", 51, 72, false},
	} {
		c := new(Counter)
		for i := range Window {
			rr := int32(800)
			if i >= Window-tt.jumps && (i-Window+tt.jumps)%2 == 0 {
				rr -= tt.step // alternating at the end, so that the median stays 800
			}
			c.Put(rr)
		}
		if irregular := c.Counts().Irregular == 1; irregular != tt.want {
			t.Errorf("%s: irregular = %v, want %v (%d differences)", tt.name, irregular, tt.want, c.Counts().Largest)
		}
	}
}

func TestDerivedFiguresAreAbsentWithoutDivisor(t *testing.T) {
	var s Sums
	if d := s.Derive(); d != (Derived{}) {
		t.Errorf("figures of nothing = %+v, want all absent", d)
	}
	s.Put(800, 0)
	if d := s.Derive(); d.MeanRR == nil || *d.MeanRR != 800 || *d.MeanHR != 75 || d.Variance != nil || d.RMSSD != nil || d.PNN50 != nil {
		t.Errorf("figures of one interval = %+v, want mean and rate only", d)
	}
	s.Put(850, 800)
	if d := s.Derive(); *d.Variance != 1250 || *d.RMSSD != 50 || *d.PNN50 != 0 {
		t.Errorf("variance %v, RMSSD %v, pNN50 %v, want 1250, 50, 0: 50 ms is not above 50", *d.Variance, *d.RMSSD, *d.PNN50)
	}
}

// The pooled row of all 48 records: large sums keep every digit.
func TestPooledVector(t *testing.T) {
	d := Sums{N: 82809, S1: 66375764, S2: 56528846236, M: 78364, D2: 711801965, NN50: 16738}.Derive()
	for _, tt := range []struct {
		name      string
		got, want float64
	}{{"mean", *d.MeanRR, 801.5525}, {"variance", *d.Variance, 40155.3502}, {"RMSSD", *d.RMSSD, 95.3062}} {
		if diff := tt.got - tt.want; diff > 5e-5 || diff < -5e-5 {
			t.Errorf("%s = %.6f, want %.4f", tt.name, tt.got, tt.want)
		}
	}
}

// TestLargestCount keeps the most differences of any window.
func TestLargestCount(t *testing.T) {
	c := new(Counter)
	for _, jumps := range []int{3, 9, 5} {
		for i := range Window {
			rr := int32(800)
			if i > 0 && i <= jumps && i%2 == 1 {
				rr = 900
			}
			c.Put(rr)
		}
	}
	// 900 at 1, 3, 5, 7 and 9: each there and back.
	if got := c.Counts(); got.Largest != 10 || got.Windows != 3 || got.Irregular != 0 {
		t.Errorf("counts %+v, want 10 differences at most", got)
	}
}

// TestDerivedFigures of 800, 860, 800: mean 820, squares 1200 over 2, differences of 60.
func TestDerivedFigures(t *testing.T) {
	var s Sums
	s.Put(800, 0)
	s.Put(860, 800)
	s.Put(800, 860)
	d := s.Derive()
	for _, tt := range []struct {
		name string
		got  *float64
		want float64
	}{{"mean", d.MeanRR, 820}, {"rate", d.MeanHR, 73.170731707}, {"variance", d.Variance, 1200}, {"SDNN", d.SDNN, 34.641016151}, {"CV", d.CV, 0.042245141},
		{"RMSSD", d.RMSSD, 60}, {"pNN50", d.PNN50, 1}, {"nRMSSD", d.NRMSSD, 0.073170731}} {
		if tt.got == nil || *tt.got < tt.want-1e-8 || *tt.got > tt.want+1e-8 {
			t.Errorf("%s = %v, want %g", tt.name, tt.got, tt.want)
		}
	}
}
