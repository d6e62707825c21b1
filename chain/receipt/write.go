package receipt

import (
	"archive/tar"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"io"

	"statnet/chain/record"
)

// members returns the members of the archive, without the signature.
func (r *Receipt) members() []member {
	ms := []member{memberOf(memberVersion, []byte(version)), memberOf(memberCluster, r.Cluster), memberOf(memberPolicy, r.Policy), memberOf(memberNote, r.Note)}
	seq, err := record.EncodeSequence(r.Records)
	if err != nil {
		panic("receipt: encode records: " + err.Error()) // integers and bytes always encode
	}
	ms = append(ms, memberOf(memberRecords, seq), member{memberResult, contentOf(r.Result, r.ResultFile)})
	for _, b := range r.Blobs {
		ms = append(ms, member{memberBlobs + hex.EncodeToString(b.Digest[:]), b.content()})
	}
	return ms
}

// signedBytes returns the message that the querier signs. It covers every member with its name and
// length.
func (r *Receipt) signedBytes(origin string) ([]byte, error) {
	h := sha256.New()
	for _, m := range r.members() {
		h.Write(binary.BigEndian.AppendUint32(nil, uint32(len(m.name))))
		h.Write([]byte(m.name))
		h.Write(binary.BigEndian.AppendUint64(nil, uint64(m.Size())))
		if err := copyContent(h, m); err != nil {
			return nil, fmt.Errorf("%s: %w", m.name, err)
		}
	}
	b := []byte("statnet/receipt/v1\x00")
	b = binary.BigEndian.AppendUint16(b, uint16(len(origin))) // at most 255 bytes: note.Policy
	b = append(b, origin...)
	return h.Sum(b), nil
}

// Sign adds the querier's signature to the receipt. Only this signature ties result.json to the
// records, because the ledger holds no values.
func (r *Receipt) Sign(origin string, querier record.Signer) error {
	message, err := r.signedBytes(origin)
	if err != nil {
		return fmt.Errorf("sign receipt: %w", err)
	}
	sig, err := querier.Sign(message)
	if err != nil {
		return fmt.Errorf("sign receipt: %w", err)
	}
	if len(sig) != ed25519.SignatureSize {
		return fmt.Errorf("sign receipt: signature of %d bytes, want 64", len(sig))
	}
	r.Signature = [64]byte(sig)
	return nil
}

// Write writes the receipt as a ustar archive in its canonical form: fixed order and zero times.
func (r *Receipt) Write(w io.Writer) error {
	tw := tar.NewWriter(w)
	for _, m := range append(r.members(), memberOf(memberSignature, r.Signature[:])) {
		if m.Size() > sizeLimit(m.name) {
			return fmt.Errorf("write receipt: %s has %d bytes, limit %d", m.name, m.Size(), sizeLimit(m.name))
		}
		if err := tw.WriteHeader(header(m)); err != nil {
			return fmt.Errorf("write receipt: %s: %w", m.name, err)
		}
		if err := copyContent(tw, m); err != nil {
			return fmt.Errorf("write receipt: %s: %w", m.name, err)
		}
	}
	if err := tw.Close(); err != nil {
		return fmt.Errorf("write receipt: %w", err)
	}
	return nil
}

func header(m member) *tar.Header {
	return &tar.Header{Typeflag: tar.TypeReg, Name: m.name, Mode: 0o644, Size: m.Size(), Format: tar.FormatUSTAR}
}
