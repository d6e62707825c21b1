package zk

import (
	"math"
	"math/big"
	"math/rand/v2"
	"testing"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"statnet/test/must"
)

// Everything here is held against math/big, slow and obvious.

func (x int128) big() *big.Int {
	v := big.NewInt(x.hi)
	return v.Lsh(v, 64).Add(v, new(big.Int).SetUint64(x.lo))
}

func TestConstantsAgree(t *testing.T) {
	if bigQ.big().Cmp(modulusQ) != 0 {
		t.Errorf("bigQ = %v, want %v", bigQ.big(), modulusQ)
	}
	half := new(big.Int).Rsh(modulusQ, 1)
	if halfQ.big().Cmp(half) != 0 {
		t.Errorf("halfQ = %v, want %v", halfQ.big(), half)
	}
	inv := new(big.Int).ModInverse(big.NewInt(q0), big.NewInt(q1))
	if inv.Uint64() != inverseQ0 {
		t.Errorf("inverseQ0 = %d, want %v", uint64(inverseQ0), inv)
	}
}

func TestInt128(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	values := []int128{{}, small(1), small(-1), {0, 1 << 63}, {1, 0}, {-1, 0}, {1<<58 - 1, ^uint64(0)}, {-1 << 58, 1}, bigQ, halfQ, bigQ.neg()}
	for range 200 {
		values = append(values, int128{r.Int64() >> r.IntN(63) >> 5, r.Uint64()})
	}
	for i, x := range values {
		y := values[(i*7+3)%len(values)]
		if got, want := x.sub(y).big(), new(big.Int).Sub(x.big(), y.big()); got.Cmp(want) != 0 {
			t.Errorf("%v - %v = %v, want %v", x.big(), y.big(), got, want)
		}
		if got, want := x.less(y), x.big().Cmp(y.big()) < 0; got != want {
			t.Errorf("%v < %v = %v, want %v", x.big(), y.big(), got, want)
		}
		e, q := splitQ(x)
		back := new(big.Int).Mul(big.NewInt(q), modulusQ)
		if back.Sub(e.big(), back).Cmp(x.big()) != 0 || halfQ.less(e) || e.less(halfQ.neg()) {
			t.Errorf("splitQ(%v) = %v, %d", x.big(), e.big(), q)
		}
		if got, want := x.mod(q1), new(big.Int).Mod(x.big(), big.NewInt(q1)); got != want.Uint64() {
			t.Errorf("%v mod q1 = %d, want %v", x.big(), got, want)
		}
		v := fromInt128(x)
		if u, w := unfold(&v); u != x || w != (int128{}) {
			t.Errorf("unfold(%v) = %v, %v", x.big(), u.big(), w.big())
		}
	}
}

func TestCRT(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	pairs := [][2]uint64{{0, 0}, {q0 - 1, 0}, {0, q1 - 1}, {q0 - 1, q1 - 1}, {1, 1}}
	for range 300 {
		pairs = append(pairs, [2]uint64{r.Uint64N(q0), r.Uint64N(q1)})
	}
	for _, p := range pairs {
		c := crt(p[0], p[1])
		if c.hi < 0 || !c.less(bigQ) || c.mod(q0) != p[0] || c.mod(q1) != p[1] {
			t.Errorf("crt(%d, %d) = %v", p[0], p[1], c.big())
		}
	}
}

// TestEvaluation holds the sums of six elements against Horner's rule in big
// integers, where they are largest, at the border of the signs, and at points
// with which a geometric series cannot be divided.
func TestEvaluation(t *testing.T) {
	s := newSampler(legacyToy, 5)
	x, y := s.uniform(), s.uniform()
	constant := func(c int128) Residues {
		r := Residues{make([]uint64, legacyToy.n), make([]uint64, legacyToy.n)}
		for i := range r.Q0 {
			r.Q0[i], r.Q1[i] = c.mod(q0), c.mod(q1)
		}
		return r
	}
	largest, border, beyond := constant(small(-1)), constant(halfQ), constant(halfQ.add(small(1)))
	for name, gamma := range map[string]fr.Element{"random": someChallenges.gamma, "0": {}, "1": fr.One(), "-1": minusOne()} {
		for i, pair := range [][2]Residues{{x, y}, {largest, largest}, {border, beyond}, {x.head(100), y}, {Residues{}, y}, {x, Residues{}}} {
			for _, centre := range []bool{false, true} {
				got := newPowers(gamma, legacyToy.n).at(pair[0], pair[1], centre)
				if want := slowEvaluation(gamma, pair[0], pair[1], centre); got.BigInt(new(big.Int)).Cmp(want) != 0 {
					t.Errorf("at %s, pair %d, centre %v: evaluation = %v, want %v", name, i, centre, &got, want)
				}
			}
		}
	}
}

