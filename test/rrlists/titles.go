package rrlists

import (
	"fmt"
	"math/rand/v2"
	"strings"
)

// Titled returns lists of a resting heart whose title or heading seems to name minutes or hours,
// although their times are seconds.
func Titled() (lists []List) {
	for _, layout := range []struct {
		above string
		row   func(ms, rr int) string
	}{
		{"Baseline 5 min,\ntime,rr", func(ms, rr int) string { return fmt.Sprintf("%.3f,%d", arrival(ms), rr) }},
		{"2 hours after exercise\t\nt\tRR", func(ms, rr int) string { return fmt.Sprintf("%.0f\t%d", arrival(ms), rr) }},
		{"Baseline 5 min\n0.000", func(ms, _ int) string { return fmt.Sprintf("%.3f", float64(ms)/1000) }},
		{"time_hr,hr,rr", func(ms, rr int) string { return fmt.Sprintf("%.3f,%d,%d", arrival(ms), 60_000/rr, rr) }},
	} {
		l, rows := List{Physiology: "rest", Heading: layout.above, Declared: true}, []string{layout.above}
		r, ms := rand.New(rand.NewPCG(1, 67)), 0
		for range 350 {
			rr := 820 + r.IntN(60)
			ms += rr
			l.Intervals, rows = append(l.Intervals, rr), append(rows, layout.row(ms, rr))
		}
		l.Text = strings.Join(rows, "\n") + "\n"
		lists = append(lists, l)
	}
	return lists
}

// arrival returns when a patch that reports once a second tells of a heartbeat, in seconds.
func arrival(ms int) float64 {
	second := ms/1000 + 1
	return float64(second) + float64(second%3)*0.013
}
