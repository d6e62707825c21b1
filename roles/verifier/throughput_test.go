//go:build linux && !race && !386

package verifier

import (
	"fmt"
	"sync"
	"syscall"
	"testing"
	"time"

	"statnet/chain/answers"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/crypto/zk"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// gateways is how many gateways have real answers, of four patients each. More are the same
// ones again.
const gateways = 6

// BenchmarkAnswers measures one verifier's throughput from submitted bytes to the sum: reading,
// parsing, building statements from the ledger, batch verification and addition. It excludes the
// network, the disk and the gateways' time. Making the real answers first takes ten seconds of CPU.
//
//	go test -tags long -run '^$' -bench Answers -benchtime 1x ./roles/verifier
func BenchmarkAnswers(b *testing.B) {
	level.SkipUnlessLong(b, "real proofs")
	r := newRealBench(b, fsmtest.Options{Proofs: true, MinCohort: 1, Gateways: gateways, Patients: 4}, zk.Answer4)
	r.keygen(b, nil)
	r.l.Confirm()
	last := r.l.LastEpoch()
	for _, gw := range r.l.Gateways {
		r.claim(gw, last)
	}
	r.l.Cut(1000)
	id := r.l.Ask(r.l.QueryRecord())
	_, box, err := r.findOpenQuery(id)
	must.OK(b, err)
	var all []answers.Item
	for _, gw := range r.l.Gateways {
		all = append(all, r.answerOf(id, gw))
	}
	for _, n := range []int{1, 10, 100, 300} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			start, times := cpuTime(b), b.N*max(1, 100/n) // few answers take less than a clock can tell
			for range times {
				var work sync.WaitGroup
				for i := range n {
					work.Go(func() {
						item := all[i%len(all)]
						gateway, rec, err := box.q.ReadAnswer(item.Leaf)
						a := &reply{record: rec}
						if err == nil {
							err = box.validateAnswer(b.Context(), gateway, a, item)
						}
						if err != nil || a.code != record.CodeValid {
							b.Errorf("answer of %s: %s %q, %v", gateway, a.code, a.text, err)
						}
					})
				}
				work.Wait()
				sum := orFatal(r.HE.NewSum(box.q.KeyGeneration, fsm.K))(b)
				for i := range n {
					must.OK(b, sum.AddEncoded(all[i%len(all)].Blobs[0]))
				}
			}
			b.ReportMetric(float64((cpuTime(b)-start).Microseconds())/1000/float64(times*n), "CPU-ms/answer")
			b.ReportMetric(0, "ns/op")
		})
	}
}

// claim logs a SAMPLE with fake proofs, because only its commitments matter here.
func (b *realProver) claim(gateway string, epoch uint64) {
	s := b.l.SampleRecord(gateway, epoch)
	for i := range s.Patients {
		c := &s.Patients[i]
		state := orFatal(zk.State{}.Apply(zk.EpochInput{Epoch: uint32(epoch), Observed: 300, Beats: []zk.Beat{{RR: uint16(800 + 10*i), Gap: epoch*300_000 + 2000}}}))(b.t)
		com := state.Commit()
		c.Commitment = com[:]
		b.states[c.Patient] = []zk.State{state}
	}
	b.l.Accept(gateway, s)
}

func cpuTime(t testing.TB) time.Duration {
	t.Helper()
	var u syscall.Rusage
	must.OK(t, syscall.Getrusage(syscall.RUSAGE_SELF, &u))
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
