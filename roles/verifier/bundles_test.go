package verifier

import (
	"context"
	"crypto/sha256"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/blob"
	"statnet/chain/record"
	"statnet/chain/samples"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// servingPeers answer as verifiers with these indexes do. One without an index never responds.
type servingPeers struct {
	Peers
	by    map[string]*Verifier
	calls *atomic.Int64
}

func (p servingPeers) Blob(ctx context.Context, id string, digest []byte, _ int64) ([]byte, error) {
	p.calls.Add(1)
	if p.by[id] == nil {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	if list := p.by[id].Index.List(record.Hash(digest)); list != nil {
		return list, nil
	}
	if pack := p.by[id].Index.Pack(record.Hash(digest)); pack != nil {
		return pack, nil
	}
	if p.by[id].Index.Bundle(record.Hash(digest)) == nil {
		return nil, blob.ErrNotFound
	}
	return service{v: p.by[id]}.GetBlob(ctx, digest)
}

func (p servingPeers) Named(ctx context.Context, id string, name []byte, limit int64, check func([]byte) error) ([]byte, error) {
	data, err := p.Blob(ctx, id, name, limit)
	if err != nil {
		return nil, err
	}
	return data, check(data)
}

// provenBatches accepts count BATCHes, and returns them with their packs.
func (b *verifierUnderTest) provenBatches(t *testing.T, count int) (all []samples.Batch) {
	for i := range count {
		b.l.Cut(300_000)
		s, previous := b.l.SampleRecord(gw1, b.l.LastEpoch()), b.l.State.LastBatch()
		var pack []byte
		for j := range s.Patients {
			proof := b.proof(record.EpochProofSize, byte(i), byte(j))
			s.Patients[j].Proof, pack = sha256.Sum256(proof), append(pack, proof...)
		}
		all = append(all, samples.Batch{Leaf: b.l.Accept(gw1, s), Previous: previous, List: encodeSamples(t, b.l.Seal(gw1, s)), Pack: pack})
	}
	return all
}

func TestANewVerifierFetchesListsAndPacksInBundles(t *testing.T) {
	const count = maxIndexLag + 2
	type edit func(all []samples.Batch)
	intact, noPack := func([]samples.Batch) {}, func(all []samples.Batch) { all[3].Pack = nil }
	for name, tt := range level.Cases(t, map[string]struct {
		peers     [3]edit // nil for a silent one
		calls     int64
		lacksPack bool
		waits     time.Duration
	}{
		"the first peer has all":   {peers: [3]edit{intact, intact, intact}, calls: 1},
		"only the last has a pack": {peers: [3]edit{noPack, noPack, intact}, calls: 3},
		"none has a pack":          {peers: [3]edit{noPack, noPack, noPack}, calls: 3, lacksPack: true},
		"a forged pack":            {peers: [3]edit{func(all []samples.Batch) { all[3].Pack = all[4].Pack }, intact, intact}, calls: 2},
		"a forged list":            {peers: [3]edit{func(all []samples.Batch) { all[0].List = nil }, intact, intact}, calls: 2},
		"a silent peer":            {peers: [3]edit{nil, intact, intact}, calls: 2, waits: bundleTimeout},
	}, "a forged pack", "a forged list") {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := batchBench(t)
				all := b.provenBatches(t, count)
				refs := orFatal(b.listBatchesAfter(all[0].Previous, count))(t)
				peers := servingPeers{by: map[string]*Verifier{}, calls: new(atomic.Int64)}
				for i, id := range b.peerIDs() {
					if tt.peers[i] == nil {
						continue
					}
					held, x := append([]samples.Batch{}, all...), noIndex(t)
					held[0].Previous = 0
					tt.peers[i](held)
					must.OK(t, x.Begin(nil))
					must.OK(t, x.AddAll(held...))
					peers.by[id] = &Verifier{Index: x, Ledger: b.Ledger, pool: b.pool}
				}
				b.Index, b.Peers = noIndex(t), peers
				if tt.lacksPack {
					noPack(all)
				}
				began := time.Now()
				must.Equal(t, orFatal(b.fetchChunk(t.Context(), refs))(t), all)
				must.Equal(t, peers.calls.Load(), tt.calls)
				must.Equal(t, time.Since(began), tt.waits)
			})
		})
	}
}

// slowPeers give one BATCH in each bundle, just before the call would time out.
type slowPeers struct{ servingPeers }

func (p slowPeers) Named(ctx context.Context, id string, name []byte, limit int64, check func([]byte) error) ([]byte, error) {
	time.Sleep(bundleTimeout - time.Millisecond)
	return p.servingPeers.Named(ctx, id, append(name[:30:30], 0, 1), limit, check)
}

func TestAPeerThatDripsBundlesIsAskedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := batchBench(t)
		all, x := b.provenBatches(t, 2), noIndex(t)
		refs := orFatal(b.listBatchesAfter(all[0].Previous, 2))(t)
		all[0].Previous = 0
		must.OK(t, x.Begin(nil))
		must.OK(t, x.AddAll(all...))
		b.Peers = slowPeers{servingPeers{by: map[string]*Verifier{"v2": {Index: x, Ledger: b.Ledger, pool: b.pool}}, calls: new(atomic.Int64)}}
		for _, want := range []int{1, 0} {
			lists, _ := b.fetchBundle(t.Context(), "v2", refs)
			must.Equal(t, len(lists), want)
		}
	})
}

// countedBundles counts the calls for bundles, and has none.
type countedBundles struct {
	Peers
	calls *int
}

func (p countedBundles) Named(_ context.Context, _ string, _ []byte, limit int64, _ func([]byte) error) ([]byte, error) {
	if limit == samples.MaxBundle {
		*p.calls++
	}
	return nil, blob.ErrNotFound
}

