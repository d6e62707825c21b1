package zk

import (
	"math/big"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
)

// runs is the public side of an [identity]. It alone knows where each run and window lies.
//
// The values that it computes are public inputs outside both hashes. Its polynomials must therefore
// be bound by the statement's digest.
type runs [numRuns]run

// run holds the coefficients low + T·high that an identity checks.
type run struct {
	low, high Residues
	windows   []*window // by secret; nil if the secret has no part in this run
}

// foldedRun returns the run of all coefficients of r, with the second half in the high lane.
func foldedRun(r Residues, windows ...*window) run {
	half := len(r.Q0) / 2
	return run{r.head(half), r.tail(half), windows}
}

// numEvaluations returns the length of [runs.at] for so many secrets.
func (sh shape) numEvaluations(secrets int) int { return 1 + secrets*sh.windows() }

// at returns the identity's left side at gamma, and then the windows of each secret.
func (rs runs) at(sh shape, gamma fr.Element) []fr.Element {
	out := make([]fr.Element, sh.numEvaluations(len(rs[0].windows)))
	p, start := newPowers(gamma, sh.n), 0 // where the edge before the run begins
	for _, r := range rs {
		value := p.at(r.low, r.high, false)
		out[0].Add(&out[0], value.Mul(&value, &p[start+sh.edge()]))
		for secret, w := range r.windows {
			if w != nil {
				w.addValues(out[1+secret*sh.windows():][:sh.windows()], gamma, p[start])
			}
		}
		start += sh.edge() + len(r.low.Q0)
	}
	return out
}

// assignEdges sets the edges so that they cancel the products of the secrets beside the runs.
func (rs runs) assignEdges(e edges, secrets ...[]int8) {
	var sums [len(e)]raw
	for i := range sums {
		sums[i] = make(raw, len(e[i]))
	}
	for i, r := range rs {
		for j, secret := range secrets {
			if w := r.windows[j]; w != nil {
				w.subtractEdges(sums[i], sums[i+1], secret)
			}
		}
	}
	for i := range e {
		assign(e[i], integers(sums[i]))
	}
}

// window holds the centred coefficients of a public factor p that contribute to a run of L
// coefficients of p·s, continued to negative indices by X^n = -1. Block b of s meets
//
//	G_b = Σ p_(t - edge - b·block)·X^t     over t < edge + L
//
// and coefficient edge + i of Σ G_b·s_b is coefficient i of p·s. A window is read-only.
type window struct {
	sh     shape
	length int // L
	values raw // from the index -(edge + n - 1) up to L - 1
}

// newWindow returns the window for the first coefficients of p·s in the low lane, and for those
// of q·s from highFrom on in the high lane. An empty polynomial counts as zero.
func newWindow(sh shape, length int, p, q Residues, highFrom int) *window {
	lead := sh.edge() + sh.n - 1
	w := &window{sh, length, make(raw, lead+length)}
	w.addLane(fold(p, Residues{}, true), -lead)
	w.addLane(fold(Residues{}, q, true), highFrom-lead)
	return w
}

// foldedWindow returns the window of p for a [foldedRun] of the first count coefficients of p·s.
func foldedWindow(sh shape, p Residues, count int) *window {
	return newWindow(sh, count/2, p, p, count/2)
}

// addLane adds the coefficients of p from an index above -2n on.
func (w *window) addLane(p raw, from int) {
	n := len(p)
	if n == 0 {
		return
	}
	for i := range w.values {
		at := from + i + 2*n // X^2n = 1
		if at/n%2 == 0 {
			w.values[i].Add(&w.values[i], &p[at%n])
		} else {
			w.values[i].Sub(&w.values[i], &p[at%n])
		}
	}
}

// span returns where G_b lies in the values.
func (w *window) span(b int) (from, to int) {
	from = w.sh.n - 1 - b*w.sh.block
	return from, from + w.sh.edge() + w.length
}

// addValues adds scale·G_b(gamma) to out[b]. One pass of Horner's rule serves all blocks.
func (w *window) addValues(out []fr.Element, gamma, scale fr.Element) {
	tails := make([]fr.Element, len(w.values)+1) // Σ values_j·gamma^(j-i) over j ≥ i
	for i := len(w.values) - 1; i >= 0; i-- {
		tails[i].Mul(&tails[i+1], &gamma).Add(&tails[i], &w.values[i])
	}
	var far fr.Element
	far.Exp(gamma, big.NewInt(int64(w.sh.edge()+w.length)))
	scale.Mul(&scale, &two256) // the values are raw
	for b := range out {
		var v fr.Element
		from, to := w.span(b)
		v.Mul(&far, &tails[to]).Sub(&tails[from], &v).Mul(&v, &scale)
		out[b].Add(&out[b], &v)
	}
}

// subtractEdges subtracts the coefficients that Σ G_b·s_b has before and behind the run.
func (w *window) subtractEdges(before, behind raw, s []int8) {
	for j, digit := range s {
		from, to := w.span(j / w.sh.block)
		shift := j % w.sh.block
		subtractMultiple(before[shift:], w.values[from:from+len(before)-shift], digit)
		subtractMultiple(behind[:shift], w.values[to-shift:to], digit)
	}
}

// subtractMultiple subtracts times·v from sum.
func subtractMultiple(sum, v raw, times int8) {
	for range times {
		sum.Sub(sum, v)
	}
	for range -times {
		sum.Add(sum, v)
	}
}
