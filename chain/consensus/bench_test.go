package consensus

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"statnet/chain/record"
	"statnet/test/fsmtest"
)

// BenchmarkSubmit measures throughput with three verifiers on loopback, fsync
// on, CUTs signed, clients at the leader and records of about 1 KB. It reports
// entries/s and the p50 and p99 latency in ms.
func BenchmarkSubmit(b *testing.B) {
	for _, clients := range []int{1, 64, 256} {
		b.Run(fmt.Sprintf("clients=%d", clients), func(b *testing.B) { benchSubmit(b, clients) })
	}
}

// BenchmarkFailover stops leaders without a leadership transfer and measures
// the time to the next acknowledgement. It reports the median and maximum of
// five or more, in seconds.
func BenchmarkFailover(b *testing.B) {
	for _, heartbeat := range []time.Duration{time.Second, 300 * time.Millisecond, 150 * time.Millisecond} {
		b.Run("heartbeat="+heartbeat.String(), func(b *testing.B) { benchFailover(b, heartbeat) })
	}
}

func benchFailover(b *testing.B, heartbeat time.Duration) {
	h := started(b, fsmtest.Options{Verifiers: 3, Quorum: 3}, func(c *Config) { c.Heartbeat = heartbeat })
	day := uint64(1)
	h.write(h.leader(), day)
	var took []time.Duration
	for range max(b.N, 5) {
		old := h.leader()
		next := h.after(old)
		day++
		leaf := h.audit("gateway/gw-1", day)
		start := time.Now()
		h.node(old).stopRaft(false) // as a killed process would: no word to anyone
		h.submit(next, leaf)
		took = append(took, time.Since(start))
		h.stop(old)
		h.start(old)
		h.checkAcked()
	}
	slices.Sort(took)
	b.ReportMetric(took[len(took)/2].Seconds(), "median-s")
	b.ReportMetric(took[len(took)-1].Seconds(), "max-s")
	b.ReportMetric(0, "ns/op")
}

func benchSubmit(b *testing.B, clients int) {
	h := started(b, stormCluster, nil)
	leader := h.node(h.leader())
	h.write(h.leader(), 1<<40)
	leaves := make([][]byte, b.N)
	for i := range leaves {
		leaves[i] = h.filled("gateway/gw-1", uint64(i))
	}
	took := make([]time.Duration, b.N)
	var next atomic.Int64
	var wg sync.WaitGroup
	b.ResetTimer()
	for range clients {
		wg.Go(func() {
			for i := next.Add(1) - 1; i < int64(b.N); i = next.Add(1) - 1 {
				start := time.Now()
				if _, err := leader.Submit(context.Background(), leaves[i]); err != nil {
					b.Error(err)
				}
				took[i] = time.Since(start)
			}
		})
	}
	wg.Wait()
	b.StopTimer()
	slices.Sort(took)
	ms := func(q int) float64 { return float64(took[len(took)*q/100].Microseconds()) / 1000 }
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "entries/s")
	b.ReportMetric(ms(50), "p50-ms")
	b.ReportMetric(ms(99), "p99-ms")
	b.ReportMetric(0, "ns/op")
}

// filled is an ANSWER-sized record, about 1 KB, that looseState takes.
func (h *harness) filled(path string, day uint64) []byte {
	h.t.Helper()
	return h.keys.Seal(path, &record.Evidence{Kind: 1, Accused: path, First: fmt.Appendf(nil, "%d", day), Second: make([]byte, 850)})
}
