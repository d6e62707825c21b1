package oracle

import (
	"encoding/binary"
	"maps"
	"slices"
)

// prime is the modulus of the adversary's arithmetic.
const prime = 1<<31 - 1

// spareSolutions is how many more solutions the adversary draws than a pair of patients has unknowns. They
// are then dependent by chance with a probability of about prime^-3.
const spareSolutions = 2

// Attack is the outcome of [Differencing].
type Attack struct {
	Unknowns, Rank int
	Targets        int      // patients in any result
	Isolated       []string // sorted
}

// Differencing treats results as linear equations in the recordings that they cover. It finds every patient
// for whom some linear combination of the results is about her alone, or about her and one other patient.
//
// A linear form is such a combination exactly if it is zero on every solution of the homogeneous system. The
// adversary therefore draws random solutions, and looks for one or two patients whose unknowns are linearly
// dependent across them.
func Differencing(results [][]*Recording, random func() uint64) Attack {
	rows, owners := equations(results)
	pivots := eliminate(rows)
	count := map[string]int{}
	most := 0
	for _, p := range owners {
		count[p]++
		most = max(most, count[p])
	}
	values := map[string][][]uint64{} // by patient: each of her unknowns in all solutions
	for j, v := range solutions(rows, pivots, len(owners), 2*most+spareSolutions, random) {
		values[owners[j]] = append(values[owners[j]], v)
	}
	return Attack{Unknowns: len(owners), Rank: len(pivots), Targets: len(count), Isolated: isolated(values)}
}

// isolated returns the patients whose unknowns are dependent, alone or only together with those of one other.
func isolated(values map[string][][]uint64) (found []string) {
	patients, basis := slices.Sorted(maps.Keys(values)), map[string][][]uint64{}
	for _, p := range patients {
		if basis[p] = values[p][:len(eliminate(values[p]))]; len(basis[p]) < len(values[p]) {
			found = append(found, p)
		}
	}
	for i, a := range patients {
		for _, b := range patients[:i] {
			var both [][]uint64
			for _, v := range slices.Concat(basis[a], basis[b]) {
				both = append(both, slices.Clone(v))
			}
			if len(eliminate(both)) < len(both) {
				found = append(found, a, b)
			}
		}
	}
	slices.Sort(found)
	return slices.Compact(found)
}

// equations returns one row for each result, and the patient of each column. A patient's recordings that
// lie in exactly the same results share a column.
func equations(results [][]*Recording) (rows [][]uint64, owners []string) {
	in := map[*Recording][]byte{}
	for i, result := range results {
		for _, r := range result {
			in[r] = binary.AppendUvarint(in[r], uint64(i))
		}
	}
	columns, column := map[[2]string]int{}, map[*Recording]int{}
	for _, r := range slices.Concat(results...) {
		key := [2]string{r.Patient, string(in[r])}
		if _, known := columns[key]; !known {
			columns[key], owners = len(owners), append(owners, r.Patient)
		}
		column[r] = columns[key]
	}
	for _, result := range results {
		row := make([]uint64, len(owners))
		for _, r := range result {
			row[column[r]] = 1
		}
		rows = append(rows, row)
	}
	return rows, owners
}

// solutions draws n solutions of a homogeneous system in echelon form, and returns the n values of each
// unknown.
func solutions(rows [][]uint64, pivots []int, unknowns, n int, random func() uint64) [][]uint64 {
	values := make([][]uint64, unknowns)
	for j := range values {
		for range n {
			values[j] = append(values[j], random()%prime)
		}
	}
	for i, pivot := range slices.Backward(pivots) {
		clear(values[pivot])
		for j := pivot + 1; j < unknowns; j++ {
			subtract(values[pivot], values[j], rows[i][j])
		}
	}
	return values
}

// eliminate brings rows into echelon form with leading ones, and returns the columns of these.
func eliminate(rows [][]uint64) (pivots []int) {
	for c := 0; len(rows) > 0 && c < len(rows[0]); c++ {
		at := slices.IndexFunc(rows, func(r []uint64) bool { return r[c] != 0 })
		if at < 0 {
			continue
		}
		rows[0], rows[at] = rows[at], rows[0]
		pivot, scale := rows[0][c:], inverse(rows[0][c])
		for j := range pivot {
			pivot[j] = pivot[j] * scale % prime
		}
		rows, pivots = rows[1:], append(pivots, c)
		for _, r := range rows {
			subtract(r[c:], pivot, r[c])
		}
	}
	return pivots
}

// subtract subtracts a multiple of b from a.
func subtract(a, b []uint64, factor uint64) {
	if factor == 0 {
		return
	}
	for j := range a {
		a[j] = (a[j] + (prime-factor)*b[j]) % prime
	}
}

// inverse returns a^(prime-2), which is the inverse of a by Fermat's little theorem.
func inverse(a uint64) uint64 {
	out := uint64(1)
	for e := prime - 2; e > 0; e >>= 1 {
		if e&1 != 0 {
			out = out * a % prime
		}
		a = a * a % prime
	}
	return out
}
