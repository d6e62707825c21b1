package verifier

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"time"

	"statnet/chain"
	"statnet/chain/answers"
	"statnet/chain/blob"
	"statnet/chain/fsm"
	"statnet/chain/samples"
	"statnet/config"
	"statnet/crypto/pki"
	"statnet/internal/disk"
	"statnet/internal/node"
	"statnet/internal/node/contributor"
	"statnet/wire"
)

// Option changes what Open builds. Processes use none.
type Option func(*options)

type options struct {
	heartbeat time.Duration                           // of raft; 0 is its default
	peers     func(wire.PeerHandler) wire.PeerHandler // what other verifiers reach
}

// WithHeartbeat sets raft's heartbeat and election timeout: tests start faster.
func WithHeartbeat(d time.Duration) Option { return func(o *options) { o.heartbeat = d } }

// WithPeers puts something between this verifier and the others, who ask it for approvals.
func WithPeers(wrap func(wire.PeerHandler) wire.PeerHandler) Option {
	return func(o *options) { o.peers = wrap }
}

// Open makes a verifier out of its files and two listeners: api for all roles,
// raft for the other verifiers. It takes the listeners over: they are closed
// when Run returns, or when Open fails.
func Open(n *node.Node, api, raft net.Listener, opts ...Option) (*Verifier, error) {
	o := options{peers: func(h wire.PeerHandler) wire.PeerHandler { return h }}
	for _, opt := range opts {
		opt(&o)
	}
	v, err := open(n, api, raft, o)
	if err != nil {
		return nil, errors.Join(err, api.Close(), raft.Close())
	}
	return v, nil
}

func open(n *node.Node, api, raft net.Listener, o options) (*Verifier, error) {
	cosign, err := cosignKey(n)
	if err != nil {
		return nil, err
	}
	more, err := nextKeys(n)
	if err != nil {
		return nil, err
	}
	p := peers{n}
	ledger, err := chain.Open(chain.Config{
		Dir: n.Config.DataDir, ID: n.Config.ID, Genesis: n.Genesis, Cluster: n.Cluster,
		RecordKey: n.Key, CosignKey: cosign, MoreCosignKeys: more, Peers: p, Now: time.Now, Log: n.Log, Heartbeat: o.heartbeat,
		Join:     n.Entry(),
		MaxBlobs: n.Config.BlobQuota.Bytes(), KeepBlobs: n.Config.KeepBlobs.Std(), Limits: limits(n.Config.Limits),
		Listener: wire.ListenRaft(raft, n.Credentials, n.Known), Dial: wire.DialRaft(n.Credentials, n.RaftID),
	})
	if err != nil {
		return nil, err
	}
	n.Follow(ledger)
	index, err := openIndex(filepath.Join(n.Config.DataDir, "commitments.db"), ledger, n.Log)
	if err != nil {
		return nil, errors.Join(err, ledger.Close())
	}
	ledger.View(func(s *fsm.State) { s.Keep(index) }) // nobody else has the ledger yet
	handed, err := answers.Open(filepath.Join(n.Config.DataDir, "answers"), ledger.RoomForBlobs)
	if err != nil {
		return nil, errors.Join(err, index.Close(), ledger.Close())
	}
	ledger.Blobs().CountIn(handed.Used)
	v := &Verifier{
		ID: n.Config.ID, Cluster: n.Cluster, Origin: n.Origin, Signer: n.Key, Ledger: ledger,
		Waits: ledger.Waits(), Peers: p, HE: n.HE, Proofs: n.Proofs, Index: index, Answers: handed, KeepAnswers: keepAnswers(n.Config), Now: n.Clock.Now, Log: n.Log, Dir: n.Config.DataDir,
		clockFault: n.Clock.Fault,
	}
	s := wire.NewServer(n.Credentials, n.Log, n.Known, wire.WithErrors(node.WireError), wire.WithCallers(v.noteCaller))
	own := service{ledger, n.Proofs, v}
	s.RegisterLedger(own)
	s.RegisterPeer(o.peers(own))
	s.RegisterAnswers(own)
	s.RegisterBlobs(own, blob.MaxBlob)
	s.RegisterStatus(v.status)
	c := contributor.Of(n, ledger.View)
	s.RegisterCeremony(c)
	v.Serve = func(ctx context.Context) error { return c.Serve(ctx, s, api) }
	return v, nil
}

// openIndex opens what was accepted of gateways' commitments. It may know of BATCHes that the
// ledger has no more since rules 5 began.
func openIndex(file string, ledger Ledger, log *slog.Logger) (*samples.Index, error) {
	index, err := samples.Open(file)
	if damage := (*disk.DamageError)(nil); errors.As(err, &damage) {
		log.Warn("commitments.db is damaged, and built anew from the ledger and the other verifiers", "err", err)
		return newIndex(file)
	}
	if err != nil {
		return nil, err
	}
	var last uint64
	ledger.View(func(s *fsm.State) { last = s.LastBatch() })
	if at, ok := index.At(); ok && at > last {
		log.Info("the ledger went on from fewer leaves: later commitments are forgotten", "batch", last, "was", at)
		err = index.Back(last)
	}
	if at, ok := index.At(); ok && at == 0 && err == nil { // what it began with may be gone, too
		if err = index.Close(); err == nil {
			return newIndex(file)
		}
	}
	if err != nil {
		return nil, errors.Join(err, index.Close())
	}
	return index, nil
}

func newIndex(file string) (*samples.Index, error) {
	if err := os.Remove(file); err != nil {
		return nil, err
	}
	return samples.Open(file)
}

// keepAnswers is how long what was handed in is kept: as long as other blobs.
func keepAnswers(c *config.Node) time.Duration {
	return cmp.Or(c.KeepBlobs.Std(), chain.DefaultRetention)
}

// limits are those of NODE.yaml as the ledger takes them; zero is its default.
func limits(l config.Limits) chain.Limits {
	return chain.Limits{BlobFree: l.BlobFree.Bytes(), RecordFree: l.RecordFree.Bytes(), Rate: l.RecordRate, Burst: l.RecordBurst}
}

// cosignKey loads the key that signs checkpoints, which must be the one that
// the roster lists: signatures by another count for nobody.
func cosignKey(n *node.Node) (ed25519.PrivateKey, error) {
	key, err := loadKey(n.Config.Keys.CosignKeyFile)
	if err != nil {
		return nil, err
	}
	var listed []byte
	if entry := n.Entry(); entry != nil {
		listed = entry.CosignKey[:]
	} else if v, ok := n.Cluster.Verifier(n.Config.ID); ok {
		listed = v.CosignKey
	}
	if string(listed) != string(key.Public().(ed25519.PublicKey)) {
		return nil, fmt.Errorf("%s is not the cosign key that the roster lists for %s", n.Config.Keys.CosignKeyFile, n.Config.Path())
	}
	return key, nil
}

// nextKeys loads the keys that roster changes put in the place of the first
// one. The ledger decides from which size each counts.
func nextKeys(n *node.Node) ([]ed25519.PrivateKey, error) {
	var keys []ed25519.PrivateKey
	for _, file := range n.Config.Keys.NextCosignKeyFiles {
		key, err := loadKey(file)
		if err != nil {
			return nil, err
		}
		keys = append(keys, key)
	}
	return keys, nil
}

func loadKey(file string) (ed25519.PrivateKey, error) {
	signer, err := pki.LoadKey(file)
	if err != nil {
		return nil, err
	}
	key, ok := signer.(ed25519.PrivateKey)
	if !ok {
		return nil, fmt.Errorf("%s is not an Ed25519 key", file)
	}
	return key, nil
}
