package zk

import (
	"fmt"
	"path/filepath"
)

// Options says what Load prepares beyond verifying.
type Options struct {
	Prove []Circuit // proving keys to load; verifying keys are always loaded
}

// Keys are the proof keys of one network. They are read-only after Load and
// safe for concurrent use; proofs are made one at a time.
type Keys struct {
	shape    shape
	circuits map[Circuit]*circuitKeys
	manifest [32]byte
	insecure bool
}

// circuitKeys are the keys of one circuit. Read-only.
type circuitKeys struct {
	verifying *verifying
	vkHash    [32]byte // SHA-256 of the .vk file: part of every statement
	proving   *proving // nil unless asked for
}

// Load reads and checks the keys under dir: manifest.json and for each circuit
// NAME.vk, and NAME.pk of those to prove. manifest is the SHA-256 of the
// manifest, from the cluster configuration. What it reads and refuses is ErrKeys,
// or ErrEncoding for a manifest that is none. Each prover makes and verifies one
// proof before it is used.
//
// It does not check how the keys were made; Insecure tells whether by a set-up
// that can forge, and `statnet ceremony verify` replays any other.
func Load(dir string, manifest [32]byte, opt Options) (*Keys, error) {
	return load(dir, manifest, fullShape, pinned[System], opt)
}

func load(dir string, want [32]byte, sh shape, pins map[Circuit]string, opt Options) (*Keys, error) {
	m, err := readManifest(filepath.Join(dir, manifestName), want)
	if err != nil {
		return nil, fmt.Errorf("load proof keys: %w", err)
	}
	if m.Version == firstManifest {
		sh, pins = firstShape, pinned[FirstRelease]
	}
	k := &Keys{shape: sh, circuits: map[Circuit]*circuitKeys{}, manifest: want, insecure: m.insecure()}
	for _, d := range definitions() {
		e, err := m.entry(d.name)
		if err != nil {
			return nil, fmt.Errorf("load proof keys: %w", err)
		}
		if pin := pins[d.name]; e.CCS != pin {
			return nil, fmt.Errorf("load proof keys: circuit %s has hash %.16s, this program has %.16s: %w", d.name, e.CCS, pin, ErrKeys)
		}
		if k.circuits[d.name], err = loadVerifying(dir, e); err != nil {
			return nil, fmt.Errorf("load verifying key of %s: %w", d.name, err)
		}
	}
	for _, c := range opt.Prove {
		if err := k.loadProving(dir, m, c); err != nil {
			return nil, fmt.Errorf("load proving key of %s: %w", c, err)
		}
	}
	return k, nil
}

// Insecure says whether the keys come from a set-up whose secrets one machine
// knew. Every result must say so.
func (k *Keys) Insecure() bool { return k.insecure }

// System names the proof system that the keys are for.
func (k *Keys) System() string { return k.shape.system() }

// Manifest returns the SHA-256 of the manifest.
func (k *Keys) Manifest() [32]byte { return k.manifest }

func loadVerifying(dir string, e manifestEntry) (*circuitKeys, error) {
	b, err := readHashed(filepath.Join(dir, e.Circuit+".vk"), e.VK, maxVerifyingKey)
	if err != nil {
		return nil, err
	}
	v, err := parseVerifying(Circuit(e.Circuit), b)
	if err != nil {
		return nil, err
	}
	hash, err := parseHash(e.VK)
	if err != nil {
		return nil, err
	}
	return &circuitKeys{verifying: v, vkHash: hash}, nil
}

func (k *Keys) loadProving(dir string, m *manifest, c Circuit) error {
	d, err := definitionOf(c)
	if err != nil {
		return err
	}
	e, err := m.entry(c)
	if err != nil {
		return err
	}
	comp, err := compile(d, k.shape)
	if err != nil {
		return err
	}
	hash, err := comp.hash()
	if err != nil {
		return err
	}
	if hash != e.CCS || comp.r1cs.GetNbConstraints() != e.Constraints {
		return fmt.Errorf("constraints have hash %.16s, manifest %.16s: %w", hash, e.CCS, ErrKeys)
	}
	key, err := readProving(filepath.Join(dir, e.Circuit+".pk"), e.PK)
	if err != nil {
		return err
	}
	return k.arm(d, &proving{compiled: comp, key: key})
}

// arm lets the circuit be proven, after one proof has been made and verified.
func (k *Keys) arm(d definition, p *proving) error {
	if err := p.check(d.rounds); err != nil {
		return err
	}
	ck := k.circuits[d.name]
	st, a, err := d.sample(k.shape)
	if err != nil {
		return fmt.Errorf("self-test: %w", err)
	}
	public, err := st.bind(k.shape, ck.vkHash)
	if err != nil {
		return fmt.Errorf("self-test: %w", err)
	}
	proof, err := p.prove(public, a)
	if err != nil {
		return fmt.Errorf("self-test: %w: %w", ErrKeys, err)
	}
	if err := k.Verify(st, proof); err != nil {
		return fmt.Errorf("self-test: %w: %w", ErrKeys, err)
	}
	ck.proving = p
	return nil
}

// check refuses keys that would not hide: a mask whose basis point is the
// neutral element masks nothing.
func (p *proving) check(rounds int) error {
	if randomizeID == 0 {
		return fmt.Errorf("the library has no hint %s: %w", randomizeName, ErrKeys)
	}
	if len(p.key.CommitmentKeys) != rounds {
		return fmt.Errorf("%d commitment keys, want %d: %w", len(p.key.CommitmentKeys), rounds, ErrKeys)
	}
	for i, list := range p.compiled.lists {
		basis := p.key.CommitmentKeys[i].Basis
		if len(basis) != len(list.PrivateCommitted) {
			return fmt.Errorf("commitment key %d has %d points, want %d: %w", i, len(basis), len(list.PrivateCommitted), ErrKeys)
		}
		for j, wire := range list.PrivateCommitted {
			if p.compiled.isMask(wire) && basis[j].IsInfinity() {
				return fmt.Errorf("commitment %d has a mask that hides nothing: %w", i, ErrKeys)
			}
		}
	}
	return nil
}
