package record

import (
	"encoding/binary"
	"encoding/hex"
)

// Objection returns the VERDICT with which a verifier objects to an ANSWER that is not on the
// ledger. position is the index of its gateway among those asked, and id the SHA-256 of the signed
// ANSWER. Since protocol version 5.
func Objection(query Hash, position int, id Hash, c Code, version string) *Verdict {
	leaf := uint64(position)
	return &Verdict{QueryID: query, Phase: PhaseAnswers, Batch: objectionSeq(id), Version: version,
		Items: []VerdictRun{{First: leaf, Count: 1, Code: c}}, Notes: []Note{{Leaf: leaf, Code: c, Text: hex.EncodeToString(id[:])}}}
}

// ObjectsTo returns the digest of the ANSWER to which v objects, and the reason. ok is false if v
// is not an objection.
func (v *Verdict) ObjectsTo() (id Hash, c Code, ok bool) {
	if v.Batch == 0 || len(v.Notes) != 1 || hex.DecodedLen(len(v.Notes[0].Text)) != len(id) {
		return id, 0, false
	}
	if _, err := hex.Decode(id[:], []byte(v.Notes[0].Text)); err != nil {
		return id, 0, false
	}
	c = v.Notes[0].Code
	return id, c, c != CodeValid && v.Batch == objectionSeq(id)
}

// objectionSeq derives a sequence number from an ANSWER, so that a verifier may object once to
// each.
func objectionSeq(id Hash) uint64 { return binary.BigEndian.Uint64(id[:8])>>2 | 1 }
