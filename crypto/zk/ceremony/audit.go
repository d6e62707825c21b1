package ceremony

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark-crypto/ecc/bn254/mpcsetup"

	"statnet/crypto/zk"
	"statnet/crypto/zk/msm"
)

// audit checks the files of a ceremony in their order, each against the one before it. Its fields hold the state after the
// newest file. After an error it must not be used again.
type audit struct {
	c    *Ceremony
	next int // index of the first entry that has not been checked

	powers *powers // in phase 1; nil before the first contribution

	// In phase 2, each slice has one element for each circuit.
	weights    fr.Vector // never leave this process
	inputs     []File    // hold the wires
	wires      []*wires  // nil if the audit resumed within phase 2
	parameters []*parameters
	summaries  []summary
}

// newAudit returns an audit that starts after the contribution with index base, which the caller knows to be valid together
// with all that precedes it. With a negative base it starts at the beginning.
func (c *Ceremony) newAudit(base int) (*audit, error) {
	a := &audit{c: c, next: base + 1}
	if base < 0 {
		return a, nil
	}
	e := c.t.Entries[base]
	if e.Round == RoundPhase1 {
		a.powers = newPowers(int(c.t.Head.Domain))
		return a, c.load(e.Files[0], a.powers.content())
	}
	a.inputs = e.Inputs
	for i, x := range c.set.circuits {
		p := x.newParameters()
		if err := c.load(e.Files[i], p.content()); err != nil {
			return nil, err
		}
		a.addCircuit(p)
	}
	return a, nil
}

// addCircuit records the state from which the next circuit's contributions are checked.
func (a *audit) addCircuit(p *parameters) {
	for _, v := range p.vectors {
		a.weights = append(a.weights, msm.RandomWeights(max(0, len(v)-len(a.weights)))...)
	}
	a.parameters, a.summaries = append(a.parameters, p), append(a.summaries, p.summarise(a.weights))
}

// checkEntries checks the contributions of t that the audit has not seen.
func (a *audit) checkEntries(t *Transcript) error {
	for ; a.next < len(t.Entries); a.next++ {
		var err error
		switch e := t.Entries[a.next]; e.Round {
		case RoundPhase1:
			err = a.checkPhase1(e)
		case RoundPhase2:
			err = a.checkPhase2(e)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (a *audit) checkPhase1(e Entry) error {
	b, err := a.c.read(e.Files[0])
	if err != nil {
		return err
	}
	a.c.report("phase 1: %s", e.By)
	if err := a.advancePowers(b, challengeOf(e.Previous, e.Files[0].Name)); err != nil {
		return &ContributionError{e.By, e.Round, err}
	}
	return nil
}

func (a *audit) checkPhase2(e Entry) error {
	if err := a.checkStart(); err != nil {
		return err
	}
	a.c.report("phase 2: %s", e.By)
	if !slices.Equal(e.Inputs, a.inputs) {
		return &ContributionError{e.By, e.Round, errors.New("it builds on other wires than those of phase 1")}
	}
	for i, f := range e.Files {
		b, err := a.c.read(f)
		if err != nil {
			return err
		}
		if err := a.advanceParameters(i, b, challengeOf(e.Previous, f.Name)); err != nil {
			return &ContributionError{e.By, e.Round, fmt.Errorf("circuit %s: %w", a.c.set.circuits[i].name, err)}
		}
	}
	return nil
}

// advancePowers checks a file of phase 1 and makes it the audit's state.
func (a *audit) advancePowers(file []byte, challenge Hash) error {
	before := a.powers
	a.powers = newPowers(int(a.c.t.Head.Domain))
	if err := a.powers.content().decode(file); err != nil {
		return err
	}
	return a.powers.check(before, challenge)
}

// advanceParameters checks a file of phase 2 and makes it the audit's state of circuit i.
func (a *audit) advanceParameters(i int, file []byte, challenge Hash) error {
	before, p := a.summaries[i], a.parameters[i]
	p.proofs, p.secrets = make([]mpcsetup.UpdateProof, len(p.secrets)), make([]g2, len(p.secrets)) // before shares the old ones
	if err := p.content().decode(file); err != nil {
		return err
	}
	a.summaries[i] = p.summarise(a.weights)
	return a.summaries[i].check(before, challenge)
}

var errBeacon = errors.New("its factors are not the beacon's")

// checkStart checks the beacon of phase 1 and the wires, and moves the audit to the start of phase 2, unless it is past it.
func (a *audit) checkStart() error {
	if a.inputs != nil {
		return nil
	}
	b, err := a.c.readDerived(phase1Beacon)
	if err != nil {
		return err
	}
	u := a.c.phase1Update()
	if err = a.advancePowers(b, u.challenge); err == nil && !slices.Equal(a.powers.proofs, u.proofs) {
		err = errBeacon
	}
	if err != nil {
		return derivedError(phase1Beacon, err)
	}
	equation := newWireCheck(a.powers)
	if err := a.enterPhase2(equation.add); err != nil {
		return err
	}
	if !equation.holds() {
		return derivedError("phase2/*/"+wiresFile, errors.New("a point is not the value of its polynomial at τ"))
	}
	a.c.report("phase 1: %d contributions, sealed", len(a.c.t.Head.Contributors))
	return nil
}

// enterPhase2 reads the wires, passes them to check, and derives the start of phase 2 from them and from a.powers.
func (a *audit) enterPhase2(check func(circuit, *wires) error) error {
	for _, x := range a.c.set.circuits {
		name, w := wiresName(string(x.name)), x.newWires()
		b, err := a.c.readDerived(name)
		if err != nil {
			return err
		}
		if err = w.content().decode(b); err == nil {
			err = check(x, w)
		}
		if err != nil {
			return derivedError(name, err)
		}
		a.inputs, a.wires = append(a.inputs, File{name, sha256.Sum256(b)}), append(a.wires, w)
		a.addCircuit(x.firstParameters(a.powers, w))
	}
	a.powers = nil
	return nil
}

// finish checks the beacon of phase 2 and returns the keys. The audit must have seen all entries.
func (a *audit) finish() (map[zk.Circuit]zk.KeyPair, error) {
	keys := map[zk.Circuit]zk.KeyPair{}
	for i, x := range a.c.set.circuits {
		name, u := phase2Beacon(string(x.name)), a.c.phase2Update(i)
		b, err := a.c.readDerived(name)
		if err != nil {
			return nil, err
		}
		if err = a.advanceParameters(i, b, u.challenge); err == nil && !slices.Equal(a.parameters[i].proofs, u.proofs) {
			err = errBeacon
		}
		if err != nil {
			return nil, derivedError(name, err)
		}
		w, err := a.wiresOf(i)
		if err != nil {
			return nil, err
		}
		if keys[x.name], err = x.assemble(w, a.parameters[i]); err != nil {
			return nil, fmt.Errorf("assemble the keys of circuit %s: %w", x.name, err)
		}
		a.c.report("phase 2, circuit %s: %d contributions, sealed", x.name, len(a.c.t.Head.Contributors))
	}
	return keys, nil
}

// wiresOf returns the wires of circuit i. If the audit resumed within phase 2, its base vouches for their digest.
func (a *audit) wiresOf(i int) (*wires, error) {
	if a.wires != nil {
		return a.wires[i], nil
	}
	w := a.c.set.circuits[i].newWires()
	return w, a.c.load(a.inputs[i], w.content())
}

// derivedError reports a wrong file that no contributor signed.
func derivedError(name string, err error) error {
	return fmt.Errorf("%s does not follow from the contributions: %v: %w", name, err, ErrTranscript)
}
