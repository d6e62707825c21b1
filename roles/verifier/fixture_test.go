package verifier

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"statnet/chain/answers"
	"statnet/chain/blob"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/chain/samples"
	"statnet/crypto/he"
	"statnet/crypto/zk"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

func TestMain(m *testing.M) {
	flag.Parse()
	fsmtest.SkipsRestoreCheck = level.Quick()
	m.Run()
}

const (
	gw1 = "gateway/gw-1"
	gw2 = "gateway/gw-2"
	gw3 = "gateway/gw-3"
)

// orFatal returns a function that yields v, or stops its test if err is not nil.
func orFatal[T any](v T, err error) func(t testing.TB) T {
	return func(t testing.TB) T {
		t.Helper()
		must.OK(t, err)
		return v
	}
}

// checkerDouble accepts every proof that does not begin with 'x', and records its calls.
type checkerDouble struct {
	mu    sync.Mutex
	items []zk.Item
	calls int
	down  bool
}

// VerifyBatch implements Checker.
func (c *checkerDouble) VerifyBatch(_ context.Context, _ record.Hash, items []zk.Item) (bad []int, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.down {
		return nil, errors.New("out of memory")
	}
	c.items = append(c.items, items...)
	c.calls++
	for i, item := range items {
		if item.Proof[0] == 'x' {
			bad = append(bad, i)
		}
	}
	return bad, nil
}

// verifierUnderTest is verifier v1 on an in-memory ledger, with a real collective key. Proofs are fake unless a
// test supplies real ones.
type verifierUnderTest struct {
	*Verifier
	*checkerDouble

	l      *fsmtest.Ledger
	blobs  *blob.Store
	ledger *memory
	clock  time.Time
	peer   colleague

	key        *fsmtest.Key
	querierKey *he.QuerierKey
}

// newVerifierUnderTest has three gateways and proofs.
func newVerifierUnderTest(t testing.TB) *verifierUnderTest {
	t.Helper()
	return newVerifierOf(t, fsmtest.Options{Proofs: true, MinCohort: 1})
}

func newVerifierOf(t testing.TB, o fsmtest.Options) *verifierUnderTest {
	t.Helper()
	return newBenchOn(t, fsmtest.New(t, o))
}

func newBenchOn(t testing.TB, l *fsmtest.Ledger) *verifierUnderTest {
	t.Helper()
	dir := t.TempDir()
	b := &verifierUnderTest{l: l, checkerDouble: &checkerDouble{}, clock: time.UnixMilli(int64(l.NowMS)),
		blobs: orFatal(blob.Open(filepath.Join(dir, "blobs"), 1<<30))(t), peer: colleague{has: map[record.Hash][]byte{}}}
	index, handed := l.Index, orFatal(answers.Open(filepath.Join(dir, "answers"), func(int64) error { return nil }))(t)
	if index == nil {
		index = noIndex(t)
	}
	b.ledger = &memory{Live: l.Live(), blobs: b.blobs, now: func() time.Time { return b.clock }, write: func() error { return nil }}
	b.Verifier = &Verifier{ID: "v1", Cluster: l.Cluster, Origin: l.State.Origin(), Signer: fsmtest.Signer("verifier/v1"), AbsentFor: func(string) time.Duration { return 0 },
		Ledger: b.ledger, Peers: b.peer, HE: fsmtest.NewHE(t), Proofs: b.checkerDouble, Index: index, Answers: handed,
		Now: b.ledger.now, Dir: dir, Log: slog.New(slog.DiscardHandler)}
	b.init()
	return b
}

// noIndex returns an index without commitments.
func noIndex(t testing.TB) *samples.Index {
	t.Helper()
	index := orFatal(samples.Open(filepath.Join(t.TempDir(), "commitments.db")))(t)
	t.Cleanup(func() { _ = index.Close() })
	return index
}

// colleague stands in for all other verifiers.
type colleague struct {
	Peers
	has map[record.Hash][]byte // the blobs that it serves, valid or not
}

// Blob implements Peers.
func (c colleague) Blob(_ context.Context, _ string, digest []byte, _ int64) ([]byte, error) {
	if data, ok := c.has[record.Hash(digest)]; ok {
		return data, nil
	}
	return nil, errors.New("not here")
}

// madeKeys holds the collective keys by what they depend on. The tests only read them.
var madeKeys sync.Map

// keyOf returns a collective key of the ledger's servers, which is made once for all tests.
func (b *verifierUnderTest) keyOf(t testing.TB, generation uint64) *fsmtest.Key {
	t.Helper()
	name := fmt.Sprint(generation, b.Cluster.Decryption.Threshold, b.Cluster.Servers)
	key, ok := madeKeys.Load(name)
	if !ok {
		key, _ = madeKeys.LoadOrStore(name, fsmtest.NewKey(t, b.HE, b.Cluster, generation))
	}
	return key.(*fsmtest.Key)
}

// keygen logs rounds 1 to 4 for the ledger's servers. change may alter a set's key bytes and proof.
func (b *verifierUnderTest) keygen(t testing.TB, change func(set he.Set, key, proof []byte) (k, p []byte)) {
	t.Helper()
	generation, _ := b.l.State.NextKeyGeneration()
	b.key = b.keyOf(t, generation)
	b.l.Reveal(b.key, func(sub *he.PublicSubKey, r *record.KeyGen) {
		key, proof := sub.Bytes(), b.proof(record.ProofSize, byte(sub.Set()))
		if change != nil {
			key, proof = change(sub.Set(), key, proof)
		}
		r.Digest, r.Proof, r.ProofSize = b.put(t, key), b.put(t, proof), record.ProofSize
	})
}

// proof returns a fake proof that mark distinguishes from others. The mark 'x' makes it invalid.
func (b *verifierUnderTest) proof(size int, mark ...byte) []byte {
	return append(bytes.Clone(mark), make([]byte, size-len(mark))...)
}

func (b *verifierUnderTest) put(t testing.TB, data []byte) record.Hash {
	t.Helper()
	d := he.DigestOf(data)
	must.OK(t, b.blobs.Put(d, data))
	return d
}

// ciphertext encrypts one coefficient.
func (b *verifierUnderTest) ciphertext(t testing.TB, m uint16) []byte {
	ct := fsmtest.Encrypted(t, b.HE, b.key.Public, m)
	if b.Cluster.Proofs.On() && b.Cluster.Proofs.System != record.ProofAllIntervals {
		return ct.Bytes()
	}
	return ct.Truncated(fsm.K)
}

func (b *verifierUnderTest) add(t testing.TB, items ...answers.Item) (c0, c1 record.Hash) {
	t.Helper()
	sum := orFatal(b.HE.NewSum(1, fsm.K))(t)
	for _, item := range items {
		must.OK(t, sum.AddEncoded(item.Blobs[0]))
	}
	return sum.Hashes()
}
