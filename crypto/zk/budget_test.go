//go:build e2e

package zk

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"statnet/test/must"
)

// Most CPU of verifying, in R: 5 ms alone, 1.2 ms in a batch of 128, statement
// and evaluation included, where R is 157 ms.
const (
	mostVerify = 5.0 / 157
	mostBatch  = 1.2 / 157
)

// evaluationFactor is by how much verifying may cost more in System3, whose verifier evaluates windows.
const evaluationFactor = 1.7

// budgetRounds is how often a circuit is measured before it counts as too dear: a
// neighbour on the machine takes caches and memory from one of the two figures that
// are compared, but not again and again.
const budgetRounds = 8

// TestProofsStayInBudget holds the median of three proofs of each circuit, and
// their verification, against the budgets. Constraints are held by
// TestCircuitsHaveTheDocumentedSize.
func TestProofsStayInBudget(t *testing.T) {
	k := fullKeys(t)
	for _, d := range fullShape.definitions() {
		for round := 1; ; round++ {
			over := overBudget(t, k, d)
			if len(over) == 0 {
				break
			}
			if round == budgetRounds {
				t.Errorf("%s in %d rounds: %v", d.name, round, over)
				break
			}
		}
	}
}

// overBudget measures one circuit relative to R and returns the costs that exceed their budget.
func overBudget(t *testing.T, k *Keys, d definition) (over []string) {
	t.Helper()
	var it Item
	r := reference(t)
	prove := median(t, 3, func() { it = provenSample(t, k, d.name) })
	verify := perCall(t, 10, func() { must.OK(t, k.Verify(it.Statement, it.Proof)) })
	items := slices.Repeat([]Item{it}, 128)
	batch := median(t, 3, func() { wantBad(t, k, items) }) / 128
	factor := 1.0
	if !k.shape.isLegacy() {
		factor = evaluationFactor
	}
	for _, x := range []struct {
		what string
		cost time.Duration
		most float64
	}{
		{"a proof", prove, mostProve[d.name]}, {"verifying one", verify, factor * mostVerify}, {"verifying one of 128", batch, factor * mostBatch},
	} {
		ratio := float64(x.cost) / float64(r)
		t.Logf("%-9s %-20s CPU %8.2f ms, R = %.0f ms, ratio %.4f, budget %.4f", d.name, x.what, float64(x.cost)/1e6, float64(r)/1e6, ratio, x.most)
		if ratio > x.most {
			over = append(over, fmt.Sprintf("%s costs %.4f R, budget %.4f", x.what, ratio, x.most))
		}
	}
	return over
}

// How many times less CPU than with gnark's prover an epoch and a query must cost on any processor. A
// shared Intel Xeon reaches 2.2 and 1.9. BenchmarkProvers gives the figures of a machine.
const (
	leastEpochSpeedup = 1.8
	leastQuerySpeedup = 1.5
)

// TestProverKeepsItsSpeedup measures again, with more turns, before it fails, for the reason given at budgetRounds.
func TestProverKeepsItsSpeedup(t *testing.T) {
	k := fullKeys(t)
	for round := 1; ; round++ {
		epoch, query := speedups(t, k, 2*round-1)
		if epoch >= leastEpochSpeedup && query >= leastQuerySpeedup {
			return
		}
		if round == budgetRounds {
			t.Fatalf("an epoch is %.2f and a query %.2f times cheaper than with gnark, want %.1f and %.1f", epoch, query, leastEpochSpeedup, leastQuerySpeedup)
		}
	}
}
