package ceremony

import (
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
)

// Signer signs a node's turns with its record key.
type Signer interface {
	Path() string
	Sign(msg []byte) ([]byte, error)
}

// Contribute takes the next turn, which must be the signer's. nonceFile, of
// mode 0600, stores the signer's beacon nonce until it is revealed, and the
// hashes of the signer's turns for [Transcript.Own].
func (c *Ceremony) Contribute(s Signer, nonceFile string) (Round, error) {
	round, by, ok := c.t.Due()
	if !ok {
		return "", fmt.Errorf("contribute: all turns are done: %w", ErrTurn)
	}
	if by.Path != s.Path() {
		return "", fmt.Errorf("contribute: the next turn (%s) is that of %s, not of %s: %w", round, by.Path, s.Path(), ErrTurn)
	}
	e := Entry{Round: round, By: by.Path, Previous: c.t.last()}
	if err := c.perform(&e, nonceFile); err != nil {
		return round, fmt.Errorf("contribute %s: %w", round, err)
	}
	sig, err := s.Sign(e.signed())
	if err == nil && len(sig) != len(e.Signature) {
		err = fmt.Errorf("signature of %d bytes, want %d", len(sig), len(e.Signature))
	}
	if err != nil {
		return round, fmt.Errorf("contribute %s: sign: %w", round, err)
	}
	e.Signature = Signature(sig)
	if err := recordTurn(nonceFile, e); err != nil {
		return round, fmt.Errorf("contribute %s: %w", round, err)
	}
	c.t.Entries = append(c.t.Entries, e)
	if err := c.t.check(); err != nil { // a record key that is not the roster's
		return round, fmt.Errorf("contribute %s: %w", round, err)
	}
	return round, c.save()
}

// perform does the work of this turn and fills in the value or files of e.
func (c *Ceremony) perform(e *Entry, nonceFile string) error {
	if e.Round != RoundPhase1 && e.Round != RoundPhase2 {
		value, err := c.nonce(e, nonceFile)
		e.Value = &value
		return err
	}
	for i, name := range fileNames(c.t.Head, e.Round, e.By) {
		out, err := c.contribution(e.Round, i)
		if err != nil {
			return err
		}
		if err := c.write(name, out); err != nil {
			return err
		}
		c.report("%s: %d bytes", name, len(out))
		e.Files = append(e.Files, File{Name: name, SHA256: sha256.Sum256(out)})
	}
	return nil
}

// nonce returns the value that e publishes: the signer's secret in the last
// round, and in each earlier round a commitment to the value that the next one
// reveals.
func (c *Ceremony) nonce(e *Entry, nonceFile string) (value Hash, err error) {
	if e.Round == RoundCommit {
		value, err = newNonce(nonceFile, c.t.Head.hash())
	} else if value, err = readNonce(nonceFile, c.t.Head.hash()); err != nil {
		err = fmt.Errorf("read the nonce that was committed to: %w", err)
	}
	for range c.t.Head.reveals(e.Round) {
		value = commitTo(e.By, value)
	}
	return value, err
}

// contribution computes this turn's i-th file from the previous contributor's.
func (c *Ceremony) contribution(r Round, i int) ([]byte, error) {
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
		start, err := c.readStart(circuit)
		if errors.Is(err, os.ErrNotExist) {
			return nil, fmt.Errorf("phase 2 has no start yet: seal phase 1 first (statnet ceremony seal): %w", ErrTurn)
		}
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

// recordTurn appends the hash of a turn to the nonce file.
func recordTurn(file string, e Entry) error {
	f, err := os.OpenFile(file, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return fmt.Errorf("remember the turn: %w", err)
	}
	h := e.hash()
	_, err = f.Write(h[:])
	return errors.Join(err, f.Close())
}

// Own checks that every turn signed as path is recorded in nonceFile. It
// returns [ErrTranscript] if there is no such turn, or if one is not recorded,
// which means that another party holds the node's record key.
func (t *Transcript) Own(path, nonceFile string) error {
	b, err := os.ReadFile(nonceFile)
	if err != nil {
		return fmt.Errorf("find own turns: %w", err)
	}
	if _, err := readNonce(nonceFile, t.Head.hash()); err != nil {
		return fmt.Errorf("find own turns: %w", err)
	}
	taken := map[Hash]bool{}
	for ; len(b) >= len(Hash{}); b = b[len(Hash{}):] {
		taken[Hash(b[:len(Hash{})])] = true
	}
	n := 0
	for i, e := range t.Entries {
		if e.By != path {
			continue
		}
		if n++; !taken[e.hash()] {
			return fmt.Errorf("entry %d (%s by %s) was not made here: %w", i, e.Round, e.By, ErrTranscript)
		}
	}
	if n == 0 {
		return fmt.Errorf("no turn of %s: %w", path, ErrTranscript)
	}
	return nil
}

// newNonce draws a nonce for the ceremony with this head and stores it in a
// file of mode 0600. It reuses the nonce of an interrupted turn, but never that
// of another ceremony.
func newNonce(file string, head Hash) (Hash, error) {
	if info, err := os.Stat(file); err == nil && info.Size() > int64(len(head)) {
		if n, err := readNonce(file, head); err == nil {
			return n, nil
		}
	}
	var n Hash
	rand.Read(n[:])
	if err := os.WriteFile(file, append(n[:], head[:]...), 0o600); err != nil {
		return n, fmt.Errorf("store nonce: %w", err)
	}
	return n, nil
}

// readNonce reads a nonce file, which holds the nonce, the hash of its
// ceremony's head and the hashes of the turns taken. The first release wrote
// only the nonce.
func readNonce(file string, head Hash) (Hash, error) {
	b, err := os.ReadFile(file)
	if err != nil {
		return Hash{}, err
	}
	switch {
	case len(b) == len(head):
	case len(b) < 2*len(head) || len(b)%len(head) != 0:
		return Hash{}, fmt.Errorf("%s has %d bytes, it was damaged", file, len(b))
	case Hash(b[len(head):2*len(head)]) != head:
		return Hash{}, fmt.Errorf("%s is of another ceremony", file)
	}
	return Hash(b[:len(head)]), nil
}
