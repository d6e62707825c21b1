package verifier

import (
	"context"
	"crypto/sha256"
	"slices"
	"time"

	"statnet/chain/record"
	"statnet/chain/samples"
)

// bundleTimeout bounds the call for one bundle.
const bundleTimeout = 2 * peerBlobTimeout

// bundled is what the peers' bundles have of one BATCH.
type bundled struct {
	list, pack []byte   // both checked; nil if no bundle has it
	lacking    []string // the peers that have no good pack
}

// mayHavePack returns those of peers whose bundles leave open that they have the pack.
func (b bundled) mayHavePack(peers []string) []string {
	return slices.DeleteFunc(slices.Clone(peers), func(id string) bool { return slices.Contains(b.lacking, id) })
}

// fetchBundles fills found with the lists and packs of the first BATCHes of refs, and returns their
// number. It asks one peer after another while a pack is missing.
func (v *Verifier) fetchBundles(ctx context.Context, refs []batchRef, found []bundled, peers []string) (count int) {
	lacksPack := func(b bundled) bool { return len(b.list) > 0 && b.pack == nil }
	for _, id := range peers {
		lists, packs := v.fetchBundle(ctx, id, refs)
		for i, list := range lists {
			if sha256.Sum256(list) != refs[i].list {
				break
			}
			found[i].list, count = list, max(count, i+1)
			switch {
			case found[i].pack != nil:
			case len(packs[i]) > 0 && samples.CheckPack(list, packs[i]) == nil:
				found[i].pack = packs[i]
			default:
				found[i].lacking = append(found[i].lacking, id)
			}
		}
		if count == 0 {
			continue
		}
		if refs = refs[:count]; !slices.ContainsFunc(found[:count], lacksPack) {
			break
		}
	}
	return count
}

// fetchBundle returns a peer's unchecked lists and packs of the first BATCHes of refs. After any
// error it returns none, because they can also be fetched one by one.
func (v *Verifier) fetchBundle(ctx context.Context, id string, refs []batchRef) (lists, packs [][]byte) {
	if _, isSilent := v.silent.Load(id); isSilent {
		return nil, nil
	}
	asked, name := time.Now(), samples.BundleName(refs[0].leaf, uint16(len(refs)))
	ctx, cancel := context.WithTimeout(ctx, bundleTimeout)
	defer cancel()
	_, err := v.Peers.Named(ctx, id, name[:], samples.MaxBundle, func(bundle []byte) (err error) {
		lists, packs, err = samples.DecodeBundle(bundle, len(refs))
		return err
	})
	if err != nil {
		lists, packs = nil, nil
	}
	if time.Since(asked) >= time.Duration(max(len(lists), 1))*peerBlobTimeout { // single calls would have timed out
		v.silent.Store(id, true)
	}
	return lists, packs
}

// packsAtOnce bounds the concurrent searches for packs. They run while the next lists are fetched,
// so that a new verifier does not wait for every peer to deny the pack of every old BATCH.
const packsAtOnce = 8

// packOf returns the proofs of SAMPLEs that this verifier has found valid, or nil if it lacks any.
func (p *pool) packOf(leaves [][]byte) (pack []byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, leaf := range leaves {
		c := p.findCandidate(leaf)
		if c == nil || c.code != record.CodeValid {
			return nil
		}
		pack = append(pack, c.entry.pack...)
	}
	return pack
}

// findPack returns the pack of an accepted list from the disk, the pool or one of peers. It returns
// nil if none has it, because a missing pack must not stop the index.
func (v *Verifier) findPack(ctx context.Context, digest record.Hash, list []byte, peers []string) []byte {
	leaves, err := record.DecodeList(list)
	if err != nil || len(leaves) == 0 {
		return nil
	}
	name := samples.PackName(digest)
	check := func(pack []byte) error { return samples.CheckPack(list, pack) }
	if pack := v.Index.Pack(name); pack != nil && check(pack) == nil {
		return pack
	}
	if pack := v.pool.packOf(leaves); pack != nil {
		return pack
	}
	limit := int64(samples.PackLimit(list))
	pack, _ := v.packs.Find(ctx, peers, limit, func(ctx context.Context, id string) ([]byte, error) {
		return v.Peers.Named(ctx, id, name[:], limit, check)
	})
	return pack
}
