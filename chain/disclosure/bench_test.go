package disclosure

import (
	"math/rand/v2"
	"testing"

	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// BenchmarkLedger plans a day's query about 300 patients with proofs, as a verifier does: it reads
// their recorded epochs from its disk. The two days before were released. "after a start" is the
// first query after the verifier has started, for which it reads the history, too.
func BenchmarkLedger(b *testing.B) {
	c := newCluster(b, fsmtest.Options{Proofs: true, Gateways: 100, Patients: 3})
	for range 2 {
		for range 288 {
			c.Cut(300_000)
			var all []*record.Sample
			for _, g := range c.Gateways {
				all = append(all, c.SampleOf(g, c.NowMS/300_000-1, c.Own(g)...))
			}
			c.Batch(c.Gateways, all...)
		}
		c.Cut(1000)
		if q, err := c.ask(doctor, c.want(24, 0, mean()), c.Gateways...); err != nil || !q.Outcome.Opened() {
			b.Fatalf("%v, %v", q, err)
		}
	}
	benchmarkPlan(b, c, "23 hours", func() error { _, err := c.plan(colleague, c.want(23, 0, mean()), nil); return err })
}

// BenchmarkLongHistory plans the second attempt of queries about 300 patients without proofs, on a ledger
// that has released a variance on each of 455 days. Each patch comes off three times a day.
func BenchmarkLongHistory(b *testing.B) {
	const days = 455
	c := newCluster(b, fsmtest.Options{Gateways: 150, Patients: 2})
	c.Cut(oneDay - c.NowMS%oneDay)
	r, begin, worn := rand.New(rand.NewPCG(1, 1)), c.NowMS/300_000, map[record.Pseudonym][]bool{}
	for _, p := range c.Cohort("ward-a") {
		for on := true; len(worn[p]) < days*288; on = !on {
			for range map[bool]int{true: 1 + r.IntN(160), false: 1 + r.IntN(30)}[on] {
				worn[p] = append(worn[p], on)
			}
		}
	}
	c.Worn = func(p record.Pseudonym, e uint64) bool { return worn[p][e-begin] }
	var daily outcomes
	for range days {
		c.Cut(oneDay)
		c.count(&daily, doctor, c.want(24, 0, variance()), c.Gateways...)
	}
	b.Log(&daily)
	for name, hours := range map[string]int{"23 hours": 23, "455 days": days*24 - 1} {
		want := c.want(hours, 0, variance())
		q, err := c.register(colleague, want, nil)
		must.OK(b, err)
		first := c.Taken(q.ID, c.Replies(q.ID))
		c.Finish(q.ID)
		benchmarkPlan(b, c, name, func() error { _, err := c.plan(colleague, want, first); return err })
	}
}

func benchmarkPlan(b *testing.B, c *cluster, name string, plan func() error) {
	b.Helper()
	for _, restart := range []bool{false, true} {
		b.Run(name+map[bool]string{true: " after a start"}[restart], func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				if restart {
					c.planner = NewPlanner(c.Index)
				}
				must.OK(b, plan())
			}
		})
	}
}
