package zk

import (
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	groth16 "github.com/consensys/gnark/backend/groth16/bn254"

	"statnet/test/must"
	"statnet/test/testkit"
)

// workload is a true statement of full size, and how many proofs like it a query of three gateways and two servers needs.
type workload struct {
	name     string
	circuit  Circuit
	perQuery int
	draw     func() (Statement, *attempt)
}

func workloads(t testing.TB) []workload {
	sample := func(c Circuit) func() (Statement, *attempt) {
		return func() (Statement, *attempt) { return sampleOf(t, c, fullShape) }
	}
	return []workload{
		{"epoch-sinus", Epoch, 0, func() (Statement, *attempt) { return syntheticEpoch(t, fullShape, 340, 60) }},
		{"epoch-irregular", Epoch, 0, func() (Statement, *attempt) { return syntheticEpoch(t, fullShape, 650, 200) }},
		{"answer4", Answer4, 3, sample(Answer4)},
		{"keyswitch", KeySwitch, 2, sample(KeySwitch)},
	}
}

// proveWithGnark does the work of fa279e18, from the assigned witness to the verified proof.
func proveWithGnark(t testing.TB, k *Keys, c *compiled, pk *groth16.ProvingKey, st Statement, a *attempt) {
	t.Helper()
	public, err := st.bind(k.shape, k.circuits[st.circuit()].vkHash)
	must.OK(t, err)
	for _, mask := range a.masks {
		*mask = *new(fr.Element).MustSetRandom()
	}
	v, err := c.witness(a.assigned, public(nil))
	must.OK(t, err)
	if len(a.masks) > 0 {
		list := c.lists[0].PrivateCommitted
		d0, err := pk.CommitmentKeys[0].Commit(append(pick(append(fr.Vector{fr.One()}, v...), list[:len(list)-1]), fr.Element{}))
		must.OK(t, err)
		gamma := commitmentChallenge(&d0, c.listed(v))
		copy(v, public(&gamma))
	}
	must.OK(t, k.Verify(st, encoded(t, gnarkProof(t, c, pk, v))))
}

// compareProvers returns the median CPU time of gnark's prover and of ours. They take turns, so both see the same machine.
func compareProvers(t testing.TB, k *Keys, w workload, turns int) (gnark, ours time.Duration) {
	t.Helper()
	pk, err := parseProving(testkit.Read(t, filepath.Join(testkit.KeyCache(t), string(w.circuit)+".pk")))
	must.OK(t, err)
	comp := compiledOf(t, w.circuit, fullShape)
	st, a := w.draw()
	var times [2][]time.Duration
	for range turns {
		times[0] = append(times[0], median(t, 1, func() { proveWithGnark(t, k, comp, pk, st, a) }))
		times[1] = append(times[1], median(t, 1, func() {
			_, err := k.prove(t.Context(), st, a)
			must.OK(t, err)
		}))
	}
	slices.Sort(times[0])
	slices.Sort(times[1])
	return times[0][turns/2], times[1][turns/2]
}

// speedups returns the smaller ratio of the two epochs, and that of a query's five proofs.
func speedups(t testing.TB, k *Keys, turns int) (epoch, query float64) {
	t.Helper()
	var epochs []float64
	var gnarkQuery, ourQuery time.Duration
	for _, w := range workloads(t) {
		gnark, ours := compareProvers(t, k, w, turns)
		t.Logf("%-15s CPU with gnark %5d ms, now %4d ms, %.2f times less", w.name, gnark.Milliseconds(), ours.Milliseconds(), float64(gnark)/float64(ours))
		gnarkQuery, ourQuery = gnarkQuery+gnark*time.Duration(w.perQuery), ourQuery+ours*time.Duration(w.perQuery)
		if w.circuit == Epoch {
			epochs = append(epochs, float64(gnark)/float64(ours))
		}
	}
	query = float64(gnarkQuery) / float64(ourQuery)
	t.Logf("%-15s CPU with gnark %5d ms, now %4d ms, %.2f times less", "query", gnarkQuery.Milliseconds(), ourQuery.Milliseconds(), query)
	return slices.Min(epochs), query
}

// BenchmarkProvers compares the two provers by medians of seven. With -tags noavx gnark-crypto does not use
// AVX-512, and with -tags purego no assembly at all, as on a 32-bit Raspberry Pi.
func BenchmarkProvers(b *testing.B) {
	k := fullKeys(b)
	for b.Loop() {
		epoch, query := speedups(b, k, 7)
		b.ReportMetric(epoch, "epoch-speedup")
		b.ReportMetric(query, "query-speedup")
	}
	b.ReportMetric(0, "ns/op")
}
