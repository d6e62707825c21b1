package fsm_test

import (
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/stat"
	"statnet/test/fsmtest"
)

// varianceOf makes q a variance of RR intervals, with or without all=1.
func varianceOf(q *record.Query, all bool) *record.Query {
	q.Statistic, q.Params = string(stat.Variance), stat.Spec{Statistic: stat.Variance, Signal: stat.RR, All: all}.Params()
	return q
}

// Statnet 0.10 refused the parameter as malformed, and a replay must agree.
func TestProtocol7RefusesAllIntervals(t *testing.T) {
	l := fsmtest.Keyed(t, fsmtest.Options{Protocol: 7, Statistics: "variance, rmssd"})
	refused(t, l, "querier/dr-a", varianceOf(l.QueryRecord(), true), fsm.Malformed, "")
	refused(t, l, "querier/dr-a", varianceOf(l.ByName(l.QueryRecord(), "p-0001"), true), fsm.Malformed, "")
	l.Ask(varianceOf(l.QueryRecord(), false))
}
