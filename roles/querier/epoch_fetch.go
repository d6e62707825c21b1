package querier

import (
	"context"
	"errors"
	"sync/atomic"

	"statnet/chain/receipt"
	"statnet/chain/record"
	"statnet/chain/samples"
	"statnet/roles/node"
)

// epochFetcher fetches the lists of commitments and the packs of proofs for one audit.
type epochFetcher struct {
	q          *Querier
	hasGivenUp atomic.Bool // on a request that may succeed later
}

func (f *epochFetcher) source(ctx context.Context) receipt.EpochSource {
	list := func(digest record.Hash) ([]byte, error) { return f.fetchList(ctx, digest) }
	pack := func(name record.Hash, limit int, check func([]byte) error) []byte {
		data, err := f.fetchPack(ctx, name, int64(limit), check)
		if errors.Is(err, node.ErrNoBlob) {
			f.hasGivenUp.Store(true)
		}
		return data // the audit counts the absent proofs
	}
	return receipt.EpochSource{Leaf: f.q.Ledger.Leaf, List: list, View: f.q.Ledger.View, Pack: pack, Progress: f.q.notifyChecking}
}

func (f *epochFetcher) fetchList(ctx context.Context, digest record.Hash) ([]byte, error) {
	data, err := retry(ctx, fetchTimeout, func() ([]byte, error) { return f.q.Verifiers.GetBlob(ctx, digest[:], record.MaxList) })
	if err != nil {
		f.hasGivenUp.Store(true)
	}
	return data, err
}

// fetchPack tries again once the pack's list can be fetched, which shows that the network is back. Retrying
// the pack itself would cost a minute for each absent one while a single verifier is away.
func (f *epochFetcher) fetchPack(ctx context.Context, name record.Hash, limit int64, check func([]byte) error) ([]byte, error) {
	data, err := f.q.Verifiers.GetNamed(ctx, name[:], limit, check)
	if !errors.Is(err, node.ErrNoBlob) {
		return data, err
	}
	if _, err := f.fetchList(ctx, samples.PackName(name)); err != nil {
		return nil, err
	}
	return f.q.Verifiers.GetNamed(ctx, name[:], limit, check)
}