func TestAListThatNoPeerHasIsRetriedWithoutBundles(t *testing.T) {
	b, calls := batchBench(t), 0
	b.provenBatches(t, maxIndexLag+2)
	b.Index, b.Peers = noIndex(t), countedBundles{b.Peers, &calls}
	for range 3 {
		must.Is(t, b.updateIndex(t.Context()), blob.ErrNotFound)
		must.Equal(t, calls, len(b.peerIDs()))
	}
}

// Named implements Peers.
func (c colleague) Named(_ context.Context, _ string, name []byte, limit int64, check func([]byte) error) ([]byte, error) {
	data := c.has[record.Hash(name)]
	if data == nil || int64(len(data)) > limit {
		return nil, blob.ErrNotFound
	}
	return data, check(data)
}

// Named implements Peers.
func (*poolPeers) Named(context.Context, string, []byte, int64, func([]byte) error) ([]byte, error) {
	return nil, blob.ErrNotFound
}

// Named implements Peers.
func (l link) Named(ctx context.Context, id string, name []byte, _ int64, check func([]byte) error) ([]byte, error) {
	v, _, err := l.to(ctx, id)
	if err != nil {
		return nil, err
	}
	pack := v.Index.Pack(record.Hash(name))
	return pack, check(pack)
}

// validatedList has v1 validate one SAMPLE, whose list the other verifiers then have.
func (b *verifierUnderTest) validatedList(t *testing.T) (batchList, []byte) {
	leaf := b.signed(t, gw1, b.l.LastEpoch(), 0, false)
	must.Equal(t, offerTo(leaf, b), 0)
	b.round(t)
	list := encodeSamples(t, leaf)
	b.peer.has[sha256.Sum256(list)] = list
	return batchList{leaves: [][]byte{leaf}}, list
}

// requirePack updates the index, and requires that the verifier serves the pack of a list.
func (b *verifierUnderTest) requirePack(t *testing.T, list []byte) {
	t.Helper()
	must.OK(t, b.updateIndex(t.Context()))
	name := samples.PackName(sha256.Sum256(list))
	must.OK(t, samples.CheckPack(list, b.Index.Pack(name)))
	must.Equal(t, orFatal(service{v: b.Verifier}.GetBlob(t.Context(), name[:]))(t), b.Index.Pack(name))
}

func TestAnApproverKeepsThePackAcrossARestart(t *testing.T) {
	b := batchBench(t)
	batch, list := b.validatedList(t)
	must.OK(t, b.approveBatch(t.Context(), "v2", &record.BatchBody{List: sha256.Sum256(list), Count: 1}))
	b.accept(t, batch)
	newBenchOn(t, b.l).requirePack(t, list)
}

func TestAProposerKeepsThePackAcrossARestart(t *testing.T) {
	b := batchBenchOf(t, fsmtest.Options{Verifiers: 1, Quorum: 1, CrashOnly: true})
	batch, list := b.validatedList(t)
	must.OK(t, b.proposeBatch(t.Context(), batch, 0))
	newBenchOn(t, b.l).requirePack(t, list)
}

func TestAVerifierThatDidNotApproveTakesThePackFromItsPool(t *testing.T) {
	b := batchBench(t)
	batch, list := b.validatedList(t)
	b.accept(t, batch)
	b.requirePack(t, list)
}

func TestADamagedKeptPackIsReplacedByThatOfAPeer(t *testing.T) {
	b := batchBench(t)
	batch, list := b.validatedList(t)
	pack := b.pool.packOf(batch.leaves)
	must.OK(t, b.Index.KeepList(0, list, make([]byte, len(pack))))
	b.accept(t, batch)
	restarted := newBenchOn(t, b.l)
	restarted.peer.has[samples.PackName(sha256.Sum256(list))] = pack
	restarted.requirePack(t, list)
}

func TestAStoppingVerifierIndexesNoBatchWithoutItsPack(t *testing.T) {
	b := batchBench(t)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	chunk, err := b.fetchChunk(ctx, b.addBatches(t, 1))
	must.Is(t, err, context.Canceled)
	must.Equal(t, len(chunk), 0)
}

func TestPacksCountTowardsAChunk(t *testing.T) {
	b := batchBench(t)
	list := make([]byte, indexChunkBytes/6) // with its pack it may take over half a chunk
	ref := batchRef{list: sha256.Sum256(list)}
	b.peer.has[ref.list] = list
	must.Equal(t, len(orFatal(b.fetchChunk(t.Context(), []batchRef{ref, ref, ref}))(t)), 2)
}

// distantPeers have no packs, and take a roundTrip for every answer.
type distantPeers struct{ colleague }

const roundTrip = 20 * time.Millisecond

func (c distantPeers) Blob(ctx context.Context, id string, digest []byte, limit int64) ([]byte, error) {
	<-time.After(roundTrip)
	return c.colleague.Blob(ctx, id, digest, limit)
}

func (distantPeers) Named(context.Context, string, []byte, int64, func([]byte) error) ([]byte, error) {
	<-time.After(roundTrip)
	return nil, blob.ErrNotFound
}

func TestAbsentPacksDoNotSlowANewVerifier(t *testing.T) {
	level.SkipIfQuick(t)
	synctest.Test(t, func(t *testing.T) {
		const batches = 50
		b := batchBench(t)
		b.addBatches(t, batches)
		b.Index, b.Peers = noIndex(t), distantPeers{b.peer}
		began := time.Now()
		must.OK(t, b.updateIndex(t.Context()))
		must.Equal(t, b.caughtUp(b.l.State), true)
		must.Equal(t, int(time.Since(began)/roundTrip), batches+2*len(b.peerIDs())) // they have no bundles either
	})
}
