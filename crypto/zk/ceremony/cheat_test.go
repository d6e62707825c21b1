package ceremony

import (
	"errors"
	"fmt"
	"math/big"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fp"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// advance takes n turns, and starts phase 2 when it is due.
func (f folder) advance(t testing.TB, n int) {
	t.Helper()
	for range n {
		c := f.open(t)
		must.OK(t, c.Prepare())
		m := f.ms[len(c.t.Entries)%len(f.ms)]
		_, err := c.Contribute(m, m.nonce)
		must.OK(t, err)
	}
}

func (f folder) copy(t testing.TB) folder { return folder{testkit.Copy(t, f.dir), f.set, f.ms} }

// rewrite decodes a file into the value that fresh returns, changes the value and encodes it again.
func rewrite[T interface{ content() content }](name string, fresh func() T, change func(T)) tampering {
	return func(t *testing.T, dir string) {
		testkit.Edit(t, filepath.Join(dir, name), func(b []byte) []byte {
			v := fresh()
			must.OK(t, v.content().decode(b))
			change(v)
			return v.content().encode()
		})
	}
}

// pointCheats returns tamperings of the first and the last point of each vector in a file. The name of each ends with the
// text that the error must contain, after a colon.
func pointCheats[T interface{ content() content }](name string, fresh func() T) map[string]tampering {
	cheats := map[string]tampering{
		"cut: bytes, want": change(name, func(b []byte) []byte { return b[:len(b)-1] }),
		"unreduced coordinate: exceeds the modulus": change(name, func(b []byte) []byte {
			last := b[len(b)-fp.Bytes:]
			n := new(big.Int).SetBytes(last)
			n.Add(n, fp.Modulus()).FillBytes(last)
			return b
		}),
	}
	add := func(what string, change func(content)) {
		cheats[what] = rewrite(name, fresh, func(v T) { change(v.content()) })
	}
	add("off the curve: not on its curve", func(c content) { c.ones[0][0].X.SetUint64(5) })
	add("off the twist: not on its curve", func(c content) { c.twos[0][0].X.A0.SetUint64(5) })
	shape := fresh().content()
	for i, v := range shape.ones {
		for _, j := range []int{0, len(v) - 1} {
			add(fmt.Sprintf("G1 vector %d point %d:", i, j), func(c content) { c.ones[i][j].Add(&c.ones[i][j], &generator1) })
		}
	}
	outside := bn254.MapToCurve2(&generator2.X)
	for i, v := range shape.twos {
		for _, j := range []int{0, len(v) - 1} {
			add(fmt.Sprintf("G2 vector %d point %d:", i, j), func(c content) { c.twos[i][j].Add(&c.twos[i][j], &generator2) })
			add(fmt.Sprintf("G2 vector %d point %d outside the subgroup: not in G2", i, j), func(c content) { c.twos[i][j] = outside })
		}
	}
	for i := range shape.proofs {
		add(fmt.Sprintf("proof %d replaced: proof of knowledge", i), func(c content) { c.proofs[i] = randomUpdate(i+1, Hash{}).proofs[i] })
	}
	return cheats
}

// refuses checks that an error is the one that a cheat's name announces, and that it blames the author, or nobody for "".
func refuses(t *testing.T, err error, cheat, author string) {
	t.Helper()
	must.Is(t, err, ErrTranscript)
	if _, want, _ := strings.Cut(cheat, ": "); !strings.Contains(err.Error(), want) {
		t.Errorf("error %q, want %q in it", err, want)
	}
	blamed := ""
	if invalid, ok := errors.AsType[*ContributionError](err); ok {
		blamed = invalid.By
	}
	must.Equal(t, blamed, author)
}

// checkCheats lets the next contributor sign each cheat. The coordinator must name it on receipt and stop for good, and the
// contributor after it must name it too.
func checkCheats(t *testing.T, f folder, cheats func(c *Ceremony) map[string]tampering) {
	if testing.Short() {
		t.Skip("checks dozens of contributions")
	}
	before := f.copy(t)
	_, author, _ := f.open(t).Due()
	f.advance(t, 1)
	for name, cheat := range cheats(before.open(t)) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cheated, coordinator := f.copy(t), before.copy(t)
			cheat(t, cheated.dir)
			resign(f.ms, nil)(t, cheated.dir)
			signed := testkit.Read(t, cheated.dir, transcriptFile)
			refuses(t, coordinator.open(t).Accept(signed, filesOf(cheated.dir)), name, author.Path)
			must.Equal(t, testkit.Read(t, coordinator.dir, rejectedFile), signed)
			refuses(t, coordinator.open(t).Accept(testkit.Read(t, f.dir, transcriptFile), filesOf(f.dir)), "", author.Path)

			_, err := cheated.turn(t, f.ms[len(cheated.open(t).t.Entries)%len(f.ms)])
			refuses(t, err, name, author.Path)
		})
	}
}

