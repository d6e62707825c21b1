package fsm_test

import (
	"fmt"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// BenchmarkStep applies whole queries. One operation is one record, and signature verification
// dominates it.
func BenchmarkStep(b *testing.B) {
	l := fsmtest.Keyed(b, fsmtest.Options{})
	for range 20 {
		l.Run(l.QueryRecord())
	}
	cmds := make([][]byte, len(l.Leaves))
	for i, leaf := range l.Leaves {
		cmds[i], _ = record.Command(leaf)
	}
	b.ResetTimer()
	for i := 0; i < b.N; {
		s := fsm.New(l.Cluster)
		for j := 0; j < len(cmds) && i < b.N; j++ {
			_, err := s.Step(uint64(j), cmds[j])
			must.OK(b, err)
			i++
		}
	}
}

// BenchmarkPlanFor authorises a query again, as every server and gateway does before it acts.
func BenchmarkPlanFor(b *testing.B) {
	for _, gateways := range []int{10, 1000} {
		b.Run(fmt.Sprint(gateways), func(b *testing.B) {
			l := fsmtest.Keyed(b, fsmtest.Options{Gateways: gateways})
			q := l.Query(l.Ask(l.QueryRecord()))
			for b.Loop() {
				_, err := q.PlanFor(l.Cluster)
				must.OK(b, err)
			}
		})
	}
}

// BenchmarkRestore restores a ward of seven patients, in which a result was released during each admission.
func BenchmarkRestore(b *testing.B) {
	for _, admissions := range []int{1, 10, 100} {
		b.Run(fmt.Sprint(admissions), func(b *testing.B) {
			w := newTimedWard(b, fsmtest.Options{})
			for i := range admissions {
				delete(w.At, fmt.Sprintf("p-%04d", 99+i))
				w.Place(fmt.Sprintf("p-%04d", 100+i), "gw-1")
				w.cutAt((i + 1) * 24 * 60)
				w.Run(w.Want(fsmtest.Doctor, w.span(i*24*60, (i+1)*24*60)))
			}
			snap, err := w.State.Snapshot()
			must.OK(b, err)
			for b.Loop() {
				_, err := fsm.Restore(w.Cluster, snap, w.LeafAt)
				must.OK(b, err)
			}
			b.ReportMetric(float64(len(snap)), "snapshot-bytes")
		})
	}
}
