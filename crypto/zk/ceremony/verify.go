package ceremony

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/consensys/gnark/backend/groth16/bn254/mpcsetup"

	"statnet/crypto/zk"
)

// Seal finalises a phase. After the first nonces are revealed it writes the
// start of phase 2. After the last turn it writes the keys and returns the
// SHA-256 of their manifest with done set. Seal is deterministic and uses no
// secret, so any node may run it.
func (c *Ceremony) Seal() (manifest Hash, done bool, err error) {
	switch {
	case c.t.finished():
		keys, err := c.replay()
		if err != nil {
			return Hash{}, false, fmt.Errorf("seal keys: %w", err)
		}
		m, err := c.set.write(filepath.Join(c.dir, KeysDir), c.t.Digest(), keys)
		if err != nil {
			return Hash{}, false, fmt.Errorf("seal keys: %w", err)
		}
		return m, true, nil
	case c.t.complete(RoundReveal) && !c.t.complete(RoundPhase2):
		return Hash{}, false, c.startPhase2()
	}
	r, by, _ := c.t.Due()
	return Hash{}, false, fmt.Errorf("seal: %s has not had its turn (%s) yet: %w", by.Path, r, ErrTurn)
}

func (c *Ceremony) startPhase2() error {
	commons, err := c.replayPhase1()
	if err != nil {
		return fmt.Errorf("seal phase 1: %w", err)
	}
	for _, x := range c.set.circuits {
		b, err := x.start(commons)
		if err != nil {
			return fmt.Errorf("start phase 2 of circuit %s: %w", x.name, err)
		}
		if err := c.write(startName(x), b); err != nil {
			return fmt.Errorf("start phase 2 of circuit %s: %w", x.name, err)
		}
		c.report("%s: %d bytes", startName(x), len(b))
	}
	return nil
}

// Verify replays the whole ceremony, compares the resulting keys byte for byte
// with those in the directory, and returns the SHA-256 of the manifest. It
// trusts nothing in the directory and needs no secret. The keys must not be
// used if it returns an error.
func (c *Ceremony) Verify() (manifest Hash, err error) {
	if !c.t.finished() {
		r, by, _ := c.t.Due()
		return Hash{}, fmt.Errorf("verify ceremony: not finished, %s has not had its turn (%s): %w", by.Path, r, ErrTurn)
	}
	keys, err := c.replay()
	if err != nil {
		return Hash{}, fmt.Errorf("verify ceremony: %w", err)
	}
	tmp, err := os.MkdirTemp("", "statnet-ceremony-*")
	if err != nil {
		return Hash{}, fmt.Errorf("verify ceremony: %w", err)
	}
	defer os.RemoveAll(tmp)
	m, err := c.set.write(tmp, c.t.Digest(), keys)
	if err != nil {
		return Hash{}, fmt.Errorf("verify ceremony: %w", err)
	}
	if err := c.compareKeys(tmp); err != nil {
		return Hash{}, fmt.Errorf("verify ceremony: %w", err)
	}
	c.report("keys: as replayed, manifest %x", m)
	return m, nil
}

// compareKeys checks that every file in the replayed directory has an identical
// copy in KeysDir.
func (c *Ceremony) compareKeys(replayed string) error {
	files, err := os.ReadDir(replayed)
	if err != nil {
		return err
	}
	for _, f := range files {
		want, err := os.ReadFile(filepath.Join(replayed, f.Name()))
		if err != nil {
			return err
		}
		got, err := readFile(filepath.Join(c.dir, KeysDir, f.Name()), maxFile)
		if errors.Is(err, os.ErrNotExist) {
			return fmt.Errorf("%s/%s is missing: seal the ceremony first: %w", KeysDir, f.Name(), ErrTranscript)
		}
		if err != nil {
			return err
		}
		if string(got) != string(want) {
			return fmt.Errorf("%s/%s is not what the transcript gives: %w", KeysDir, f.Name(), ErrTranscript)
		}
	}
	return nil
}

// checkFiles checks the digests of all files. It finds a damaged file in a
// second, where the replay would take minutes to reach it.
func (c *Ceremony) checkFiles() error {
	for _, e := range c.t.Entries {
		for _, f := range e.Files {
			if _, err := c.read(f); err != nil {
				return err
			}
		}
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

func (c *Ceremony) replay() (map[zk.Circuit]zk.KeyPair, error) {
	commons, err := c.replayPhase1()
	if err != nil {
		return nil, err
	}
	entries := c.t.entriesOf(RoundPhase2)
	keys := map[zk.Circuit]zk.KeyPair{}
	for j, x := range c.set.circuits {
		pair, err := x.replayPhase2(commons, c.t.beacon(RoundPhase2), paths(entries), func(i int) ([]byte, error) {
			if i < 0 {
				return c.readStart(x)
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