// BenchmarkInnerProduct evaluates a polynomial of full size, beside gnark-crypto's inner product.
// A verifier evaluates four for each answer.
func BenchmarkInnerProduct(b *testing.B) {
	x := lift(newSampler(fullShape, 5).uniform(), false)
	p := newPowers(someChallenges.gamma, fullShape.n)
	elements := make(fr.Vector, len(x.v))
	for i, v := range x.v {
		elements[i] = fromInt128(v)
	}
	if got, want := p.of(x), elements.InnerProduct(fr.Vector(p)); got != want {
		b.Fatalf("the evaluation is %v, want gnark-crypto's %v", &got, &want)
	}
	b.Run("statnet", func(b *testing.B) {
		for b.Loop() {
			p.of(x)
		}
	})
	b.Run("gnark", func(b *testing.B) {
		for b.Loop() {
			elements.InnerProduct(fr.Vector(p))
		}
	})
}

func slowEvaluation(gamma fr.Element, x, y Residues, centre bool) *big.Int {
	sum, g, p := new(big.Int), gamma.BigInt(new(big.Int)), fr.Modulus()
	for i := legacyToy.n - 1; i >= 0; i-- {
		sum.Mul(sum, g)
		if i < len(x.Q0) {
			sum.Add(sum, slowCRT(x.Q0[i], x.Q1[i], centre))
		}
		if i < len(y.Q0) {
			d := slowCRT(y.Q0[i], y.Q1[i], centre)
			sum.Add(sum, d.Lsh(d, 128))
		}
		sum.Mod(sum, p)
	}
	return sum
}

func minusOne() (e fr.Element) {
	e.SetInt64(-1)
	return e
}

func slowCRT(x0, x1 uint64, centre bool) *big.Int {
	a, b := new(big.Int).SetUint64(x0), new(big.Int).SetUint64(x1)
	h := new(big.Int).ModInverse(big.NewInt(q0), big.NewInt(q1))
	h.Mul(h, b.Sub(b, a)).Mod(h, big.NewInt(q1))
	a.Add(a, h.Mul(h, big.NewInt(q0)))
	if centre && a.Cmp(new(big.Int).Rsh(modulusQ, 1)) > 0 {
		a.Sub(a, modulusQ)
	}
	return a
}

// TestProduct holds the FFT against schoolbook multiplication.
func TestProduct(t *testing.T) {
	sh := shape{n: 16}
	s := newSampler(sh, 6)
	x, u := s.uniform(), s.short(1)
	full := make([]*big.Int, 2*sh.n)
	for i := range full {
		full[i] = new(big.Int)
	}
	for i := range sh.n {
		for j := range sh.n {
			c := slowCRT(x.Q0[i], x.Q1[i], true)
			full[i+j].Add(full[i+j], c.Mul(c, big.NewInt(int64(u[j]))))
		}
	}
	reduced, quotient := make(spectrum, 2*sh.n).addMul(transformRaw(fold(x, Residues{}, true)), transformSmall(u)).reduce()
	for i := range sh.n {
		want := new(big.Int).Sub(full[i], full[i+sh.n])
		if got, rest := unfold(&reduced[i]); got.big().Cmp(want) != 0 || rest != (int128{}) {
			t.Errorf("reduced coefficient %d = %v, want %v", i, got.big(), want)
		}
		if i < sh.n-1 {
			if got, _ := unfold(&quotient[i]); got.big().Cmp(full[i+sh.n]) != 0 {
				t.Errorf("quotient coefficient %d = %v, want %v", i, got.big(), full[i+sh.n])
			}
		}
	}
}

