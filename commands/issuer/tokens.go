package issuer

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"statnet/crypto/pki"
	"statnet/internal/disk"
	"statnet/internal/node"
)

// Tokens is the folder of the tokens that were given out and not used yet: one
// file each, named by the token's digest, mode 0600. `token create` writes them,
// a running issuer spends them; a rename is what makes use single.
//
//	<32 hex digits>        not used     <32 hex digits>.used     used, kept a day for the operator
type Tokens string

func tokensOf(n *node.Node) Tokens { return Tokens(filepath.Join(n.Config.DataDir, "tokens")) }

const (
	usedSuffix = ".used"
	keepUsed   = 24 * time.Hour
	maxTokens  = 1000 // open at once
)

var lookupForm = regexp.MustCompile(`^[0-9a-f]{32}$`)

// add keeps a new token, and forgets those whose time is long over.
func (t Tokens) add(tok *pki.Token, now time.Time) error {
	dir := string(t)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return fmt.Errorf("keep token: %w", err)
	}
	if open, err := t.sweep(now); err != nil || open >= maxTokens {
		return errors.Join(err, fmt.Errorf("keep token: %d are open, at most %d", open, maxTokens))
	}
	f, err := os.OpenFile(filepath.Join(dir, tok.Lookup()), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return fmt.Errorf("keep token: %w", err)
	}
	_, werr := f.WriteString(tok.Text())
	if err := errors.Join(werr, f.Sync(), f.Close(), disk.SyncDir(dir)); err != nil {
		return fmt.Errorf("keep token: %w", err)
	}
	return nil
}

// void removes the unused tokens of a node.
func (t Tokens) void(node string) error {
	entries, err := os.ReadDir(string(t))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, e := range entries {
		if tok, unusable := t.open(e.Name()); unusable == nil && tok.Identity.Path() == node {
			err = errors.Join(err, os.Remove(filepath.Join(string(t), e.Name())))
		}
	}
	if err := errors.Join(err, disk.SyncDir(string(t))); err != nil {
		return fmt.Errorf("void the earlier tokens of %s: %w", node, err)
	}
	return nil
}

// open reads a token that is not used.
func (t Tokens) open(lookup string) (*pki.Token, error) {
	if !lookupForm.MatchString(lookup) { // it becomes a file name
		return nil, errors.New("no such token")
	}
	text, err := os.ReadFile(filepath.Join(string(t), lookup))
	if errors.Is(err, fs.ErrNotExist) {
		if _, used := os.Stat(filepath.Join(string(t), lookup+usedSuffix)); used == nil {
			return nil, errors.New("used already")
		}
		return nil, errors.New("no such token")
	}
	if err != nil {
		return nil, err
	}
	tok, err := pki.ParseToken(string(text))
	if err != nil {
		return nil, err
	}
	if tok.Lookup() != lookup {
		return nil, errors.New("the token's file holds another token")
	}
	return tok, nil
}

// spend makes a token used. Of two at once, one fails.
func (t Tokens) spend(lookup string) error {
	from := filepath.Join(string(t), lookup)
	if err := os.Rename(from, from+usedSuffix); err != nil {
		if errors.Is(err, fs.ErrNotExist) {
			return errors.New("used already")
		}
		return fmt.Errorf("spend token: %w", err)
	}
	return disk.SyncDir(string(t)) // before anything is signed for it
}

// sweep removes tokens a day after their end and counts the open ones.
func (t Tokens) sweep(now time.Time) (open int, err error) {
	entries, err := os.ReadDir(string(t))
	if err != nil {
		return 0, err
	}
	for _, e := range entries {
		lookup, used := strings.CutSuffix(e.Name(), usedSuffix)
		if !lookupForm.MatchString(lookup) {
			continue
		}
		file := filepath.Join(string(t), e.Name())
		text, err := os.ReadFile(file)
		if err != nil {
			continue
		}
		tok, err := pki.ParseToken(string(text))
		switch {
		case err != nil || now.Sub(tok.Expires) > keepUsed:
			_ = os.Remove(file) // of no use to anyone; the next sweep tries again
		case !used && now.Before(tok.Expires):
			open++
		}
	}
	return open, nil
}
