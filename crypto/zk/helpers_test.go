package zk

import (
	"sync"
	"testing"

	"statnet/test/must"
)

// toyShape has the structure of the full size, in a size that a unit test can prove:
// 255 = 17·15 as 4095 = 39·105.
var toyShape = shape{version: 3, n: 256, k: 256, beats: 64, block: 15}

// legacyToy is that size in System2.
var legacyToy = toyShape.in(2)

// toyCircuit is a circuit of toy size with its keys, also in the form of gnark.
type toyCircuit struct {
	keys   *circuitKeys
	prover *proving
	pair   KeyPair
}

// toy holds keys of toy size, made once for each circuit that a test uses.
var toy = struct {
	mu       sync.Mutex
	circuits map[Circuit]*toyCircuit // guarded by mu
}{circuits: map[Circuit]*toyCircuit{}}

func toyOf(t testing.TB, c Circuit) *toyCircuit {
	t.Helper()
	toy.mu.Lock()
	defer toy.mu.Unlock()
	if toy.circuits[c] == nil {
		secret, err := newTrapdoor(toyCompiled(t, c))
		must.OK(t, err)
		pair := pairFrom(t, toyCompiled(t, c), secret)
		k, prover := keysOf(t, c, legacyToy, pair)
		toy.circuits[c] = &toyCircuit{k.circuits[c], prover, pair}
	}
	return toy.circuits[c]
}

// pairFrom returns keys with Lagrange points, as a ceremony does.
func pairFrom(t testing.TB, c *compiled, secret *trapdoor) KeyPair {
	t.Helper()
	pair, err := checkableKeysFrom(c, secret)
	must.OK(t, err)
	return pair
}

// toyKeys returns keys of toy size for some circuits.
func toyKeys(t testing.TB, circuits ...Circuit) *Keys {
	t.Helper()
	k := &Keys{shape: legacyToy, circuits: map[Circuit]*circuitKeys{}, insecure: true}
	for _, c := range circuits {
		k.circuits[c] = toyOf(t, c).keys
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

var compiledCache sync.Map // of cacheKey to *compiled

type cacheKey struct {
	c  Circuit
	sh shape
}

// compiledOf compiles a circuit once in a test binary.
func compiledOf(t testing.TB, c Circuit, sh shape) *compiled {
	t.Helper()
	if got, ok := compiledCache.Load(cacheKey{c, sh}); ok {
		return got.(*compiled)
	}
	comp, err := compile(defined(t, c, sh), sh)
	must.OK(t, err)
	compiledCache.Store(cacheKey{c, sh}, comp)
	return comp
}

func toyCompiled(t testing.TB, c Circuit) *compiled { return compiledOf(t, c, legacyToy) }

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
