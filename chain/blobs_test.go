package chain

import (
	"slices"
	"testing"

	"statnet/chain/blob"
	"statnet/chain/fsm"
	"statnet/chain/internal/ledgertest"
	"statnet/chain/record"
)

// TestBlobsOf checks that every record type yields its blobs and no other
// digests.
func TestBlobsOf(t *testing.T) {
	t.Parallel()
	a, b, c := record.Hash{1}, record.Hash{2}, record.Hash{3}
	l, id := ledgertest.Asking(t, 1)
	answer := l.AnswerRecord(id, "gateway/gw-1")
	own := answer.Parts[0].Patients
	answer.Parts = []record.Part{{Ciphertext: a, Patients: own[:1]}, {Ciphertext: b, Proof: c, ProofSize: 1, Patients: own[1:]}}
	query := l.QueryRecord()
	query.QuerierKey = c
	tally := l.TallyBody(id)
	tally.List, tally.C0 = a, b
	for _, tt := range []struct {
		path string
		p    record.Payload
		want []blob.Digest
	}{
		{"querier/dr-a", query, []blob.Digest{c}},
		{"verifier/v1", l.TallyOf(tally), []blob.Digest{a, b}},
		{"verifier/v1", l.EndOf(record.EndBody{QueryID: id, Tally: 1, Shares: []record.EndShare{{Server: 1, Share: a, Proof: b}, {Server: 2, Share: c}}}), []blob.Digest{a, b, c}},
		{"verifier/v1", l.EndOf(record.EndBody{QueryID: id, Outcome: record.OutcomeNoVerdicts, List: a}), []blob.Digest{a}},
		{"server/s1", &record.KeyGen{Epoch: 1, Round: record.RoundKey, Set: 3, Digest: a, Proof: b, ProofSize: 1}, []blob.Digest{a, b}},
		{"server/s1", &record.KeyGen{Epoch: 1, Round: record.RoundKeyCommit, Set: 3, Digest: a}, nil},
		{"gateway/gw-1", &record.Audit{Day: 1, Digest: a}, nil},
		// Records of older ledgers.
		{"gateway/gw-1", answer, []blob.Digest{a, b, c}},
		{"server/s1", &record.Aggregate{QueryID: id, Attempt: record.AttemptTotal, Answers: []record.Run{{First: 1, Count: 1}}, C0: a, C1: b, Active: []byte{1, 2}, K: fsm.K}, []blob.Digest{a, b}},
		{"server/s1", &record.KeySwitch{QueryID: id, Attempt: 1, Aggregate: 3, Share: a, ShareSize: 5, Proof: b, ProofSize: 1}, []blob.Digest{a, b}},
		{"gateway/gw-1", &record.Sample{Epoch: 10, ProofSystem: "p", Patients: []record.Commitment{{Commitment: []byte{1}, Proof: a, ProofSize: 6}}}, []blob.Digest{a}},
	} {
		if got := BlobsOf(l.Seal(tt.path, tt.p)); !slices.Equal(got, tt.want) {
			t.Errorf("blobs of %s %+v = %x, want %x", tt.p.Type(), tt.p, got, tt.want)
		}
	}
	if got := BlobsOf([]byte("junk")); got != nil {
		t.Errorf("blobs of junk = %x", got)
	}
}
