package stat

import "testing"

// TestAnUnknownStatisticSelectsNoSums bypasses Validate, as a statistic does that was added to
// [Statistics] and to nothing else.
func TestAnUnknownStatisticSelectsNoSums(t *testing.T) {
	for _, signal := range []Signal{RR, HR} {
		if got := (Spec{Statistic: "skewness", Signal: signal}).components(); got != 0 {
			t.Errorf("skewness of %s selects %#x, want nothing", signal, got)
		}
	}
}

func TestEveryStatisticButTrendSelectsSums(t *testing.T) {
	for _, s := range Statistics() {
		got := Spec{Statistic: s, Signal: RR}.components()
		if want := s != Trend; (got != 0) != want {
			t.Errorf("%s selects %#x, want sums: %t; each statistic needs a case in Spec.components", s, got, want)
		}
	}
}
