package zk

import (
	"fmt"
	"sync"
	"testing"

	"statnet/test/level"
	"statnet/test/must"
)

// toyShape has the structure of the full size, in a size that a unit test can prove:
// 255 = 17·15 as 4095 = 39·105.
var toyShape = shape{version: 3, n: 256, k: 256, beats: 64, block: 15}

// legacyToy is that size in System2.
var legacyToy = toyShape.in(2)

// tailShape and legacyTail have unopened coefficients, which the toys have not.
var (
	tailShape  = shape{version: 3, n: 256, k: 64, beats: 64, block: 15}
	legacyTail = tailShape.in(2)
)

// These are the full sizes of the proof systems, whichever of them new keys have.
var fullSize1, fullSize2, fullSize3 = fullShape.in(1), fullShape.in(2), fullShape.in(3)

// A test of common behaviour runs on one of these lists. System1 differs from System2 too little to be in them.
var (
	toyShapes  = []shape{toyShape, legacyToy}
	tailShapes = []shape{tailShape, legacyTail}
	fullShapes = []shape{fullSize3, fullSize2}
)

// forShapes runs a subtest for each shape.
func forShapes(t *testing.T, shapes []shape, test func(t *testing.T, sh shape)) {
	t.Helper()
	for _, sh := range shapes {
		t.Run(fmt.Sprintf("system %d, %d of %d opened", sh.version, sh.k, sh.n), func(t *testing.T) {
			skipLegacyIfQuick(t, sh)
			test(t, sh)
		})
	}
}

// skipLegacyIfQuick spares a quick run the keys of the older systems. [TestCircuitsArePinned] shows
// that their circuits are unchanged.
func skipLegacyIfQuick(t *testing.T, sh shape) {
	t.Helper()
	if sh.isLegacy() {
		level.SkipIfQuick(t)
	}
}

// distinctCircuits lists the circuits of full size, each with the first of these systems that has it.
var distinctCircuits = map[shape][]Circuit{
	fullSize3: Circuits(),
	fullSize2: {Epoch, Answer4, Answer16, KeySwitch},
	fullSize1: {Epoch, Answer4, Answer16},
}

// provenToys lists the toy circuits that get keys. Answer16 is missing, because its setup takes longest.
var provenToys = []sizedCircuit{
	{Epoch, toyShape}, {Answer4, toyShape}, {KeyShare, toyShape}, {KeySwitch, toyShape},
	{Epoch, legacyToy}, {Answer4, legacyToy}, {KeySwitch, legacyToy},
}

// forCircuits runs a subtest for each circuit.
func forCircuits(t *testing.T, circuits []sizedCircuit, test func(t *testing.T, c Circuit, sh shape)) {
	t.Helper()
	for _, x := range circuits {
		t.Run(fmt.Sprintf("%s of system %d", x.c, x.sh.version), func(t *testing.T) {
			skipLegacyIfQuick(t, x.sh)
			test(t, x.c, x.sh)
		})
	}
}

// allTotals returns the selection of every total that the shape's system knows.
func allTotals(sh shape) uint64 {
	sel := uint64(0xffff)
	if sh.countsRhythm() {
		sel |= selRhythm
	}
	if !sh.isLegacy() {
		sel |= selAll
	}
	return sel
}

// toyCircuit is a circuit of toy size with its keys, also in the form of gnark.
type toyCircuit struct {
	keys   *circuitKeys
	prover *proving
	pair   KeyPair
}

// toy holds keys of toy size, made once for each circuit that a test uses.
var toy = struct {
	mu       sync.Mutex
	circuits map[sizedCircuit]*toyCircuit // guarded by mu
}{circuits: map[sizedCircuit]*toyCircuit{}}

// toyOf returns a circuit of toyShape.
func toyOf(t testing.TB, c Circuit) *toyCircuit {
	t.Helper()
	return toyIn(t, c, toyShape)
}

