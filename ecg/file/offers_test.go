package file

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"statnet/ecg"
	"statnet/ecg/table"
	"statnet/test/must"
)

// TestFurtherIntervalsWithoutAHeading may be decimals, so the user must choose them.
func TestFurtherIntervalsWithoutAHeading(t *testing.T) {
	rr, at := sinusRhythm()
	for name, sizes := range map[string][]int{"a few": {1, 1, 1, 2}, "a third later": {1, 2, 1, 1, 2, 3}, "in all rows": {2}, "late": append(make([]int, 150), 2)} {
		text := "time,hr,rr\n"
		for i, row := 0, 0; i < len(rr); row++ {
			n := min(max(sizes[row%len(sizes)], 1), len(rr)-i)
			text += fmt.Sprint(1772616600+(at[i+n-1]+999)/1000, ",75,", strings.ReplaceAll(strings.Trim(fmt.Sprint(rr[i:i+n]), "[]"), " ", ","), "\n")
			i += n
		}
		_, err := openContent(t, text, Options{})
		ambiguity, ok := errors.AsType[*table.Ambiguity](err)
		if !ok || len(ambiguity.Readings) == 0 {
			t.Fatalf("%s: %v, want a reading", name, err)
		}
		r, err := openContent(t, text, Options{Options: ambiguity.Readings[0].Options})
		must.OK(t, err)
		must.Equal(t, len(r.Warnings), 0)
		var got []int
		must.OK(t, r.Beats(0, func(b ecg.Beat) error { got = append(got, int(b.RR)); return nil }))
		must.Equal(t, got[1:], rr)
	}
}

func TestAReadingThatFailsIsNotOffered(t *testing.T) {
	_, err := openContent(t, strings.Repeat("1000\n", 9000)+"1000\n8l2\n1000\n", Options{})
	ambiguity, ok := errors.AsType[*table.Ambiguity](err)
	if !ok || len(ambiguity.Readings) > 0 || !strings.Contains(err.Error(), "line 9002") {
		t.Errorf("%v with %+v; want no reading, and the faulty line", err, ambiguity)
	}
}

func TestSecondsWithDecimalCommas(t *testing.T) {
	rr, at := sinusRhythm()
	for _, longer := range []int{0, 200} {
		_, err := openContent(t, linesOf("time_ms,rr\n", 200, func(i int) string {
			return fmt.Sprintf("%d,%d,%03d", at[i]+i*longer, (rr[i]+longer)/1000, (rr[i]+longer)%1000)
		}), Options{})
		must.Is(t, err, table.ErrDecimalComma)
	}
}

func TestCountsWithLeadingZerosAreNoDecimals(t *testing.T) {
	uv := synthesiseECG(t, 250, 12)
	wantOutcome(t, linesOf("", len(uv), func(i int) string { return fmt.Sprintf("%d,%04d,%d", i/500%2, 512+uv[i]/4, 4*i) }), "^read: ECG.*column 2.*(warning)?")
}