func TestDigits(t *testing.T) {
	for _, d := range []digits{ternaryDigits, sigmaDigits} {
		c := int8(d.base / 2)
		f := []int8{c, -c, 0, 1, -1, c, c, -c}
		if !d.fits(f) || d.fits([]int8{0, c + 1}) || d.fits([]int8{-c - 1}) {
			t.Errorf("base %d: fits is wrong at the bound", d.base)
		}
		for j, u := range d.pack(f) {
			for k := range d.group {
				want := int8(0)
				if i := d.group*j + k; i < len(f) {
					want = f[i]
				}
				if got := int8(u%uint64(d.base)) - c; got != want {
					t.Errorf("base %d: digit %d of group %d = %d, want %d", d.base, k, j, got, want)
				}
				u /= uint64(d.base)
			}
			if u != 0 {
				t.Errorf("base %d: group %d is outside the table", d.base, j)
			}
		}
	}
}

// TestBoundsOfTheArgument recomputes every size on which soundness rests: an
// identity modulo p with terms below p/2 holds over the integers.
func TestBoundsOfTheArgument(t *testing.T) {
	n, q, bit := big.NewInt(4096), modulusQ, func(b int) *big.Int { return pow2(b) }
	mul := func(v *big.Int, f int64) *big.Int { return new(big.Int).Mul(v, big.NewInt(f)) }
	add := func(v ...*big.Int) *big.Int {
		s := new(big.Int)
		for _, x := range v {
			s.Add(s, x)
		}
		return s
	}
	halfNQ := new(big.Int).Rsh(new(big.Int).Mul(n, q), 1)
	halfP := new(big.Int).Rsh(fr.Modulus(), 1)

	answer := add(halfNQ, q, mul(q, rangeR/2), mul(deltaQ, 4095), big.NewInt(2*maxError))
	if answer.Cmp(new(big.Int).Rsh(foldT, 10)) >= 0 {
		t.Errorf("a coefficient of an answer can reach 2^%d", answer.BitLen())
	}
	folded := add(answer, new(big.Int).Mul(answer, foldT))
	if folded.BitLen() > 246 || folded.Cmp(halfP) >= 0 {
		t.Errorf("a folded coefficient of an answer can reach 2^%d", folded.BitLen())
	}
	keys := add(mul(halfNQ, maxKeys), q, mul(q, rangeRS/2), big.NewInt(2*maxErrors))
	if folded := add(keys, new(big.Int).Mul(keys, foldT)); folded.Cmp(halfP) >= 0 || keys.Cmp(foldT) >= 0 {
		t.Errorf("a folded coefficient of a share can reach 2^%d", folded.BitLen())
	}
	opened := add(mul(halfNQ, maxKeys), halfNQ, q, new(big.Int).Mul(q, bit(2*smudgeLimbBits-1)), bit(smudgeBits+1))
	if opened.BitLen() > 124 || opened.Cmp(halfP) >= 0 {
		t.Errorf("an opened coefficient can reach 2^%d", opened.BitLen())
	}
	smudged := add(mul(bit(smudgeBits), 16), bit(38))
	if smudged.Cmp(new(big.Int).Rsh(deltaQ, 1)) >= 0 {
		t.Errorf("16 servers can smudge 2^%d, more than half of Delta", smudged.BitLen())
	}
	if countSize*8 > 253 || sumSize*8 > 253 || 8*31 > 253 {
		t.Error("a packed difference does not fit the field")
	}
	if p, want := uint64(MaxPatients), uint64(1)<<31; maxHistogram*MaxBeats >= want || p*4096 > maxHistogram {
		t.Error("a histogram slot can carry")
	}
	t.Run("runs", wantBoundsOfRuns)
	t.Run("rows and sums", wantBoundsOfSums)
}

