package ledger

import (
	"archive/tar"
	"encoding/hex"
	"errors"
	"fmt"
	"io"

	"github.com/fxamacker/cbor/v2"

	"statnet/chain"
	"statnet/chain/note"
)

// An export holds the whole co-signed ledger and can be verified offline. Like a receipt, it is a
// ustar archive with a fixed order of members and zero timestamps.
//
//	statnet-ledger ▸ cluster.yaml ▸ policy.txt ▸ checkpoint.note ▸ leaves/000000000000 … ▸ blobs/<digest> …
const (
	exportVersion = "statnet-ledger"
	exportText    = "1\n"
	exportCluster = "cluster.yaml"
	exportPolicy  = "policy.txt"
	exportNote    = "checkpoint.note"
	exportLeaves  = "leaves/" // + 12-digit index of the first leaf; a CBOR sequence of byte strings
	exportBlobs   = "blobs/"  // + digest; in the order of the leaves that name them

	leavesPerMember = 1000
	maxExportMember = 65 << 20 // bytes; holds leavesPerMember leaves or one blob
)

// exportLacks names what no export has, because the records name it only through their lists.
const exportLacks = "the lists of commitments, the epoch proofs, and the answers' ciphertexts and proofs; " +
	"a receipt keeps the proofs of one result (statnet query --receipt FILE)"

// errExport reports a file that is not a complete, well-formed export.
var errExport = errors.New("not an export of a ledger")

// Exported describes an export.
type Exported struct {
	Schema  string `json:"schema"` // "statnet.export.v1"
	File    string `json:"file"`
	Size    uint64 `json:"size"` // records
	Root    string `json:"root"` // hexadecimal
	Blobs   int    `json:"blobs"`
	Missing int    `json:"blobs_missing"` // named by records, but no longer on any verifier
	Lacks   string `json:"lacks"`
}

// exportSource provides the contents of an export.
type exportSource struct {
	cluster []byte
	policy  note.Policy // the initial verifiers; ROSTER records name later ones
	signed  note.Signed
	leaf    func(index uint64) ([]byte, error)
	blob    func(digest []byte) ([]byte, error) // nil omits blobs; an error means that the blob is unavailable
}

// writeExport writes the archive. An unavailable blob is counted instead of failing the export,
// because retention deletes blobs and records may name blobs that were never uploaded.
func writeExport(w io.Writer, s exportSource) (out Exported, err error) {
	tw := tar.NewWriter(w)
	for _, m := range []struct {
		name string
		data []byte
	}{{exportVersion, []byte(exportText)}, {exportCluster, s.cluster}, {exportPolicy, s.policy.Text()}, {exportNote, s.signed.Note}} {
		if err := writeMember(tw, m.name, m.data); err != nil {
			return out, err
		}
	}
	for from := uint64(0); from < s.signed.Size; from += leavesPerMember {
		var seq []byte
		for i := from; i < min(from+leavesPerMember, s.signed.Size); i++ {
			leaf, err := s.leaf(i)
			if err != nil {
				return out, err
			}
			b, err := cbor.Marshal(leaf)
			if err != nil {
				return out, err
			}
			seq = append(seq, b...)
		}
		if err := writeMember(tw, fmt.Sprintf("%s%012d", exportLeaves, from), seq); err != nil {
			return out, err
		}
	}
	out = Exported{Schema: "statnet.export.v1", Size: s.signed.Size, Root: hex.EncodeToString(s.signed.Root[:]), Lacks: exportLacks}
	if s.blob != nil {
		if out.Blobs, out.Missing, err = writeBlobs(tw, s); err != nil {
			return out, err
		}
	}
	return out, tw.Close()
}

func writeBlobs(tw *tar.Writer, s exportSource) (written, missing int, err error) {
	done := map[[32]byte]bool{}
	for i := range s.signed.Size {
		leaf, err := s.leaf(i)
		if err != nil {
			return written, missing, err
		}
		for _, d := range chain.BlobsOf(leaf) {
			if done[d] {
				continue
			}
			done[d] = true
			data, err := s.blob(d[:])
			if err != nil {
				missing++
				continue
			}
			written++
			if err := writeMember(tw, exportBlobs+hex.EncodeToString(d[:]), data); err != nil {
				return written, missing, err
			}
		}
	}
	return written, missing, nil
}

func writeMember(tw *tar.Writer, name string, data []byte) error {
	h := &tar.Header{Typeflag: tar.TypeReg, Name: name, Mode: 0o644, Size: int64(len(data)), Format: tar.FormatUSTAR}
	if err := tw.WriteHeader(h); err != nil {
		return fmt.Errorf("write %s: %w", name, err)
	}
	if _, err := tw.Write(data); err != nil {
		return fmt.Errorf("write %s: %w", name, err)
	}
	return nil
}
