package chain

import (
	"statnet/chain/blob"
	"statnet/chain/record"
)

// BlobsOf returns the digests of the blobs that a leaf refers to, or nil if the
// leaf does not decode. Digests of data that is not stored as a blob are
// omitted.
func BlobsOf(leaf []byte) (out []blob.Digest) {
	e, err := record.Decode(leaf)
	if err != nil {
		return nil
	}
	add := func(ds ...record.Hash) {
		for _, d := range ds {
			if d != (record.Hash{}) {
				out = append(out, d)
			}
		}
	}
	switch p := e.Payload.(type) {
	case *record.Query:
		add(p.QuerierKey)
	case *record.Answer:
		for _, part := range p.Parts {
			add(part.Ciphertext, part.Proof)
		}
	case *record.Aggregate:
		add(p.C0, p.C1)
	case *record.KeySwitch:
		add(p.Share, p.Proof)
	case *record.Tally:
		add(p.Body.List, p.Body.C0)
	case *record.End:
		add(p.Body.List)
		for _, s := range p.Body.Shares {
			add(s.Share, s.Proof)
		}
	case *record.Sample:
		for _, c := range p.Patients {
			add(c.Proof)
		}
	case *record.KeyGen:
		if p.Round == record.RoundKey {
			add(p.Digest, p.Proof)
		}
	}
	return out
}
