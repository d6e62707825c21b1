package verifier

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"sync"
	"time"

	"statnet/chain/blob"
	"statnet/chain/record"
	"statnet/chain/validate"
)

// peerBlobTimeout bounds one attempt to fetch a blob from one peer.
const peerBlobTimeout = 2 * time.Second

// own is what this verifier has under a digest; blob.ErrNotFound for nothing.
func (v *Verifier) own(digest record.Hash) ([]byte, error) {
	if digest == sha256.Sum256(nil) { // as the list of a BATCH that accepts no SAMPLE
		return nil, nil
	}
	if data := v.pool.proofs.get(digest); data != nil {
		return data, nil
	}
	if list := v.listOf(digest); list != nil {
		return list, nil
	}
	return v.Ledger.Blobs().Get(digest, blob.MaxBlob)
}

// keep stores a blob; proofs of SAMPLEs only for as long as somebody may ask for them.
func (v *Verifier) keep(digest record.Hash, data []byte) error {
	if v.pool.proofs.put(digest, data, v.Now()) {
		return nil
	}
	return v.Ledger.PutBlob(digest, data)
}

// find returns what is under a digest, at most limit bytes: this verifier's own, or what the
// first of the others has.
func (v *Verifier) find(ctx context.Context, digest record.Hash, limit int64, others ...string) ([]byte, error) {
	data, err := v.own(digest)
	if err == nil {
		return data, nil
	}
	errs := []error{err}
	for _, id := range others {
		wait, cancel := context.WithTimeout(ctx, peerBlobTimeout)
		data, err := v.Peers.Blob(wait, id, digest[:], limit)
		cancel()
		if err == nil && sha256.Sum256(data) != digest {
			err = blob.ErrDigest
		}
		if err == nil {
			return data, nil
		}
		errs = append(errs, fmt.Errorf("fetch from %s: %w", id, err))
	}
	return nil, fmt.Errorf("blob %x is nowhere: %w", digest[:8], errors.Join(errs...))
}

// blob finds what has one size, and keeps it. Another size is a *validate.Fault of who names it.
func (v *Verifier) blob(ctx context.Context, digest record.Hash, size int64) ([]byte, error) {
	data, err := v.own(digest)
	if err != nil {
		if data, err = v.find(ctx, digest, size, v.others()...); err == nil {
			err = v.keep(digest, data)
		}
	}
	if err == nil && int64(len(data)) != size {
		err = &validate.Fault{Code: record.CodeMalformed, Text: fmt.Sprintf("blob of %d bytes, want %d", len(data), size)}
	}
	return data, err
}

// epochProofs are the proofs of the last hour's SAMPLEs: in memory, as a file for each would
// be written, synced and deleted for every patient every five minutes. A gateway sends again
// what a restart has lost. They go by age alone: whoever names another's proof must not be
// able to delete it.
type epochProofs struct {
	mu sync.Mutex
	by map[record.Hash]epochProof // guarded by mu
}

type epochProof struct {
	data []byte
	came time.Time
}

const (
	maxEpochProofs = 1 << 17   // 50 MB; what comes then is stored as any blob
	epochProofAge  = time.Hour // after which a gateway would have sent it again
)

// put reports whether it has taken the bytes.
func (p *epochProofs) put(digest record.Hash, data []byte, now time.Time) bool {
	if len(data) != record.EpochProofSize || sha256.Sum256(data) != digest {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.by) >= maxEpochProofs {
		return false
	}
	if p.by == nil {
		p.by = map[record.Hash]epochProof{}
	}
	p.by[digest] = epochProof{bytes.Clone(data), now}
	return true
}

// get returns nil for a proof that is not here.
func (p *epochProofs) get(digest record.Hash) []byte {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.by[digest].data
}

// sweep drops old ones.
func (p *epochProofs) sweep(now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	maps.DeleteFunc(p.by, func(_ record.Hash, e epochProof) bool { return now.Sub(e.came) > epochProofAge })
}