// wantBoundsOfRuns recomputes the sizes on which an [identity] rests.
func wantBoundsOfRuns(t *testing.T) {
	sh := fullShape.in(3)
	n, k, q := float64(sh.n), float64(sh.k), float64(q0)*float64(q1)
	for lane, size := range map[string]float64{
		"c0, c1 and h1": q*(1+n/2+rangeR/2) + math.Exp2(float64(deltaQ.BitLen()+limbBits)),
		"h0":            q*(1+n/2*(maxKeys+1)+rangeOpened/2) + math.Exp2(smudgeBits),
		"B":             q * (2 + n/2*maxKeys + limbValues/2),
	} {
		if size >= math.Exp2(122) {
			t.Errorf("the lane of %s can reach 2^%.1f", lane, math.Log2(size))
		}
	}
	if rangeOpened/2 <= n/2*(maxKeys+1)+1 {
		t.Error("whether a share can be proven depends on sigma and on the querier's b")
	}
	must.Equal(t, nibbleValues*nibbleValues, rangeR)
	must.Equal(t, limbValues, rangeRS)
	must.Equal(t, (sh.n-1)%sh.block+sh.block%ternaryDigits.group, 0)

	// Two short solutions of B differ by a short delta. Its norm bounds the number of its NTT values
	// that vanish, and k coefficients of a·delta are uniform if k values remain.
	vanishing := math.Floor(n * math.Log2(2*maxKeys*math.Sqrt(n)) / math.Log2(q1))
	unionBound := n*math.Log2(4*maxKeys+1) + k*math.Log2((2*limbValues+1)/q)
	if n-vanishing < k || unionBound > -7800 {
		t.Errorf("%v coefficients of B do not determine sigma: %v values vanish, and the bound is 2^%.0f", k, vanishing, unionBound)
	}
}

// wantBoundsOfSums recomputes the sizes on which the rows of an epoch, the sums of all intervals and
// the patients' figures rest. It takes the widths of packed numbers from the circuits.
func wantBoundsOfSums(t *testing.T) {
	const beats = (MaxBeats + MaxRejected) * MaxWindow
	e, slot := newEpochCircuit(toyShape), newAnswerSlot()
	bitsOf := func(parts ...number) (sum uint64) {
		for _, part := range parts {
			sum += uint64(part.bits)
		}
		return sum
	}
	largest := func(n number) uint64 { return 1<<n.bits - 1 }
	for what, tt := range map[string]struct{ value, limit uint64 }{
		"an interval in a pair":   {MaxRR + maxDiff, padding},
		"the high part":           {mostHigh, padding >> 8},
		"the last interval":       {largest(e.Rows.Last), padding},
		"all intervals":           {maxAllPatientEpochs * (MaxBeats + MaxRejected), 1 << momentSlot},
		"their squares":           {maxAllPatientEpochs * maxEpochRR * MaxRR, 1 << momentSlot},
		"their differences":       {maxAllPatientEpochs * maxDiff * (2*maxEpochRR + MaxRR), 1 << momentSlot},
		"an RMSSD":                {10 * maxDiff, 1 << figureBits},
		"a sum of figures":        {MaxPatients << figureBits, 1 << (2 * limbBits)},
		"a sum of their squares":  {MaxPatients * (1<<figureBits - 1) * (1<<figureBits - 1), 1 << (3 * limbBits)},
		"the remainder of a root": {beats << (figureBits + 1), 1 << newSlotFigures().SDNN.Remainder.bits},
		"the distance to the cap": {beats, 1 << newSlotFigures().Capped.Distance.bits},
		"irregular epochs":        {irregularPart * MaxWindow, 1 << newSlotFigures().Irregular.Distance.bits},
		"bits of the counts":      {bitsOf(slot.Counts[:]...), fr.Bits},
		"bits of the sums":        {bitsOf(slot.Sums[:]...), fr.Bits},
		"bits of all intervals":   {numMoments * momentSlot, fr.Bits},

		// No part of the link element may reach the next, or the field's modulus.
		"the epoch":            {maxEpoch, 1 << lastTSAt},
		"the old time":         {largest(e.Time.Before), 1 << (lastRRAt - lastTSAt)},
		"the first gap":        {largest(e.Time.FirstGap), 1 << (lastRRAt - lastTSAt)},
		"the new time":         {(maxEpoch + 1) * epochMillis, 1 << (lastRRAt - lastTSAt)},
		"the old interval":     {largest(e.Rows.Before), 1 << (rhoAt - lastRRAt)},
		"the new interval":     {largest(e.Rows.Last), 1 << (rhoAt - lastRRAt)},
		"bits of the old link": {rhoAt + bitsOf(e.OldRho), fr.Bits},
		"bits of the new link": {rhoAt + bitsOf(e.NewRho), fr.Bits},
	} {
		if tt.value >= tt.limit {
			t.Errorf("%s: %d is not below %d", what, tt.value, tt.limit)
		}
	}
}
