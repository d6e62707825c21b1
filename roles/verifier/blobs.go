package verifier

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"sync"
	"time"

	"statnet/chain/blob"
	"statnet/chain/consensus"
	"statnet/chain/record"
	"statnet/chain/validate"
	"statnet/config"
)

// peerBlobTimeout bounds one attempt to fetch a blob from one peer.
const peerBlobTimeout = 2 * time.Second

// localBlob returns the blob with the given digest from this verifier's stores, or
// [blob.ErrNotFound].
func (v *Verifier) localBlob(digest record.Hash) ([]byte, error) {
	if digest == sha256.Sum256(nil) { // the list of a BATCH that accepts no SAMPLE is empty
		return nil, nil
	}
	if data := v.pool.proofs.get(digest); data != nil {
		return data, nil
	}
	if list := v.Index.List(digest); list != nil {
		return list, nil
	}
	return v.Ledger.Blobs().Get(digest, blob.MaxBlob)
}

// storeBlob stores a blob. Epoch proofs go to memory and expire; see [epochProofs].
func (v *Verifier) storeBlob(digest record.Hash, data []byte) error {
	if v.pool.proofs.put(digest, data, v.Now()) {
		return nil
	}
	return v.Ledger.PutBlob(digest, data)
}

// findBlob returns the blob with the given digest from the local stores, or else from the first of
// others that has it. It accepts at most limit bytes from a peer, and checks their digest.
func (v *Verifier) findBlob(ctx context.Context, digest record.Hash, limit int64, others ...string) ([]byte, error) {
	data, err := v.localBlob(digest)
	if err == nil {
		return data, nil
	}
	errs := []error{err}
	for _, id := range v.silentLast(others) {
		asked := time.Now()
		wait, cancel := context.WithTimeout(ctx, peerBlobTimeout)
		data, err := v.Peers.Blob(wait, id, digest[:], limit)
		if err != nil && time.Since(asked) >= peerBlobTimeout {
			v.silent.Store(id, true)
		} else {
			v.silent.Delete(id)
		}
		cancel()
		if err == nil && sha256.Sum256(data) != digest {
			err = blob.ErrDigest
		}
		if err == nil {
			return data, nil
		}
		errs = append(errs, fmt.Errorf("fetch from %s: %w", id, err))
	}
	return nil, fmt.Errorf("blob %x is not available from any verifier: %w", digest[:8], errors.Join(errs...))
}

// silentLast returns ids with the verifiers at the end whose last request timed out. A verifier that
// is switched off would otherwise cost a new one peerBlobTimeout for every list of the ledger.
func (v *Verifier) silentLast(ids []string) []string {
	var answering, silent []string
	for _, id := range ids {
		if _, isSilent := v.silent.Load(id); isSilent {
			silent = append(silent, id)
		} else {
			answering = append(answering, id)
		}
	}
	return append(answering, silent...)
}

// fetchSizedBlob finds a blob that must have the given size, and stores it if it came from a peer.
// A different size is a [*validate.Fault] of the node whose record names the blob.
func (v *Verifier) fetchSizedBlob(ctx context.Context, digest record.Hash, size int64) ([]byte, error) {
	data, err := v.localBlob(digest)
	if err != nil {
		if data, err = v.findBlob(ctx, digest, size, v.peerIDs()...); err == nil {
			err = v.storeBlob(digest, data)
		}
	}
	if err == nil && int64(len(data)) != size {
		err = &validate.Fault{Code: record.CodeMalformed, Text: fmt.Sprintf("blob of %d bytes, want %d", len(data), size)}
	}
	return data, err
}

// epochProofs holds the proofs of the last hour's SAMPLEs in memory. On disk, a file would have to
// be written, synced and deleted for every patient every five minutes. A gateway resends the proofs
// that a restart loses. Proofs expire by age alone, so that a gateway cannot delete another's proof
// by naming it. Those that a BATCH accepts last in its pack; see [pool.packOf].
type epochProofs struct {
	mu sync.Mutex
	by map[record.Hash]epochProof // guarded by mu
}

type epochProof struct {
	data     []byte
	received time.Time
}

const (
	maxEpochProofs = 1 << 17   // 50 MB; further proofs go to the blob store
	epochProofAge  = time.Hour // by then a gateway would have resent the proof
)

// put stores data and reports true if it has the size of an epoch proof, matches digest and fits.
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

// get returns the proof with the given digest, or nil.
func (p *epochProofs) get(digest record.Hash) []byte {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.by[digest].data
}

// dropExpired removes the proofs that are older than epochProofAge.
func (p *epochProofs) dropExpired(now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	maps.DeleteFunc(p.by, func(_ record.Hash, e epochProof) bool { return now.Sub(e.received) > epochProofAge })
}

// MeasureQuota returns how much of its blob_quota a verifier's files use. It changes nothing, and
// the verifier may be running.
func MeasureQuota(n *config.Node) (blob.Usage, error) {
	usage := blob.Usage{Quota: consensus.BlobQuota(n.BlobQuota.Bytes())}
	for _, folder := range []string{"blobs", "answers"} {
		dir := filepath.Join(n.DataDir, folder)
		size, err := sizeOfFiles(dir)
		if err != nil {
			return blob.Usage{}, fmt.Errorf("measure %s: %w", dir, err)
		}
		usage.Used += size
	}
	return usage, nil
}

// sizeOfFiles returns the bytes of all files below dir, which may be a link.
func sizeOfFiles(dir string) (size int64, err error) {
	err = fs.WalkDir(os.DirFS(dir), ".", func(_ string, entry fs.DirEntry, err error) error {
		var info fs.FileInfo
		if err == nil {
			info, err = entry.Info()
		}
		switch {
		case errors.Is(err, fs.ErrNotExist): // not created yet, or deleted meanwhile
		case err != nil:
			return err
		case !info.IsDir():
			size += info.Size()
		}
		return nil
	})
	return size, err
}
