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
	"statnet/roles/node"
)

// Tokens is the folder of enrolment tokens. Each is a file with mode 0600, named by the token's
// digest. `token create` writes the file and the issuer spends it by renaming it, which guarantees
// single use.
//
//	<32 hex digits>        not used     <32 hex digits>.used     used, kept a day for the operator
type Tokens string

func tokensOf(n *node.Node) Tokens { return Tokens(filepath.Join(n.Config.DataDir, "tokens")) }

const (
	usedSuffix = ".used"
	keepUsed   = 24 * time.Hour
	maxTokens  = 1000 // unused tokens at a time
)

var lookupForm = regexp.MustCompile(`^[0-9a-f]{32}$`)

// add stores a new token and removes long-expired ones.
func (t Tokens) add(tok *pki.Token, now time.Time) error {
	dir := string(t)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return fmt.Errorf("store token: %w", err)
	}
	if open, err := t.removeExpired(now); err != nil || open >= maxTokens {
		return errors.Join(err, fmt.Errorf("store token: %d are unused, at most %d", open, maxTokens))
	}
	f, err := os.OpenFile(filepath.Join(dir, tok.Lookup()), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return fmt.Errorf("store token: %w", err)
	}
	_, werr := f.WriteString(tok.Text())
	if err := errors.Join(werr, f.Sync(), f.Close(), disk.SyncDir(dir)); err != nil {
		return fmt.Errorf("store token: %w", err)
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
		if tok, unusable := t.readUnused(e.Name()); unusable == nil && tok.Identity.Path() == node {
			err = errors.Join(err, os.Remove(filepath.Join(string(t), e.Name())))
		}
	}
	if err := errors.Join(err, disk.SyncDir(string(t))); err != nil {
		return fmt.Errorf("void the earlier tokens of %s: %w", node, err)
	}
	return nil
}

// readUnused returns the token with this lookup id, or an error if it is unknown or spent.
func (t Tokens) readUnused(lookup string) (*pki.Token, error) {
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

// spend marks a token as used. Of concurrent calls, only one succeeds.
func (t Tokens) spend(lookup string) error {
	from := filepath.Join(string(t), lookup)
	if err := os.Rename(from, from+usedSuffix); err != nil {
		if errors.Is(err, fs.ErrNotExist) {
			return errors.New("used already")
		}
		return fmt.Errorf("spend token: %w", err)
	}
	return disk.SyncDir(string(t)) // durable before a certificate is signed
}

// removeExpired removes tokens a day after their expiry, and returns the number of usable ones.
func (t Tokens) removeExpired(now time.Time) (open int, err error) {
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
			_ = os.Remove(file) // on failure, the next call tries again
		case !used && now.Before(tok.Expires):
			open++
		}
	}
	return open, nil
}