func toyIn(t testing.TB, c Circuit, sh shape) *toyCircuit {
	t.Helper()
	if c == KeyShare {
		sh = sh.in(3) // it is the same in every system
	}
	toy.mu.Lock()
	defer toy.mu.Unlock()
	id := sizedCircuit{c, sh}
	if toy.circuits[id] == nil {
		pair, err := setupWithLagrange(compiledOf(t, c, sh))
		must.OK(t, err)
		k, prover := keysOf(t, c, sh, pair)
		toy.circuits[id] = &toyCircuit{k.circuits[c], prover, pair}
	}
	return toy.circuits[id]
}

// pairFrom returns keys with Lagrange points, as a ceremony does.
func pairFrom(t testing.TB, c *compiled, secret *trapdoor) KeyPair {
	t.Helper()
	pair, err := checkableKeysFrom(c, secret)
	must.OK(t, err)
	return pair
}

// toyKeys returns keys of toyShape for some circuits.
func toyKeys(t testing.TB, circuits ...Circuit) *Keys {
	t.Helper()
	return toyKeysIn(t, toyShape, circuits...)
}

func toyKeysIn(t testing.TB, sh shape, circuits ...Circuit) *Keys {
	t.Helper()
	k := &Keys{shape: sh, circuits: map[Circuit]*circuitKeys{}, insecure: true}
	for _, c := range circuits {
		k.circuits[c] = toyIn(t, c, sh).keys
	}
	return k
}

// keysOf returns keys that prove and verify one circuit, after its self-test.
func keysOf(t testing.TB, c Circuit, sh shape, pair KeyPair) (*Keys, *proving) {
	t.Helper()
	comp := compiledOf(t, c, sh)
	ck := &circuitKeys{verifying: &verifying{key: pair.Verifying, circuit: c, public: comp.public}, vkHash: hash256("toy", []byte(c))}
	must.OK(t, ck.verifying.check())
	prover, err := newProving(comp, pair.Proving)
	must.OK(t, err)
	k := &Keys{shape: sh, circuits: map[Circuit]*circuitKeys{c: ck}}
	must.OK(t, k.enableProver(defined(t, c, sh), prover))
	return k, prover
}

var compiledCache sync.Map // of sizedCircuit to *compiled

type sizedCircuit struct {
	c  Circuit
	sh shape
}

// compiledOf compiles a circuit once in a test binary.
func compiledOf(t testing.TB, c Circuit, sh shape) *compiled {
	t.Helper()
	if got, ok := compiledCache.Load(sizedCircuit{c, sh}); ok {
		return got.(*compiled)
	}
	comp, err := compile(defined(t, c, sh), sh)
	must.OK(t, err)
	compiledCache.Store(sizedCircuit{c, sh}, comp)
	return comp
}

func toyCompiled(t testing.TB, c Circuit) *compiled { return compiledOf(t, c, toyShape) }

func defined(t testing.TB, c Circuit, sh shape) definition {
	t.Helper()
	d, err := sh.definitionOf(c)
	must.OK(t, err)
	return d
}

// sampleOf returns the true statement that every circuit brings with it.
func sampleOf(t testing.TB, c Circuit, sh shape) (Statement, *attempt) {
	t.Helper()
	st, a, err := defined(t, c, sh).sample(sh)
	must.OK(t, err)
	return st, a
}

// provenSample returns that statement with a new proof.
func provenSample(t testing.TB, k *Keys, c Circuit) Item {
	t.Helper()
	st, a := sampleOf(t, c, k.shape)
	p, err := k.prove(t.Context(), st, a)
	if err != nil {
		t.Fatalf("prove %s: %v", c, err)
	}
	return Item{st, p}
}

// someAnswer draws a true answer about so many patients.
func (s sampler) someAnswer(t testing.TB, patients int, sel uint64) (AnswerStatement, AnswerWitness) {
	t.Helper()
	st, w, err := s.answer(patients, sel)
	must.OK(t, err)
	return st, w
}

// applied returns the state after an epoch that must be possible.
func applied(t testing.TB, old State, e EpochInput) State {
	t.Helper()
	end, err := old.Apply(e)
	must.OK(t, err)
	return end
}
