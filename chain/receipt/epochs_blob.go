package receipt

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"io"
	"slices"

	"statnet/chain/record"
)

// The epoch proofs are one blob: epochsMagic, and a CBOR sequence with a path for each pair of commitments
// that the accepted answers open, in their order. It has no path if the querier could not collect them.
const epochsMagic = "statnet/epochs/v1\x00"

// path leads from an opened Start to its End.
type path struct {
	_          struct{}      `cbor:",toarray"`
	Manifests  []record.Hash // of the proof keys in force between the window's start and the QUERY, oldest first
	StartEpoch uint32
	Steps      []byte // see [step]
}

// step is an encoded commitment with its proof: epoch (4), index into the manifests (2), commitment (32), proof.
// The index names the keys that were in force when a BATCH accepted it. An absent proof is all zeros.
type step []byte

const stepSize = 4 + 2 + 32 + record.EpochProofSize

func (s step) epoch() uint32           { return binary.BigEndian.Uint32(s) }
func (s step) manifest() int           { return int(binary.BigEndian.Uint16(s[4:])) }
func (s step) commitment() record.Hash { return record.Hash(s[4+2:]) }
func (s step) proof() []byte           { return s[4+2+32:] }
func (s step) lacksProof() bool        { return slices.Max(s.proof()) == 0 }

func (p *path) addStep(l provenLink, manifest int) {
	p.Steps = binary.BigEndian.AppendUint32(p.Steps, uint32(l.Epoch))
	p.Steps = binary.BigEndian.AppendUint16(p.Steps, uint16(manifest))
	p.Steps = append(p.Steps, l.Commitment[:]...)
	p.Steps = append(p.Steps, l.proof[:]...)
}

func (p path) steps() []step { return slices.Collect(slices.Chunk(step(p.Steps), stepSize)) }

// liesIn reports whether a path starts before a span, and has its first and last step in it.
func (p path) liesIn(s record.Span) bool {
	time := func(epoch uint32) uint64 { return uint64(epoch) * record.WindowGrain }
	first, last := step(p.Steps), step(p.Steps[len(p.Steps)-stepSize:])
	return time(p.StartEpoch) < s.From && s.Contains(record.Span{From: time(first.epoch()), To: time(last.epoch()) + record.WindowGrain})
}

// countProofs returns the audit of paths of which no proof has been verified.
func countProofs(paths []path) (a EpochAudit) {
	for _, p := range paths {
		for _, s := range p.steps() {
			if a.Total++; s.lacksProof() {
				a.Absent++
			}
		}
	}
	return a
}

// addPaths adds the blob of the epoch proofs.
func (r *Receipt) addPaths(paths []path) error {
	data, err := record.EncodeSequence(paths)
	if err != nil {
		return err
	}
	data = append([]byte(epochsMagic), data...)
	r.Blobs = append(r.Blobs, Blob{Digest: sha256.Sum256(data), Data: data})
	slices.SortFunc(r.Blobs, byDigest)
	return nil
}

// epochsBlob returns the blob of the epoch proofs, or nil if the receipt has none.
func (r *Receipt) epochsBlob(report *Report) ([]byte, error) {
	named := report.Needs() // gateways choose the bytes of these, and could begin them with epochsMagic
	for _, b := range r.Blobs {
		head, err := readContent(io.NewSectionReader(b.content(), 0, min(b.content().Size(), int64(len(epochsMagic)))))
		if err != nil {
			return nil, err
		}
		if string(head) == epochsMagic && !slices.Contains(named, b.Digest) {
			return b.load()
		}
	}
	return nil, nil
}

// countEpochs returns the blob of the epoch proofs, and counts them. One that cannot be read has none.
func (r *Receipt) countEpochs(report *Report) (Blob, EpochAudit) {
	data, err := r.epochsBlob(report)
	paths, malformed := decodePaths(data)
	if data == nil || errors.Join(err, malformed) != nil {
		return Blob{}, EpochAudit{}
	}
	return Blob{Digest: sha256.Sum256(data), Data: data}, countProofs(paths)
}

// decodePaths returns the paths of a blob. Each has one or more whole steps.
func decodePaths(blob []byte) (paths []path, err error) {
	err = record.DecodeSequence(bytes.TrimPrefix(blob, []byte(epochsMagic)), func(p path) error {
		if len(p.Steps) == 0 || len(p.Steps)%stepSize != 0 {
			return errors.New("a path does not consist of whole steps")
		}
		paths = append(paths, p)
		return nil
	})
	return paths, err
}
