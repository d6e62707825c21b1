// Package keys derives cryptographic inputs from the ledger: the collective public key of a key
// generation, the context of a threshold decryption, and the public statement of each proof.
//
//	KEYGEN records ─▶ fsm.Key ──────┬─▶ CRS ─▶ a
//	blobs (b_A, by digest) ─────────┴─▶ SubKeys ─▶ PublicKey (b, a)
//
// Every node that encrypts or decrypts builds the public key itself, from the values that all
// servers committed to and revealed. It never has to trust one server's copy.
//
// The caller must ensure that the state is that of a cosigned checkpoint. The package does not
// check that a sub-key's secret is short; the sub-key's proof shows that.
package keys

import (
	"context"
	"fmt"
	"strings"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/crypto/he"
)

// Fetch returns the blob with the given SHA-256 and at most max bytes.
type Fetch func(ctx context.Context, digest record.Hash, max int64) ([]byte, error)

// Holders returns the ids and record keys of the servers of a key generation, in roster order.
// They differ from the cluster's if a server was replaced before or since.
func Holders(cluster *config.Cluster, k *fsm.Key) []config.Server {
	if k.Servers == nil {
		return cluster.Servers
	}
	var servers []config.Server
	for _, m := range k.Servers {
		servers = append(servers, config.Server{ID: strings.TrimPrefix(m.Path, record.RoleServer+"/"), RecordKey: m.Key[:]})
	}
	return servers
}

// CRS derives the common random string of a key generation. All nonces must be logged.
func CRS(hctx *he.Context, cluster *config.Cluster, k *fsm.Key) (he.CRS, error) {
	var members []he.Member
	for _, s := range Holders(cluster, k) {
		path := record.RoleServer + "/" + s.ID
		nonce, ok := k.Nonces[path]
		if !ok {
			return he.CRS{}, fmt.Errorf("key generation %d: no nonce of %s yet", k.Generation, path)
		}
		members = append(members, he.Member{
			ID: s.ID, Key: s.RecordKey, Commit: k.Commits[path].Digest, Nonce: nonce.Digest,
		})
	}
	crs, err := hctx.NewCRS(k.Generation, cluster.Decryption.Threshold, members)
	if err != nil {
		return he.CRS{}, fmt.Errorf("key generation %d: %w", k.Generation, err)
	}
	return crs, nil
}

// SubKeys fetches and parses the public sub-keys of all sets, in their order.
// Each must have the digest that its round 4 record names.
func SubKeys(ctx context.Context, hctx *he.Context, crs he.CRS, k *fsm.Key, fetch Fetch) ([]*he.PublicSubKey, error) {
	size, err := hctx.Size(he.KindContribution, 0)
	if err != nil {
		return nil, err
	}
	var out []*he.PublicSubKey
	for _, set := range crs.Committee.Sets() {
		entry, ok := k.Keys[uint16(set)]
		if !ok {
			return nil, fmt.Errorf("key generation %d: no sub-key of set %v yet", k.Generation, set)
		}
		data, err := fetch(ctx, entry.Digest, int64(size))
		if err != nil {
			return nil, fmt.Errorf("fetch sub-key of set %v: %w", set, err)
		}
		if he.DigestOf(data) != entry.Digest {
			return nil, fmt.Errorf("sub-key of set %v: %w", set, he.ErrDigest)
		}
		sub, err := hctx.ParseContribution(crs, set, data)
		if err != nil {
			return nil, fmt.Errorf("sub-key of set %v: %w", set, err)
		}
		out = append(out, sub)
	}
	return out, nil
}

// Material is the collective key of a generation, with the values from which it is built.
type Material struct {
	CRS  he.CRS
	Subs []*he.PublicSubKey // of all sets, in their order
	Key  *he.PublicKey
}

// Read builds the collective key of a generation from the ledger's state and the blobs that it
// names: public sub-keys, each checked against the commitment of its round 3 record.
func Read(ctx context.Context, hctx *he.Context, cluster *config.Cluster, k *fsm.Key, fetch Fetch) (m Material, err error) {
	if m.CRS, err = CRS(hctx, cluster, k); err != nil {
		return m, err
	}
	if m.Subs, err = SubKeys(ctx, hctx, m.CRS, k, fetch); err != nil {
		return m, err
	}
	var commits []he.Digest
	for _, set := range m.CRS.Committee.Sets() {
		commits = append(commits, k.KeyCommits[uint16(set)].Digest)
	}
	if m.Key, err = hctx.NewPublicKey(m.CRS, commits, m.Subs); err != nil {
		return m, fmt.Errorf("key generation %d: %w", k.Generation, err)
	}
	return m, nil
}

// Public is like [Read] but returns only the public key, which suffices for encryption.
func Public(ctx context.Context, hctx *he.Context, cluster *config.Cluster, k *fsm.Key, fetch Fetch) (*he.PublicKey, error) {
	m, err := Read(ctx, hctx, cluster, k, fetch)
	return m.Key, err
}
