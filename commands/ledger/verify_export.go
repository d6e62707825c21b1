package ledger

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"strings"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/merkle"
	"statnet/chain/note"
	"statnet/chain/record"
	"statnet/config"
	"statnet/internal/cli"
)

// exportChecker replays an export while it is read.
type exportChecker struct {
	policy note.Policy // the initial verifiers
	note   []byte      // verified last, once the leaves have established the current verifiers
	state  *fsm.State
	tree   merkle.Frontier
	named  map[[32]byte]bool // blobs that records name
	blobs  int
}

// verifyExport verifies an export offline: it hashes and applies every record, and compares the
// root with the checkpoint. The initial verifiers come from policy, not from the copy in the
// export; later ones come from the ROSTER records that they signed. Only one member of the archive
// is in memory at a time.
func verifyExport(r io.Reader, policy note.Policy) (Checked, error) {
	c := &exportChecker{policy: policy, named: map[[32]byte]bool{}}
	is, want := sha256.New(), sha256.New() // digests of the file and of its canonical encoding
	r = io.TeeReader(r, is)
	tr, again := tar.NewReader(r), tar.NewWriter(want)
	order := ""
	for {
		h, err := tr.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err == nil && h.Size > maxExportMember { // the comparison of digests below checks its type
			err = fmt.Errorf("%d bytes, at most %d", h.Size, maxExportMember)
		}
		if err != nil {
			return Checked{}, fmt.Errorf("%w: member after %q: %w", errExport, order, err)
		}
		data, err := io.ReadAll(io.LimitReader(tr, h.Size))
		if err != nil {
			return Checked{}, fmt.Errorf("%w: member %q: %w", errExport, h.Name, err)
		}
		if err := errors.Join(c.addMember(order, h.Name, data), writeMember(again, h.Name, data)); err != nil {
			return Checked{}, err
		}
		order = h.Name
	}
	_, err := io.Copy(io.Discard, r)
	if err = errors.Join(err, again.Close()); err != nil {
		return Checked{}, err
	}
	if !bytes.Equal(is.Sum(nil), want.Sum(nil)) {
		return Checked{}, fmt.Errorf("%w: not in canonical form (ustar, mode 0644, no owner, no times, no trailing data)", errExport)
	}
	return c.finish()
}

// addMember checks one member of the archive. before is the name of the preceding member.
func (c *exportChecker) addMember(before, name string, data []byte) error {
	follows := map[string]string{exportVersion: "", exportCluster: exportVersion, exportPolicy: exportCluster, exportNote: exportPolicy}
	if want, ok := follows[name]; ok && want != before {
		return fmt.Errorf("%w: %s after %q", errExport, name, before)
	}
	switch {
	case name == exportVersion:
		if string(data) != exportText {
			return fmt.Errorf("%w: version %.16q", errExport, data)
		}
		return nil
	case name == exportCluster:
		cluster, err := config.ParseCluster(exportCluster, data)
		if err != nil {
			return fmt.Errorf("%w: %w", errExport, err)
		}
		c.state = fsm.New(cluster)
		return nil
	case name == exportPolicy:
		if !bytes.Equal(data, c.policy.Text()) { // the copy is for other programs
			return fmt.Errorf("%s: not the policy that is pinned here", exportPolicy)
		}
		return nil
	case name == exportNote:
		c.note = data
		return nil
	case strings.HasPrefix(name, exportLeaves) && (before == exportNote || strings.HasPrefix(before, exportLeaves)):
		if name != fmt.Sprintf("%s%012d", exportLeaves, c.tree.Size()) {
			return fmt.Errorf("%w: %s, record %d comes next", errExport, name, c.tree.Size())
		}
		return c.applyLeaves(data)
	case strings.HasPrefix(name, exportBlobs) && (strings.HasPrefix(before, exportLeaves) || strings.HasPrefix(before, exportBlobs)):
		d := sha256.Sum256(data)
		if name != exportBlobs+hex.EncodeToString(d[:]) || !c.named[d] {
			return fmt.Errorf("blob %.80s: no record names these bytes", name)
		}
		delete(c.named, d) // so that a duplicate is refused
		c.blobs++
		return nil
	}
	return fmt.Errorf("%w: member %.80q after %.80q", errExport, name, before)
}

// applyLeaves applies a CBOR sequence of records.
func (c *exportChecker) applyLeaves(seq []byte) error {
	var refused error
	err := record.DecodeSequence(seq, func(leaf []byte) error {
		refused = c.applyLeaf(leaf)
		return refused
	})
	if err != nil && refused == nil {
		return fmt.Errorf("%w: record %d: %w", errExport, c.tree.Size(), err)
	}
	return err
}

func (c *exportChecker) applyLeaf(leaf []byte) error {
	cmd, err := record.Command(leaf)
	if err != nil {
		return fmt.Errorf("record %d: %w", c.tree.Size(), err)
	}
	res, err := c.state.Step(c.tree.Size(), cmd)
	if err != nil {
		return fmt.Errorf("record %d: invalid: %w", c.tree.Size(), err)
	}
	if res.Duplicate {
		return fmt.Errorf("record %d: duplicate of record %d", c.tree.Size(), res.Index)
	}
	c.tree.Append(merkle.LeafHash(leaf))
	for _, d := range chain.BlobsOf(leaf) {
		c.named[d] = true
	}
	return nil
}

func (c *exportChecker) finish() (Checked, error) {
	if c.tree.Size() == 0 {
		return Checked{}, fmt.Errorf("%w: it holds no records", errExport)
	}
	lists := c.state.Rosters()
	if first := fsm.PolicyAt(c.state.Origin(), lists[:1], 0); !bytes.Equal(first.Text(), c.policy.Text()) {
		return Checked{}, errors.New("record 0: its verifiers are not those that are pinned here")
	}
	signed, err := fsm.PolicyAt(c.state.Origin(), lists, c.tree.Size()).Verify(c.note)
	switch {
	case err != nil:
		return Checked{}, fmt.Errorf("checkpoint: %w", err)
	case !bytes.Equal(signed.Note, c.note):
		return Checked{}, fmt.Errorf("%s: lines that no verifier signed", exportNote)
	case signed.Size != c.tree.Size():
		return Checked{}, fmt.Errorf("%w: it holds %d records, its checkpoint covers %d", errExport, c.tree.Size(), signed.Size)
	case signed.Root != c.tree.Root():
		return Checked{}, errors.New("checkpoint: the records have another root")
	}
	out := Checked{Lines: []string{
		fmt.Sprintf("%s of %s hashed and applied", cli.Count(c.tree.Size(), "record"), signed.Origin),
		fmt.Sprintf("checkpoint: size %d, co-signed by %s", signed.Size, strings.Join(signed.Signers, " ")),
	}, NotChecked: []string{notReverified, "what an export lacks: " + exportLacks}}
	if c.blobs > 0 {
		out.Lines = append(out.Lines, fmt.Sprintf("digests of ciphertexts, shares and proofs: %d checked", c.blobs))
	}
	return out, nil
}
