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

// MaxSize is the size of the largest archive that [Verify] accepts, in bytes: a week's trends of 2,000 patients.
const MaxSize int64 = 4 << 30

const (
	version     = "1\n"
	maxMember   = 128 << 20 // bytes
	maxInMemory = 320 << 20 // bytes of an archive that Read accepts
	maxRecords  = 100_000
	maxProof    = 128 // hashes
	maxBlobs    = 10_000
	tarBlock    = 512 // bytes; a header takes one block, and data is padded to whole blocks
)

// ErrArchive reports bytes that are not the canonical archive of a receipt.
var ErrArchive = errors.New("not a receipt archive")

type member struct {
	name string
	Content
}

func memberOf(name string, data []byte) member { return member{name, bytes.NewReader(data)} }

// sizeLimit returns the largest size of a member. [Verify] never holds result.json in memory.
func sizeLimit(name string) int64 {
	if name == memberResult {
		return MaxSize
	}
	return maxMember
}

// Read loads an archive into memory. It refuses anything that [Receipt.Write] would not write, such
// as unknown names, links, duplicates, another order or timestamps. It checks no signature; see
// [Verify].
func Read(archive Content) (*Receipt, error) {
	r, err := open(archive, maxInMemory)
	if err != nil {
		return nil, err
	}
	for i, b := range r.Blobs {
		data, err := b.load()
		if err != nil {
			return nil, err
		}
		r.Blobs[i] = Blob{Digest: b.Digest, Data: data}
	}
	if r.Result, err = readContent(r.ResultFile); err != nil {
		return nil, err
	}
	r.ResultFile = nil
	return r, nil
}

// Open is like [Read], but leaves result.json and the blobs in the archive. That suffices for [Receipt.VerifyEpochs].
func Open(archive Content) (*Receipt, error) { return open(archive, MaxSize) }

func open(archive Content, limit int64) (*Receipt, error) {
	if archive.Size() > limit {
		return nil, archiveErr("%d bytes, limit %d", archive.Size(), limit)
	}
	r, file := &Receipt{}, io.NewSectionReader(archiveFile{archive}, 0, archive.Size())
	tr := tar.NewReader(file)
	next, last := 0, "the beginning" // next is the first place in memberOrder that may follow
	seen := map[string]bool{}
	for {
		h, err := tr.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if isReadError(err) {
			return nil, err
		}
		if err != nil {
			return nil, archiveErr("after %s: %v", last, err)
		}
		name := h.Name
		if strings.HasPrefix(name, memberBlobs) {
			name = memberBlobs
		}
		at := slices.Index(memberOrder, name)
		switch {
		case at < next:
			return nil, archiveErr("member %.80q: unknown, duplicated or out of order", h.Name)
		case h.Typeflag != tar.TypeReg:
			return nil, archiveErr("member %.80q: not a file", h.Name)
		case h.Size < 0 || h.Size > sizeLimit(name):
			return nil, archiveErr("member %.80q: over %d bytes", h.Name, sizeLimit(name))
		}
		next = at + 1
		if name == memberBlobs {
			next = at // there may be more of them
		}
		start, _ := file.Seek(0, io.SeekCurrent) // it fails only for invalid arguments
		if h.Size > file.Size()-start {
			return nil, archiveErr("member %s: %v", h.Name, io.ErrUnexpectedEOF)
		}
		if err := r.setMember(h.Name, io.NewSectionReader(file, start, h.Size)); err != nil {
			return nil, err
		}
		seen[name], last = true, "member "+h.Name
	}
	for _, name := range memberOrder {
		if !seen[name] && name != memberBlobs {
			return nil, archiveErr("member %s: missing", name)
		}
	}
	if err := r.checkCanonical(file); err != nil {
		return nil, err
	}
	return r, nil
}

// checkCanonical returns an error that names the first member in which archive differs from what Write
// produces.
func (r *Receipt) checkCanonical(archive Content) error {
	same := &comparer{with: io.NewSectionReader(archive, 0, archive.Size())}
	switch err := r.Write(same); {
	case err == nil && same.equal == archive.Size():
		return nil
	case isReadError(err):
		return err
	case err != nil && !errors.Is(err, errDiffers):
		return archiveErr("%v", err)
	}
	where, end := "the end", int64(0)
	for _, m := range append(r.members(), memberOf(memberSignature, r.Signature[:])) {
		if end += tarBlock * (1 + (m.Size()+tarBlock-1)/tarBlock); same.equal < end {
			where = "member " + m.name
			break
		}
	}
	return archiveErr("%s: not the canonical encoding (ustar, mode 0644, no owner, no times, no trailing data)", where)
}

func archiveErr(format string, args ...any) error {
	return &Failure{Check: "archive", Item: fmt.Sprintf(format, args...), Err: ErrArchive}
}

func (r *Receipt) setMember(name string, c Content) error {
	if digits, ok := strings.CutPrefix(name, memberBlobs); ok {
		return r.setBlob(digits, c)
	}
	if name == memberResult {
		r.ResultFile = c
		return nil
	}
	b, err := readContent(c)
	if err != nil {
		return err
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
	case memberSignature:
		if len(b) != len(r.Signature) {
			return archiveErr("%s: %d bytes, want %d", name, len(b), len(r.Signature))
		}
		r.Signature = [64]byte(b)
	}
	return nil
}

// setBlob adds a blob, which must be named by its digest and follow those with smaller digests.
func (r *Receipt) setBlob(digits string, c Content) error {
	h := sha256.New()
	if err := copyContent(h, c); err != nil {
		return err
	}
	d := record.Hash(h.Sum(nil))
	if digits != hex.EncodeToString(d[:]) {
		return archiveErr("%s%.64s: holds the blob %x", memberBlobs, digits, d[:8])
	}
	switch n := len(r.Blobs); {
	case n == maxBlobs:
		return archiveErr("%s%s: more than %d blobs", memberBlobs, digits, maxBlobs)
	case n > 0 && bytes.Compare(r.Blobs[n-1].Digest[:], d[:]) >= 0:
		return archiveErr("%s%s: out of order or duplicated", memberBlobs, digits)
	}
	r.Blobs = append(r.Blobs, Blob{Digest: d, file: c})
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
// It holds one blob in memory at a time.
func Verify(archive Content, policy note.Policy) (*Report, error) {
	r, err := Open(archive)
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
	report.Lines = append(report.Lines, "receipt: signed by "+report.Query.Querier)
	report.scope.hasResult = true
	report.describeScope()
	return report, nil
}

// checkSignature verifies the receipt's signature under the key with which the querier signed the
// query.
func (r *Receipt) checkSignature(report *Report, origin string) error {
	message, err := r.signedBytes(origin)
	if err != nil {
		return err
	}
	if ed25519.Verify(report.querierKey[:], message, r.Signature[:]) {
		return nil
	}
	return fail("signature", memberSignature, "not %s's over this receipt: a member was changed after it was written", report.Query.Querier)
}