func TestACheatInPhase1NamesItsAuthor(t *testing.T) {
	level.SkipIfQuick(t)
	f := begun(t, "server/s1", "server/s2", "verifier/v1")
	f.advance(t, 4)
	checkCheats(t, f, func(c *Ceremony) map[string]tampering {
		const name = "phase1/02-server-s2.bin"
		n, challenge := int(f.set.domain()), challengeOf(c.t.last(), name)
		fresh := func() *powers { return newPowers(n) }
		cheats := pointCheats(name, fresh)
		cheats["restarted: update of τ"] = rewrite(name, fresh, func(p *powers) { *p = *firstPowers(n, randomUpdate(phase1Factors, challenge)) })
		cheats["all at infinity: update of τ"] = rewrite(name, fresh, func(p *powers) { p.apply(update{factors: make(fr.Vector, phase1Factors), proofs: p.proofs}) })
		cheats["one exponent doubled everywhere: successive powers"] = rewrite(name, fresh, func(p *powers) {
			for _, point := range []*g1{&p.tau[2], &p.tau[n+1], &p.alpha[2], &p.beta[2]} {
				point.Double(point)
			}
			p.tau2[2].Double(&p.tau2[2])
		})
		cheats["powers of another base: generator"] = rewrite(name, fresh, func(p *powers) {
			must.OK(t, c.load(c.t.Entries[3].Files[0], p.content()))
			two, one := fr.NewElement(2), fr.One()
			scaleAll(p.tau, two)
			p.proofs = newUpdate(fr.Vector{two, one, one}, challenge).proofs
		})
		return cheats
	})
}

func TestACheatInPhase2NamesItsAuthor(t *testing.T) {
	level.SkipIfQuick(t)
	for position, name := range []string{"phase2/large/01-server-s1.bin", "phase2/large/02-server-s2.bin"} {
		t.Run(filepath.Base(name), func(t *testing.T) {
			f := begun(t, "server/s1", "server/s2", "verifier/v1")
			f.advance(t, 9+position)
			must.OK(t, f.open(t).Prepare())
			checkCheats(t, f, func(c *Ceremony) map[string]tampering {
				x := f.set.circuits[1]
				cheats := map[string]tampering{}
				if position == 1 {
					cheats = pointCheats(name, x.newParameters)
				}
				cheats["other wires: other wires"] = resign(f.ms, func(t *Transcript) { t.Entries[9+position].Inputs[0].SHA256[0] ^= 1 })
				cheats["Z reordered: update of δ"] = rewrite(name, x.newParameters, func(p *parameters) { slices.Reverse(p.vectors[0][:x.domain()-1]) })
				for i, secret := range []string{"δ", "σ"} { // as if it had started from another value, or had discarded the earlier factors
					cheats["an unproven factor: update of "+secret] = rewrite(name, x.newParameters, func(p *parameters) {
						u := update{factors: fr.Vector{fr.One(), fr.One()}, proofs: p.proofs}
						u.factors[i].SetUint64(2)
						p.apply(u)
					})
				}
				return cheats
			})
		})
	}
}

