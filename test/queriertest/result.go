package queriertest

import (
	"testing"

	"statnet/chain/fsm"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// RunQuery runs a query to its END. The given gateways answer, or all if none is given.
func RunQuery(l *fsmtest.Ledger, gateways ...string) (q *fsm.Query, size uint64) {
	l.T.Helper()
	id := l.Ask(l.QueryRecord())
	list := l.Replies(id, gateways...)
	l.Settle(id, list)
	size, q = l.Finish(id), l.Query(id)
	must.OK(l.T, q.LoadAnswers(list))
	return q, size
}

// Result returns the result of a query about two gateways with two patients each. Each patient
// has one hour of intervals near 800 ms.
func Result(t *testing.T, spec stat.Spec) stat.Result {
	t.Helper()
	r, err := stat.ComputeCohort(spec, Sums(t, spec), 3)
	must.OK(t, err)
	return r
}

// Sums returns the decrypted sums from which [Result] is computed.
func Sums(t *testing.T, spec stat.Spec) stat.Sums {
	t.Helper()
	coeffs := make([]uint32, stat.K)
	for gateway := range 2 {
		var patients []stat.Totals
		for p := range 2 {
			patients = append(patients, OneHour(int32(800+20*gateway+10*p)))
		}
		part, err := stat.EncodeProfile(patients, []stat.CellSums{stat.SumCell(patients)}, spec.Selection())
		must.OK(t, err)
		for i, c := range part {
			coeffs[i] += uint32(c)
		}
	}
	s, err := stat.Decode(coeffs, spec.Selection())
	must.OK(t, err)
	return s
}

// OneHour returns the totals of an hour whose intervals alternate between 16 ms below and above a mean.
func OneHour(around int32) stat.Totals {
	var one stat.Totals
	var prev int32
	for k := range int32(4400) {
		rr := around - 16 + 32*(k%2)
		one.Accept(rr, prev)
		prev = rr
	}
	one.REJ, one.OBS = 12, 3550
	return WithEctopy(one)
}

// WithEctopy returns totals whose sums of all intervals have two more than the accepted ones: 500 ms, and
// then 1100 ms. At least two beats must have been rejected.
func WithEctopy(one stat.Totals) stat.Totals {
	one.All = stat.Moments{N: one.N + 2, S1: one.S1 + 1600, S2: one.S2 + 500*500 + 1100*1100, M: one.M + 1, D2: one.D2 + 600*600}
	return one
}
