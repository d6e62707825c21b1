package years

import (
	"fmt"
	"strings"
	"testing"

	"statnet/chain/record"
	"statnet/test/fsmtest"
)

// TestOldTrendStillCounts follows a trend until it is pruned. Rule P6 and the refusals depend on it, packed or not.
func TestOldTrendStillCounts(t *testing.T) {
	h := newHome(newLedger(t))
	h.Must("operator/op-1", h.Policy(strings.ReplaceAll(h.Document(), "max_repeats: 300", "max_repeats: 2")))
	window := h.last(1)
	id := h.trend(window)
	h.trend(window)
	for day := 1; day <= 92; day++ {
		h.cut(86_400_000)
		if day%10 == 0 {
			h.State.Adopt(h.Restored())
		}
		_, repeat := h.Post(fsmtest.Doctor, h.trendOf(window))
		_, end := h.Post(h.Verifiers[1], h.EndOf(record.EndBody{QueryID: id, Outcome: record.OutcomeNoAnswers}))
		rule, text := "P6", "query is closed"
		if day >= 90 {
			rule = "P4"
		}
		if day > 90 {
			text = "not registered"
		}
		if !strings.Contains(fmt.Sprint(repeat), rule) || !strings.Contains(fmt.Sprint(end), text) {
			t.Fatalf("day %d: %v; %v; want %s and %q", day, repeat, end, rule, text)
		}
	}
}
