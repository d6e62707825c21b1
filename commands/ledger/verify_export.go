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

// checker folds an export as it is read.
type checker struct {
	policy note.Policy // of the first verifiers
	note   []byte      // checked last, when the leaves have said whose signatures count
	state  *fsm.State
	tree   merkle.Frontier
	named  map[[32]byte]bool // blobs that records name
	blobs  int
}

// verifyExport reads an export without a network: every record hashed and
// applied, the root compared with the checkpoint. Policy, not the one inside, says
// who the first verifiers are; who came later, the records say that those signed.
// No member is held in memory but the current one.
func verifyExport(r io.Reader, policy note.Policy) (Checked, error) {
	c := &checker{policy: policy, named: map[[32]byte]bool{}}
	is, want := sha256.New(), sha256.New() // the file, and what writeExport would write of its members
	r = io.TeeReader(r, is)
	tr, again := tar.NewReader(r), tar.NewWriter(want)
	order := ""
	for {
		h, err := tr.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err == nil && h.Size > maxExportMember { // its type is checked with all other bytes, below
			err = fmt.Errorf("%d bytes, at most %d", h.Size, maxExportMember)
		}
		if err != nil {
			return Checked{}, fmt.Errorf("%w: member after %q: %w", errExport, order, err)
		}
		data, err := io.ReadAll(io.LimitReader(tr, h.Size))
		if err != nil {
			return Checked{}, fmt.Errorf("%w: member %q: %w", errExport, h.Name, err)
		}
		if err := errors.Join(c.member(order, h.Name, data), writeMember(again, h.Name, data)); err != nil {
			return Checked{}, err
		}
		order = h.Name
	}
	_, err := io.Copy(io.Discard, r)
	if err = errors.Join(err, again.Close()); err != nil {
		return Checked{}, err
	}
	if !bytes.Equal(is.Sum(nil), want.Sum(nil)) {
		return Checked{}, fmt.Errorf("%w: not the one encoding (ustar, mode 0644, no owner, no times, nothing behind it)", errExport)
	}
	return c.result()
}

// member takes one member, which follows the one called before.
func (c *checker) member(before, name string, data []byte) error {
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
		if !bytes.Equal(data, c.policy.Text()) { // for other programs; ours is pinned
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
		return c.leaves(data)
	case strings.HasPrefix(name, exportBlobs) && (strings.HasPrefix(before, exportLeaves) || strings.HasPrefix(before, exportBlobs)):
		d := sha256.Sum256(data)
		if name != exportBlobs+hex.EncodeToString(d[:]) || !c.named[d] {
			return fmt.Errorf("blob %.80s: no record names these bytes", name)
		}
		delete(c.named, d) // a second one is refused
		c.blobs++
		return nil
	}
	return fmt.Errorf("%w: member %.80q after %.80q", errExport, name, before)
}

// leaves folds a CBOR sequence of records.
func (c *checker) leaves(seq []byte) error {
	var refused error
	err := record.DecodeSequence(seq, func(leaf []byte) error {
		refused = c.leaf(leaf)
		return refused
	})
	if err != nil && refused == nil {
		return fmt.Errorf("%w: record %d: %w", errExport, c.tree.Size(), err)
	}
	return err
}

func (c *checker) leaf(leaf []byte) error {
	cmd, err := record.Command(leaf)
	if err != nil {
		return fmt.Errorf("record %d: %w", c.tree.Size(), err)
	}
	res, err := c.state.Step(c.tree.Size(), cmd)
	if err != nil {
		return fmt.Errorf("record %d: the rules refuse it: %w", c.tree.Size(), err)
	}
	if res.Duplicate {
		return fmt.Errorf("record %d: it is record %d again", c.tree.Size(), res.Index)
	}
	c.tree.Append(merkle.LeafHash(leaf))
	for _, d := range chain.BlobsOf(leaf) {
		c.named[d] = true
	}
	return nil
}

func (c *checker) result() (Checked, error) {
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
	}, NotChecked: []string{judged}}
	if c.blobs > 0 {
		out.Lines = append(out.Lines, fmt.Sprintf("digests of ciphertexts, shares and proofs: %d checked", c.blobs))
	}
	return out, nil
}
