package ceremony

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
)

// recordTurn appends the hash of a turn to the nonce file, and for a reveal also a mark of its round.
//
// It refuses to reveal a nonce after other contributions than the first time, because those could have
// been chosen with knowledge of the beacon. A repeated turn passes, since its signature is deterministic.
func recordTurn(file string, e Entry) error {
	h := e.hash()
	hashes := h[:]
	if e.Round == RoundReveal || e.Round == RoundFinish {
		taken, err := readTurns(file)
		if err != nil {
			return err
		}
		mark := hashFields("statnet/v1/ceremony/revealed", []byte(e.Round))
		if taken[mark] && !taken[h] {
			return fmt.Errorf("this node has revealed its nonce after other contributions: %w", ErrTranscript)
		}
		hashes = append(hashes, mark[:]...)
	}
	if err := writeSynced(file, os.O_APPEND, hashes); err != nil {
		return fmt.Errorf("remember the turn: %w", err)
	}
	return nil
}

// readTurns returns the hashes in a nonce file.
func readTurns(file string) (map[Hash]bool, error) {
	b, err := os.ReadFile(file)
	taken := map[Hash]bool{}
	for ; len(b) >= len(Hash{}); b = b[len(Hash{}):] {
		taken[Hash(b[:len(Hash{})])] = true
	}
	return taken, err
}

// writeSynced returns once b is on disk: a node that loses its nonce file cannot
// finish the ceremony.
func writeSynced(file string, flag int, b []byte) error {
	f, err := os.OpenFile(file, os.O_WRONLY|flag, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(b)
	return errors.Join(err, f.Sync(), f.Close())
}

// Own checks that every turn signed as path is recorded in nonceFile. It
// returns [ErrTranscript] if there is no such turn, or if one is not recorded,
// which means that another party holds the node's record key.
func (t *Transcript) Own(path, nonceFile string) error {
	taken, err := readTurns(nonceFile)
	if err != nil {
		return fmt.Errorf("find own turns: %w", err)
	}
	if _, err := readNonce(nonceFile, t.Head.hash()); err != nil {
		return fmt.Errorf("find own turns: %w", err)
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
	if n, err := readNonce(file, head); err == nil {
		return n, nil
	}
	var n Hash
	rand.Read(n[:])
	if err := writeSynced(file, os.O_CREATE|os.O_TRUNC, append(n[:], head[:]...)); err != nil {
		return n, fmt.Errorf("store nonce: %w", err)
	}
	return n, nil
}

// readNonce reads a nonce file, which holds the nonce, the hash of its
// ceremony's head and the hashes of the turns taken.
func readNonce(file string, head Hash) (Hash, error) {
	b, err := os.ReadFile(file)
	if err != nil {
		return Hash{}, err
	}
	switch {
	case len(b) < 2*len(head) || len(b)%len(head) != 0:
		return Hash{}, fmt.Errorf("%s has %d bytes, it was damaged", file, len(b))
	case Hash(b[len(head):2*len(head)]) != head:
		return Hash{}, fmt.Errorf("%s is of another ceremony", file)
	}
	return Hash(b[:len(head)]), nil
}
