package verifier

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"strings"
	"testing"
	"time"

	"statnet/chain/consensus"
	"statnet/chain/record"
	"statnet/test/must"
)

// TestEpochProofs checks that the proofs of SAMPLEs stay off the disk and expire after an hour, not
// with the BATCH that decides a SAMPLE which names them.
func TestEpochProofs(t *testing.T) {
	b := batchBench(t)
	api, epoch := service{v: b.Verifier}, b.l.LastEpoch()
	rec := b.l.SampleRecord(gw1, epoch)
	for i := range rec.Patients {
		proof := b.proof(record.EpochProofSize, byte(i), 7)
		rec.Patients[i].Proof = sha256.Sum256(proof)
		must.OK(t, api.PutBlob(t.Context(), rec.Patients[i].Proof[:], proof))
	}
	digest := rec.Patients[0].Proof
	if _, ok := b.Verifier.Ledger.Blobs().Has(digest); ok {
		t.Error("the proof is on disk")
	}
	if data, err := api.GetBlob(t.Context(), digest[:]); sha256.Sum256(data) != digest || err != nil {
		t.Errorf("another verifier gets %d bytes, %v", len(data), err)
	}
	_, err := b.submitSample(b.l.Seal(gw1, rec))
	must.OK(t, err)
	b.round(t)
	l := b.wholeList()
	if len(l.leaves) != 1 {
		t.Fatalf("%d SAMPLEs are judged valid, want the one", len(l.leaves))
	}
	leaf, list := b.accept(t, l)
	must.OK(t, b.Index.Add(leaf, 0, list))
	if b.updatePool(); len(b.pool.proofs.by) != len(rec.Patients) {
		t.Errorf("%d proofs after the BATCH, want all %d", len(b.pool.proofs.by), len(rec.Patients))
	}
	b.l.Cut(2 * uint64(epochProofAge.Milliseconds()))
	if b.updatePool(); len(b.pool.proofs.by) != 0 {
		t.Errorf("%d proofs are still here two hours later", len(b.pool.proofs.by))
	}
}

// TestEpochProofsRefuse checks that data which the proof cache declines is treated like any other
// blob.
func TestEpochProofsRefuse(t *testing.T) {
	proof := bytes.Repeat([]byte{1}, record.EpochProofSize)
	var p epochProofs
	now := time.Date(2026, 11, 20, 12, 0, 0, 0, time.UTC)
	if p.put(sha256.Sum256(proof[1:]), proof[1:], now) || p.put(record.Hash{1}, proof, now) {
		t.Error("taken with another size, or another digest")
	}
	for i := range uint64(maxEpochProofs) {
		binary.LittleEndian.PutUint64(proof, i)
		if !p.put(sha256.Sum256(proof), proof, now) {
			t.Fatalf("proof %d of %d is not taken", i, maxEpochProofs)
		}
	}
	proof[9] = 0
	if p.put(sha256.Sum256(proof), proof, now) {
		t.Error("taken beyond the limit")
	}
	if p.dropExpired(now.Add(epochProofAge)); len(p.by) != maxEpochProofs {
		t.Errorf("%d proofs left after an hour, want all", len(p.by))
	}
	if p.dropExpired(now.Add(epochProofAge + 1)); len(p.by) != 0 {
		t.Errorf("%d proofs are left for ever", len(p.by))
	}
}

// TestBlobsOfOthers checks that blobs from peers are verified and stored.
func TestBlobsOfOthers(t *testing.T) {
	b := newVerifierUnderTest(t)
	data := []byte("a blob")
	digest := record.Hash(sha256.Sum256(data))
	for _, tt := range []struct {
		name string
		has  []byte // v2; nil: nothing
		size int64
		says string // "" for the blob
	}{
		{"nobody has it", nil, 6, "not available from any verifier"},
		{"a peer gives other bytes", []byte("a blow"), 6, "another digest"},
		{"a peer has it", data, 6, ""},
		{"it is here", nil, 6, ""},
		{"it has another size", nil, 7, "6 bytes, want 7"},
	} {
		if b.peer.has[digest] = tt.has; tt.has == nil {
			delete(b.peer.has, digest)
		}
		got, err := b.fetchSizedBlob(t.Context(), digest, tt.size)
		if tt.says != "" {
			if err == nil || !strings.Contains(err.Error(), tt.says) {
				t.Errorf("%s: got error %v, want %q", tt.name, err, tt.says)
			}
		} else if err != nil || !bytes.Equal(got, data) {
			t.Errorf("%s: got %q, %v; want %q", tt.name, got, err, data)
		}
	}
}

func TestStatusNamesAQuotaThatIsUsedUp(t *testing.T) {
	b := newVerifierUnderTest(t)
	b.ledger.says = consensus.Status{Leader: "v2"}
	for _, used := range []int64{0, 1 << 40} {
		b.Ledger.Blobs().CountExternal(func() int64 { return used })
		st, err := b.status(t.Context())
		must.OK(t, err)
		must.ContainsIf(t, st.Health, "blob_quota used up: 1048576 of ", used > 0)
		must.ContainsIf(t, st.Detail["blob_quota_low"], " MiB", used > 0)
	}
}
