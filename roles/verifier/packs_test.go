package verifier

import (
	"context"
	"crypto/sha256"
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
