package ceremony

// The files named version2 continue and verify ceremonies of versions 1 and 2, with gnark's mpcsetup.

import (
	"fmt"

	"github.com/consensys/gnark/backend/groth16/bn254/mpcsetup"

	"statnet/crypto/zk"
)

func startName(circuit string) string { return "phase2/" + circuit + "/00-start.bin" }

// contributeCompressed writes the files of e.
func (c *Ceremony) contributeCompressed(e *Entry) error {
	for i, name := range fileNames(c.t.Head, e.Round, e.By) {
		b, err := c.compressedFile(e.Round, i)
		if err != nil {
			return err
		}
		f, err := c.store(name, b)
		if err != nil {
			return err
		}
		e.Files = append(e.Files, f)
	}
	return nil
}

// compressedFile computes this turn's i-th file from the previous contributor's.
func (c *Ceremony) compressedFile(r Round, i int) ([]byte, error) {
	done := c.t.entriesOf(r)
	if r == RoundPhase1 {
		if len(done) == 0 {
			return contributePhase1(nil, c.t.Head.Domain)
		}
		before, err := c.read(done[len(done)-1].Files[i])
		if err != nil {
			return nil, err
		}
		return contributePhase1(before, c.t.Head.Domain)
	}
	circuit := c.set.circuits[i]
	if len(done) == 0 {
		start, err := c.readDerived(startName(string(circuit.name)))
		if err != nil {
			return nil, err
		}
		return circuit.contributePhase2(start, true)
	}
	before, err := c.read(done[len(done)-1].Files[i])
	if err != nil {
		return nil, err
	}
	return circuit.contributePhase2(before, false)
}

func (c *Ceremony) startCompressed() error {
	commons, err := c.replayPhase1()
	if err != nil {
		return fmt.Errorf("seal phase 1: %w", err)
	}
	for _, x := range c.set.circuits {
		b, err := x.start(commons)
		if err != nil {
			return fmt.Errorf("start phase 2 of circuit %s: %w", x.name, err)
		}
		if err := c.write(startName(string(x.name)), b); err != nil {
			return fmt.Errorf("start phase 2 of circuit %s: %w", x.name, err)
		}
		c.report("%s: %d bytes", startName(string(x.name)), len(b))
	}
	return nil
}

func (c *Ceremony) replayPhase1() (*mpcsetup.SrsCommons, error) {
	if err := c.checkFiles(); err != nil {
		return nil, err
	}
	entries := c.t.entriesOf(RoundPhase1)
	commons, err := replayPhase1(c.t.Head.Domain, c.t.beacon(RoundPhase1), paths(entries), func(i int) ([]byte, error) {
		c.report("phase 1: %s", entries[i].By)
		return c.read(entries[i].Files[0])
	})
	if err != nil {
		return nil, err
	}
	c.report("phase 1: %d contributions, sealed", len(entries))
	return commons, nil
}

func (c *Ceremony) replayCompressed() (map[zk.Circuit]zk.KeyPair, error) {
	commons, err := c.replayPhase1()
	if err != nil {
		return nil, err
	}
	entries := c.t.entriesOf(RoundPhase2)
	keys := map[zk.Circuit]zk.KeyPair{}
	for j, x := range c.set.circuits {
		pair, err := x.replayPhase2(commons, c.t.beacon(RoundPhase2), paths(entries), func(i int) ([]byte, error) {
			if i < 0 {
				return c.readDerived(startName(string(x.name)))
			}
			return c.read(entries[i].Files[j])
		})
		if err != nil {
			return nil, err
		}
		keys[x.name] = pair
		c.report("phase 2, circuit %s: %d contributions, sealed", x.name, len(entries))
	}
	return keys, nil
}

func paths(entries []Entry) []string {
	var out []string
	for _, e := range entries {
		out = append(out, e.By)
	}
	return out
}
