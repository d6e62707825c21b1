package samples_test

import (
	"crypto/sha256"
	"os"
	"testing"
	"time"

	"statnet/chain/record"
	"statnet/chain/samples"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// BenchmarkDay measures a verifier's storage for 300 gateways with three patients each, at one
// BATCH per epoch. The first of its days is a sixth as long.
func BenchmarkDay(b *testing.B) {
	l := fsmtest.New(b, fsmtest.Options{Proofs: true, Gateways: 300, Patients: 3})
	x, path := begun(b, nil)
	own := map[string][]record.Pseudonym{}
	for _, g := range l.Gateways {
		own[g] = l.Own(g)
	}
	epoch, leaf, took := l.LastEpoch(), uint64(0), time.Duration(0)
	const epochs = 288 / 6
	pack := make([]byte, 3*len(l.Gateways)*record.EpochProofSize)
	for b.Loop() {
		for range epochs {
			epoch++
			var leaves [][]byte
			for _, g := range l.Gateways {
				s := &record.Sample{Epoch: epoch, ProofSystem: l.State.ProofSystem(), Previous: epoch - 1}
				for _, p := range own[g] {
					s.Patients = append(s.Patients, record.Commitment{Patient: p, Commitment: fsmtest.Commitment(p, epoch),
						Proof: sha256.Sum256(p[:]), ProofSize: record.EpochProofSize})
				}
				leaves = append(leaves, l.Seal(g, s))
			}
			list, start := listOf(b, leaves...), time.Now()
			must.OK(b, x.AddAll(samples.Batch{Leaf: leaf + 2, Previous: leaf, List: list, Pack: pack}))
			took, leaf = took+time.Since(start), leaf+2
		}
	}
	info, err := os.Stat(path)
	must.OK(b, err)
	n := float64(b.N * epochs)
	b.ReportMetric(float64(info.Size())/n*288/1e6, "MB/day")
	b.ReportMetric(took.Seconds()*1000/n, "ms/BATCH")
}
