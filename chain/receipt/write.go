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
	ms := []member{{memberVersion, []byte(version)}, {memberCluster, r.Cluster}, {memberPolicy, r.Policy}, {memberNote, r.Note}}
	seq, err := record.EncodeSequence(r.Records)
	if err != nil {
		panic("receipt: encode records: " + err.Error()) // integers and bytes always encode
	}
	ms = append(ms, member{memberRecords, seq}, member{memberResult, r.Result})
	for _, b := range r.Blobs {
		ms = append(ms, member{memberBlobs + hex.EncodeToString(b.Digest[:]), b.Data})
	}
	return ms
}

// signedBytes returns the message that the querier signs. It covers every member with its name and
// length.
func (r *Receipt) signedBytes(origin string) []byte {
	h := sha256.New()
	for _, m := range r.members() {
		h.Write(binary.BigEndian.AppendUint32(nil, uint32(len(m.name))))
		h.Write([]byte(m.name))
		h.Write(binary.BigEndian.AppendUint64(nil, uint64(len(m.data))))
		h.Write(m.data)
	}
	b := []byte("statnet/receipt/v1\x00")
	b = binary.BigEndian.AppendUint16(b, uint16(len(origin))) // at most 255 bytes: note.Policy
	b = append(b, origin...)
	return h.Sum(b)
}

// Sign adds the querier's signature to the receipt. Only this signature ties result.json to the
// records, because the ledger holds no values.
func (r *Receipt) Sign(origin string, querier record.Signer) error {
	sig, err := querier.Sign(r.signedBytes(origin))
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
	for _, m := range append(r.members(), member{memberSignature, r.Signature[:]}) {
		if len(m.data) > maxMember {
			return fmt.Errorf("write receipt: %s has %d bytes, limit %d", m.name, len(m.data), maxMember)
		}
		if err := tw.WriteHeader(header(m)); err != nil {
			return fmt.Errorf("write receipt: %s: %w", m.name, err)
		}
		if _, err := tw.Write(m.data); err != nil {
			return fmt.Errorf("write receipt: %s: %w", m.name, err)
		}
	}
	if err := tw.Close(); err != nil {
		return fmt.Errorf("write receipt: %w", err)
	}
	return nil
}

func header(m member) *tar.Header {
	return &tar.Header{Typeflag: tar.TypeReg, Name: m.name, Mode: 0o644, Size: int64(len(m.data)), Format: tar.FormatUSTAR}
}
