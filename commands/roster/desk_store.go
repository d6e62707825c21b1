package roster

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/internal/disk"
	"statnet/roles/node/numbered"
)

// Stage is the place of a change in its life cycle:
//
//	Preview ─▶ Open ─the last Sign─▶ Undecided ─the ledger─▶ Taken, Dropped, or Open again if refused
//
// A change has a file from its preview until [Desk.Forget], and each signature is in that file before
// it is sent. The stage is not stored: it follows from the file and the ledger, so it is right
// wherever a process has stopped.
type Stage int

// The stages. The last two are final.
const (
	Open      Stage = iota // it lacks a signature, so the ledger cannot have it
	Undecided              // the ledger may have it, or may still take it
	Taken                  // it is or was the policy in force
	Dropped                // the ledger can no longer take it
)

// IsSigned reports whether an officer's signature stands: the change is then no longer the form's to alter.
func (c *Change) IsSigned() bool {
	return c.Stage == Undecided || c.Stage == Taken || len(c.Signed) > 0
}

// deskEntry is what the desk stores with a proposal. Patient, Action and Returned describe it once
// the policy that it changes has ended.
type deskEntry struct {
	Patient  string           `json:"patient"`
	Action   Action           `json:"action"`
	Returned []numbered.Patch `json:"returned,omitempty"`
	Warnings []string         `json:"warnings,omitempty"` // unused; a change that 0.12 stored may have the key
	Form     url.Values       `json:"form,omitempty"`
}

func (d *Desk) fileOf(c *Change) string { return filepath.Join(d.folder, c.Fingerprint+".json") }

func (d *Desk) store(c *Change) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.write(c)
}

func (d *Desk) write(c *Change) error {
	p, err := newProposal(d.ledger.origin, c.body, c.Lines)
	if err != nil {
		return err
	}
	p.Approvals, p.Desk = encodeApprovals(c.approvals), &deskEntry{Patient: c.Patient, Action: c.Action, Returned: c.Returned, Form: c.Form}
	if err := disk.MakeFolder(d.folder); err != nil {
		return fmt.Errorf("store the change: %w", err)
	}
	if err := p.write(d.fileOf(c)); err != nil {
		return fmt.Errorf("store the change: %w", err)
	}
	return disk.LikeFolder(d.fileOf(c))
}

// Forget deletes a change with its signatures. That cancels only one that is [Open].
func (d *Desk) Forget(c *Change) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if err := os.Remove(d.fileOf(c)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return disk.SyncDir(d.folder)
}

// Changes returns the stored changes in the order of their policies. It asks no verifier. If some
// cannot be read, it returns the others with an error.
func (d *Desk) Changes() (out []*Change, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	entries, err := os.ReadDir(d.folder)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, e := range entries {
		if filepath.Ext(e.Name()) != ".json" {
			continue
		}
		c, unread := d.load(filepath.Join(d.folder, e.Name()))
		if err = cmp.Or(err, unread); c != nil {
			out = append(out, c)
		}
	}
	slices.SortStableFunc(out, func(a, b *Change) int { return cmp.Compare(a.body.seq(), b.body.seq()) })
	for _, c := range out {
		if c.Stage == Open {
			c.addWarningsBeside(out)
		}
	}
	return out, err
}

// load returns the change in a file, or nil if the file has none of this desk's.
func (d *Desk) load(file string) (*Change, error) {
	p, err := readProposal(file)
	if err != nil || p.Origin != d.ledger.origin || p.Kind != Policy {
		return nil, err
	}
	b, err := p.decodeBody()
	approvals, unsigned := decodeApprovals(p.Approvals)
	if err = cmp.Or(err, unsigned); err != nil {
		return nil, fmt.Errorf("read %s: %w", file, err)
	}
	c, err := d.judge(b, approvals)
	isDescribed := err == nil && c.Patient != ""
	switch {
	case err != nil:
		return nil, fmt.Errorf("read %s: %w", file, err)
	case p.Desk == nil && isDescribed: // 0.11 stored no entry
		return c, d.write(c)
	case p.Desk == nil && c.Stage >= Taken:
		return nil, os.Remove(file)
	case p.Desk == nil:
		return nil, nil
	case !isDescribed:
		c.Fingerprint, c.Patient, c.Action, c.Returned = p.fingerprint(), p.Desk.Patient, p.Desk.Action, p.Desk.Returned
	}
	c.Form = p.Desk.Form
	return c, nil
}

// judge returns a change with its stage. It describes only one that can become the next policy.
func (d *Desk) judge(b body, approvals []record.Approval) (c *Change, err error) {
	c = &Change{Stage: Dropped, body: b}
	var winner fsm.PolicyEntry
	var isDecided bool
	d.followed.View(func(s *fsm.State) {
		switch winner, isDecided = s.PolicyNumbered(b.seq()); {
		case isDecided:
		case b.seq() > s.Policy().Seq+1, int64(b.policy.From) > s.LedgerTime()/1000:
			c.Stage = Open // this copy of the ledger has not reached the preview's
			if len(approvals) > 0 {
				c.Stage = Undecided
			}
		case b.check(s) == nil:
			c, err = d.describe(s, b, approvals)
		}
	})
	if !isDecided {
		return c, err
	}
	leaf, err := d.followed.Leaf(winner.Leaf)
	if err != nil {
		return nil, err
	}
	e, err := record.Decode(leaf)
	if err != nil {
		return nil, err
	}
	if policy, ok := e.Payload.(*record.Policy); ok && bytes.Equal(policy.Body.Document, b.policy.Document) {
		c.Stage = Taken // also if a command has made the same change
	}
	return c, nil
}
