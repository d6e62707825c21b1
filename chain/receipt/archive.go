package receipt

import (
	"archive/tar"
	"bytes"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"statnet/chain/note"
	"statnet/chain/record"
)

// Members of the archive, in their order.
const (
	memberVersion   = "statnet-bundle"
	memberCluster   = "cluster.yaml"
	memberPolicy    = "policy.txt"
	memberNote      = "checkpoint.note"
	memberRecords   = "records.cbor"
	memberResult    = "result.json"
	memberBlobs     = "blobs/" // followed by the digest; any number, ascending
	memberSignature = "querier.sig"
)

var memberOrder = []string{memberVersion, memberCluster, memberPolicy, memberNote,
	memberRecords, memberResult, memberBlobs, memberSignature}

const (
	version    = "1\n"
	maxMember  = 128 << 20 // bytes
	maxArchive = 320 << 20 // bytes
	maxRecords = 100_000
	maxProof   = 128 // hashes
	maxBlobs   = 10_000
	tarBlock   = 512 // bytes; a header takes one block, and data is padded to whole blocks
)

// ErrArchive reports bytes that are not the canonical archive of a receipt.
var ErrArchive = errors.New("not a receipt archive")

type member struct {
	name string
	data []byte
}

// Read parses an archive in memory. It refuses anything that [Receipt.Write] would not write, such
// as unknown names, links, duplicates, another order or timestamps. It checks no signature; see
// [Verify].
func Read(data []byte) (*Receipt, error) {
	if len(data) > maxArchive {
		return nil, archiveErr("%d bytes, limit %d", len(data), maxArchive)
	}
	r := &Receipt{}
	tr := tar.NewReader(bytes.NewReader(data))
	next, last := 0, "the beginning" // next is the first place in memberOrder that may follow
	seen := map[string]bool{}
	for {
		h, err := tr.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, archiveErr("after %s: %v", last, err)
		}
		name := h.Name
		if strings.HasPrefix(name, memberBlobs) {
			name = memberBlobs
		}
		at := slices.Index(memberOrder, name)
		if at < next || h.Typeflag != tar.TypeReg || h.Size < 0 || h.Size > maxMember {
			return nil, archiveErr("member %.80q: unknown, duplicated, out of order, not a file or over %d bytes", h.Name, maxMember)
		}
		if next = at + 1; name == memberBlobs {
			next = at // there may be more of them
		}
		b, err := io.ReadAll(io.LimitReader(tr, h.Size))
		if err != nil {
			return nil, archiveErr("member %s: %v", h.Name, err)
		}
		if err := r.setMember(h.Name, b); err != nil {
			return nil, err
		}
		seen[name], last = true, "member "+h.Name
	}
	for _, name := range memberOrder {
		if !seen[name] && name != memberBlobs {
			return nil, archiveErr("member %s: missing", name)
		}
	}
	if err := r.checkCanonical(data); err != nil {
		return nil, err
	}
	return r, nil
}

// checkCanonical returns an error that names the first member in which data differs from what Write
// produces.
func (r *Receipt) checkCanonical(data []byte) error {
	var again bytes.Buffer
	if err := r.Write(&again); err != nil {
		return archiveErr("%v", err)
	}
	if bytes.Equal(again.Bytes(), data) {
		return nil
	}
	want := again.Bytes()
	at := 0
	for at < min(len(want), len(data)) && want[at] == data[at] {
		at++
	}
	where, end := "the end", 0
	for _, m := range append(r.members(), member{memberSignature, r.Signature[:]}) {
		if end += tarBlock * (1 + (len(m.data)+tarBlock-1)/tarBlock); at < end {
			where = "member " + m.name
			break
		}
	}
	return archiveErr("%s: not the canonical encoding (ustar, mode 0644, no owner, no times, no trailing data)", where)
}

func archiveErr(format string, args ...any) error {
	return &Failure{Check: "archive", Item: fmt.Sprintf(format, args...), Err: ErrArchive}
}

func (r *Receipt) setMember(name string, b []byte) error {
	if digits, ok := strings.CutPrefix(name, memberBlobs); ok {
		return r.setBlob(digits, b)
	}
	switch name {
	case memberVersion:
		if string(b) != version {
			return archiveErr("%s: version %.16q, want %q", name, b, version)
		}
	case memberCluster:
		r.Cluster = b
	case memberPolicy:
		r.Policy = b
	case memberNote:
		r.Note = b
	case memberRecords:
		return r.setRecords(b)
	case memberResult:
		r.Result = b
	case memberSignature:
		if len(b) != len(r.Signature) {
			return archiveErr("%s: %d bytes, want %d", name, len(b), len(r.Signature))
		}
		r.Signature = [64]byte(b)
	}
	return nil
}

// setBlob adds a blob, which must be named by its digest and follow those with smaller digests.
func (r *Receipt) setBlob(digits string, b []byte) error {
	d := record.Hash(sha256.Sum256(b))
	if digits != hex.EncodeToString(d[:]) {
		return archiveErr("%s%.64s: holds the blob %x", memberBlobs, digits, d[:8])
	}
	if n := len(r.Blobs); n == maxBlobs || n > 0 && bytes.Compare(r.Blobs[n-1].Digest[:], d[:]) >= 0 {
		return archiveErr("%s%s: out of order, duplicated, or more than %d", memberBlobs, digits, maxBlobs)
	}
	r.Blobs = append(r.Blobs, Blob{Digest: d, Data: b})
	return nil
}

// setRecords splits the CBOR sequence and decodes each item strictly.
func (r *Receipt) setRecords(b []byte) error {
	err := record.DecodeSequence(b, func(rec Record) error {
		if len(r.Records) == maxRecords || len(rec.Leaf) > record.MaxLeaf || len(rec.Proof) > maxProof {
			return fmt.Errorf("more than %d items, or one with %d bytes and %d hashes", maxRecords, len(rec.Leaf), len(rec.Proof))
		}
		r.Records = append(r.Records, rec)
		return nil
	})
	if err != nil {
		return archiveErr("%s: %v", memberRecords, err)
	}
	return nil
}

// Verify checks an archive and the querier's signature. The policy must come from another source,
// such as a file that the user supplies or the genesis pinned in a state directory.
func Verify(rd io.Reader, policy note.Policy) (*Report, error) {
	data, err := io.ReadAll(io.LimitReader(rd, maxArchive+1))
	if err != nil {
		return nil, fmt.Errorf("read receipt: %w", err)
	}
	r, err := Read(data)
	if err != nil {
		return nil, err
	}
	report, err := Check(r, policy)
	if err != nil {
		return nil, err
	}
	if err := r.checkSignature(report, policy.Origin); err != nil {
		return nil, err
	}
	report.Lines = append(report.Lines, "ok  receipt: signed by "+report.Query.Querier)
	word := "result.json: its numbers are the word of " + report.Query.Querier
	if !report.Query.Course() {
		word += "; only the querier's key opens the sum"
	}
	report.NotChecked = append(report.NotChecked, word)
	return report, nil
}

// checkSignature verifies the receipt's signature under the key with which the querier signed the
// query.
func (r *Receipt) checkSignature(report *Report, origin string) error {
	if ed25519.Verify(report.querierKey[:], r.signedBytes(origin), r.Signature[:]) {
		return nil
	}
	return fail("signature", memberSignature, "not %s's over this receipt: a member was changed after it was written", report.Query.Querier)
}