// TestAWrongDerivedFileBlamesNoContributor plays a coordinator that cheats in what it computes.
func TestAWrongDerivedFileBlamesNoContributor(t *testing.T) {
	if testing.Short() {
		t.Skip("checks dozens of files")
	}
	f := begun(t, "server/s1")
	m, x := f.ms[0], f.set.circuits[0]
	check := func(cheats map[string]tampering, step func(*Ceremony) error) {
		for name, cheat := range cheats {
			t.Run(name, func(t *testing.T) {
				cheated := f.copy(t)
				cheat(t, cheated.dir)
				refuses(t, step(cheated.open(t)), name, "")
			})
		}
	}
	contribute := func(c *Ceremony) error { _, err := c.Contribute(m, m.nonce); return err }

	f.advance(t, 3)
	c := f.open(t)
	must.OK(t, c.Prepare())
	cheats := pointCheats(wiresName("small"), x.newWires)
	delete(cheats, "G2 vector 0 point 0 outside the subgroup: not in G2") // β is compared with that of phase 1 instead
	cheats["a wire changed in both groups: value of its polynomial"] = rewrite(wiresName("small"), x.newWires, func(w *wires) {
		w.b[1].Add(&w.b[1], &generator1)
		w.b2[1].Add(&w.b2[1], &generator2)
	})
	cheats["errors in two vectors that cancel: value of its polynomial"] = rewrite(wiresName("small"), x.newWires, func(w *wires) {
		w.a[1].Add(&w.a[1], &generator1)
		w.k[1].Sub(&w.k[1], &generator1)
	})
	powersOf := func() *powers { return newPowers(int(f.set.domain())) }
	cheats["a point of the first beacon: successive powers"] = rewrite(phase1Beacon, powersOf, func(p *powers) { p.alpha[3] = generator1 })
	cheats["a first beacon of its choice: not the beacon's"] = rewrite(phase1Beacon, powersOf, func(p *powers) {
		must.OK(t, c.load(c.t.Entries[1].Files[0], p.content()))
		p.apply(randomUpdate(phase1Factors, c.phase1Update().challenge))
	})
	check(cheats, contribute)

	f.advance(t, 2)
	c = f.open(t)
	must.OK(t, c.Prepare())
	name := phase2Beacon("small")
	check(map[string]tampering{
		"a point of the second beacon: update of δ": rewrite(name, x.newParameters, func(p *parameters) { p.vectors[0][0] = generator1 }),
		"a second beacon of its choice: not the beacon's": rewrite(name, x.newParameters, func(p *parameters) {
			must.OK(t, c.load(c.t.Entries[3].Files[0], p.content()))
			p.apply(randomUpdate(x.secretCount(), c.phase2Update(0).challenge))
		}),
		"wires changed after their check: has SHA-256": rewrite(wiresName("small"), x.newWires, func(w *wires) { w.a[0] = generator1 }),
	}, func(c *Ceremony) error { _, err := c.SealAs(m.path, m.nonce); return err })
}

// TestTheBeaconsDependOnTheNoncesAndNotOnTheirSignatures guards against a last contributor that tries many signatures.
func TestTheBeaconsDependOnTheNoncesAndNotOnTheirSignatures(t *testing.T) {
	level.SkipIfQuick(t)
	f := begun(t, "server/s1")
	f.advance(t, 5)
	c := f.open(t)
	for reveal, factors := range map[int]func() fr.Vector{
		2: func() fr.Vector { return c.phase1Update().factors },
		4: func() fr.Vector { return c.phase2Update(0).factors },
	} {
		before := factors()
		c.t.Entries[reveal].Signature[0] ^= 1
		must.Equal(t, slices.Equal(factors(), before), true)
		c.t.Entries[reveal].Value[0] ^= 1
		must.Equal(t, slices.Equal(factors(), before), false)
	}
}

func TestAFileThatIsDamagedInTransitBlamesNobody(t *testing.T) {
	f := begun(t, "server/s1")
	f.advance(t, 1)
	coordinator := f.copy(t).open(t)
	f.advance(t, 1)
	signed := testkit.Read(t, f.dir, transcriptFile)
	refuses(t, coordinator.Accept(signed, func(File) ([]byte, error) { return []byte("damaged"), nil }), ": another digest", "")
	must.Is(t, coordinator.Accept(signed, filesOf(t.TempDir())), os.ErrNotExist)
	must.OK(t, coordinator.Accept(signed, filesOf(f.dir)))
}

// FuzzDecode checks that a file of points has one encoding, and that no accepted file makes the check panic.
func FuzzDecode(f *testing.F) {
	f.Add(firstPowers(2, randomUpdate(phase1Factors, Hash{})).content().encode())
	f.Add(newPowers(2).content().encode())
	f.Fuzz(func(t *testing.T, b []byte) {
		p := newPowers(2)
		if p.content().decode(b) == nil {
			must.Equal(t, p.content().encode(), b)
			_ = p.check(nil, Hash{})
		}
	})
}
