package disclosure

import (
	"encoding/binary"
	"fmt"
	"maps"
	"slices"

	"statnet/chain/record"
)

// The adversary of these tests is independent of the dominance rule. It treats the released sums as
// linear equations and solves them.

// column is one unknown of the equations: the epochs that lie in exactly the same sums.
type column struct {
	in   []int                    // sums
	time map[record.Pseudonym]int // epochs that the adversary does not know by name
}

func (c *column) key() string {
	var b []byte
	for _, i := range c.in {
		b = binary.AppendUvarint(b, uint64(i))
	}
	return string(b)
}

func columns(w *wearTimes, sums []Sum, knows func(record.Pseudonym) uint64) []*column {
	all := map[string]*column{}
	for i, p := range w.all() {
		for e := range w.worn[i] {
			if !w.worn[i][e] || uint64(e) < knows(p) {
				continue
			}
			c := &column{time: map[record.Pseudonym]int{}}
			for j, s := range sums {
				if slices.ContainsFunc(s[p], func(x Span) bool { return x.From <= uint64(e) && uint64(e) < x.To }) {
					c.in = append(c.in, j)
				}
			}
			if c.in == nil {
				continue
			}
			if all[c.key()] == nil {
				all[c.key()] = c
			}
			all[c.key()].time[p]++
		}
	}
	return sorted(all)
}

// columnsOfSquares returns the unknowns for within-patient sums of squares. Each distinct selection
// of a patient's epochs is an unknown of its own.
func columnsOfSquares(w *wearTimes, sums []Sum, knows func(record.Pseudonym) uint64) []*column {
	all := map[string]*column{}
	for _, p := range w.all() {
		if knows(p) > 0 {
			continue
		}
		in := map[string][]int{}
		for i, s := range sums {
			if d := fmt.Sprint(s[p]); len(s[p]) > 0 {
				in[d] = append(in[d], i)
			}
		}
		for _, is := range in {
			c := &column{in: is, time: map[record.Pseudonym]int{}}
			if all[c.key()] == nil {
				all[c.key()] = c
			}
			all[c.key()].time[p] = 1
		}
	}
	return sorted(all)
}

func sorted(all map[string]*column) []*column {
	return slices.SortedFunc(maps.Values(all), func(a, b *column) int { return slices.Compare(a.in, b.in) })
}

const prime = 1<<31 - 1

func inverse(a uint64) uint64 {
	out := uint64(1)
	for e := uint64(prime - 2); e > 0; e >>= 1 {
		if e&1 != 0 {
			out = out * a % prime
		}
		a = a * a % prime
	}
	return out
}

// eliminate brings the columns [from, to) of rows into echelon form and returns their rank; the
// rows behind it are zero there.
func eliminate(rows [][]uint64, from, to int) (rank int) {
	for c := from; c < to && rank < len(rows); c++ {
		at := slices.IndexFunc(rows[rank:], func(r []uint64) bool { return r[c] != 0 })
		if at < 0 {
			continue
		}
		rows[rank], rows[rank+at] = rows[rank+at], rows[rank]
		pivot := rows[rank]
		for _, r := range rows[rank+1:] {
			f := (prime - r[c]*inverse(pivot[c])%prime) % prime
			for j := c; f != 0 && j < len(r); j++ {
				r[j] = (r[j] + f*pivot[j]) % prime
			}
		}
		rank++
	}
	return rank
}

// isolatedSets returns the patients in all sets of fewer than k that a linear combination of the
// sums isolates.
func isolatedSets(cols []*column, sums, k int) (found []record.Pseudonym) {
	slices.SortStableFunc(cols, func(a, b *column) int { return min(len(b.time), k) - min(len(a.time), k) })
	big := 0
	for big < len(cols) && len(cols[big].time) >= k {
		big++
	}
	rows := make([][]uint64, sums)
	for i := range rows {
		rows[i] = make([]uint64, len(cols))
	}
	for j, c := range cols {
		for _, i := range c.in {
			rows[i][j] = 1
		}
	}
	rows = rows[eliminate(rows, 0, big):] // the remaining rows involve only columns with few patients
	rows = rows[:eliminate(rows, big, len(cols))]
	few := cols[big:]
	for _, set := range candidateSets(few, k) {
		// A combination isolates this set if it is zero in all other columns.
		part := make([][]uint64, len(rows))
		for i, r := range rows {
			for j, c := range few {
				if !slices.ContainsFunc(sortedPatients(c.time), func(p record.Pseudonym) bool { return !slices.Contains(set, p) }) {
					continue
				}
				part[i] = append(part[i], r[big+j])
			}
		}
		if len(rows) > 0 && (len(part[0]) == 0 || eliminate(part, 0, len(part[0])) < len(rows)) {
			found = append(found, set...)
		}
	}
	return record.SortPseudonyms(found)
}

// candidateSets returns the unions of the columns' patients that have fewer than k members.
func candidateSets(cols []*column, k int) (all [][]record.Pseudonym) {
	seen := map[string]bool{}
	add := func(ps []record.Pseudonym) {
		if name := string(slices.Concat(bytesOf(ps)...)); len(ps) < k && !seen[name] {
			seen[name] = true
			all = append(all, ps)
		}
	}
	for _, c := range cols {
		for _, set := range slices.Clone(all) {
			add(record.SortPseudonyms(append(slices.Clone(set), sortedPatients(c.time)...)))
		}
		add(sortedPatients(c.time))
	}
	return all
}

func bytesOf(ps []record.Pseudonym) (out [][]byte) {
	for _, p := range ps {
		out = append(out, p[:])
	}
	return out
}

// nearlyIsolates reports whether k-1 patients hold nearly all of a result, or of the difference of
// two.
func nearlyIsolates(cols []*column, sums, k int) bool {
	for i := range sums {
		for j := range i + 1 {
			time, meet := map[record.Pseudonym]int{}, i == j
			for _, c := range cols {
				a, b := slices.Contains(c.in, i), slices.Contains(c.in, j)
				if meet = meet || a && b; a && b && i != j || !a && !b {
					continue
				}
				for p, n := range c.time {
					time[p] += n
				}
			}
			if meet && dominated(time, k) {
				return true
			}
		}
	}
	return false
}
