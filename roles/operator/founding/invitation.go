package founding

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"statnet/config"
	"statnet/crypto/pki"
	"statnet/internal/disk"
	"statnet/roles/operator/provision"
)

// InvitationsDir is the folder with one file for each machine but the coordinator. It is in the ward's
// folder during the founding, and afterwards in the data directory of the issuer.
const InvitationsDir = "founding"

// tokenLife leaves the other parties a working day.
const tokenLife = 24 * time.Hour

// invitation is what the coordinator knows about another machine.
type invitation struct {
	Token    string     `json:"token"`
	Digest   config.Hex `json:"ward_digest"` // of the coordinator's copy
	Nodes    []string   `json:"nodes"`       // paths
	Officers []string   `json:"officers"`    // ids

	Keys    provision.PublicKeys `json:"keys"`    // the first that were sent, which no others replace
	Awaited []string             `json:"awaited"` // the nodes that have not enrolled with Digest

	machine string // the name of its file
	token   *pki.Token
}

// hasExpired reports whether the token was left unused for too long.
func (i *invitation) hasExpired(now time.Time) bool {
	return len(i.Keys) == 0 && !now.Before(i.token.Expires)
}

// invitations is the path of an [InvitationsDir].
type invitations string

// list returns all invitations, in the order of their machines' names.
func (dir invitations) list() (all []*invitation, err error) {
	entries, err := os.ReadDir(string(dir))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, e := range entries {
		if disk.IsTemporary(e.Name()) {
			continue
		}
		i, err := dir.read(e.Name())
		if errors.Is(err, fs.ErrNotExist) { // the operator has just deleted it, to replace its token
			continue
		}
		if err != nil {
			return nil, err
		}
		all = append(all, i)
	}
	return all, err
}

func (dir invitations) read(machine string) (*invitation, error) {
	file := filepath.Join(string(dir), machine)
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	i := &invitation{machine: machine}
	if err = json.Unmarshal(text, i); err == nil {
		i.token, err = pki.ParseToken(i.Token)
	}
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", file, err)
	}
	return i, nil
}

func (dir invitations) save(i *invitation) error {
	text, err := json.Marshal(i)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(string(dir), 0o700); err != nil {
		return err
	}
	return disk.WriteFile(filepath.Join(string(dir), i.machine), text)
}

// update makes the invitations those of a plan, and returns them in the order of its machines.
func (dir invitations) update(p *Plan, root [32]byte, now time.Time) (current []*invitation, err error) {
	for _, m := range p.Machines[1:] {
		i, err := dir.invite(p, m, root, now)
		if err != nil {
			return nil, err
		}
		current = append(current, i)
	}
	stored, err := dir.list()
	for _, i := range stored {
		if !slices.ContainsFunc(p.Machines[1:], func(m Machine) bool { return m.Name == i.machine }) {
			err = errors.Join(err, os.Remove(filepath.Join(string(dir), i.machine)))
		}
	}
	return current, err
}

// invite returns a machine's invitation. It replaces a token that has expired or no longer fits the
// plan. After an edit of the plan, a machine keeps its keys but must enrol again.
func (dir invitations) invite(p *Plan, m Machine, root [32]byte, now time.Time) (*invitation, error) {
	fresh, err := pki.NewToken(p.identity(m.Nodes[0]), p.Ward.Operators[0].EnrolAddress, root, now.Add(tokenLife))
	if err != nil {
		return nil, err
	}
	i, err := dir.read(m.Name)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if i == nil || i.hasExpired(now) || !isAlike(i.token, fresh) {
		i = &invitation{Token: fresh.Text(), Keys: provision.PublicKeys{}, machine: m.Name, token: fresh}
	}
	if slices.Equal(i.Digest, p.digest()) {
		return i, nil
	}
	i.Digest, i.Officers, i.Nodes = p.digest(), m.Officers, nil
	for _, n := range m.Nodes {
		i.Nodes = append(i.Nodes, n.Path())
	}
	i.Awaited = slices.Clone(i.Nodes)
	return i, dir.save(i)
}

// isAlike reports whether two tokens differ only in their secret and expiry.
func isAlike(a, b *pki.Token) bool {
	return a.Identity == b.Identity && a.Issuer == b.Issuer && a.Root == b.Root
}

// currentKeys omits the keys of entries that an edit of the plan has moved to another machine.
func (i *invitation) currentKeys() provision.PublicKeys {
	paths := slices.Clone(i.Nodes)
	for _, id := range i.Officers {
		paths = append(paths, officerPath(id))
	}
	return i.Keys.Of(paths)
}
