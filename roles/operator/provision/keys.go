package provision

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"statnet/config"
	"statnet/crypto/pki"
	"statnet/internal/disk"
)

// Kinds of [PublicKeys], named as in cluster.yaml.
const (
	KindRecord   = "record_key"
	KindCosign   = "cosign_key"
	KindInstance = "instance"
)

// PublicKeys holds the public values that cluster.yaml lists for nodes and officers. Its keys have
// the form "verifier/v1 cosign_key".
type PublicKeys map[string]config.Hex

// Get returns the value of one kind for a path, as [config.Ward.Cluster] asks for it.
func (p PublicKeys) Get(path, kind string) config.Hex { return p[path+" "+kind] }

// Set stores the value of one kind for a path.
func (p PublicKeys) Set(path, kind string, value []byte) { p[path+" "+kind] = value }

// Add stores the public values of a node's keys.
func (p PublicKeys) Add(k *NewKeys) {
	path := k.Record.Path()
	p.Set(path, KindRecord, k.Record.Public())
	if k.Cosign != nil {
		p.Set(path, KindCosign, k.Cosign.Public())
		p.Set(path, KindInstance, k.Instance[:])
	}
}

// Of returns the values of some paths.
func (p PublicKeys) Of(paths []string) PublicKeys {
	some := maps.Clone(p)
	maps.DeleteFunc(some, func(name string, _ config.Hex) bool {
		path, _, _ := strings.Cut(name, " ")
		return !slices.Contains(paths, path)
	})
	return some
}

// PublicKeysOf returns the values that a cluster lists.
func PublicKeysOf(c *config.Cluster) PublicKeys {
	p := PublicKeys{}
	for _, m := range c.Members() {
		p.Set(m.Path(), KindRecord, m.RecordKey)
	}
	for _, v := range c.Verifiers {
		p.Set(config.RoleVerifier+"/"+v.ID, KindCosign, v.CosignKey)
		p.Set(config.RoleVerifier+"/"+v.ID, KindInstance, v.Instance)
	}
	for _, o := range c.Officers {
		p.Set(o.Path(), KindRecord, o.RecordKey)
	}
	return p
}

// keys holds the secrets of a new cluster, which are on disk already. Its secret fields redact
// themselves when printed.
type keys struct {
	ca     *pki.CA
	nodes  map[string]*NewKeys // by path
	public PublicKeys
}

// newKeys generates a cluster's keys, and creates a directory in dir for each node.
func newKeys(dir string, s Spec) (*keys, error) {
	ca, err := LoadOrCreateCA(dir, s.Name, s.Now)
	if err != nil {
		return nil, fmt.Errorf("make certificate authority: %w", err)
	}
	k := &keys{ca: ca, nodes: map[string]*NewKeys{}, public: PublicKeys{}}
	for _, m := range s.Ward.Cluster(k.public.Get).Members() {
		node, err := GenerateKeys(filepath.Join(dir, m.ID), pki.Identity{Cluster: s.Name, Role: m.Role, ID: m.ID})
		if err != nil {
			return nil, fmt.Errorf("make keys of %s: %w", m.Path(), err)
		}
		k.nodes[m.Path()] = node
		k.public.Add(node)
	}
	for _, o := range s.Ward.Officers {
		key, err := LoadOrGenerateOfficerKey(dir, o.ID)
		if err != nil {
			return nil, fmt.Errorf("make officer's key: %w", err)
		}
		k.public.Set(config.RoleOfficer+"/"+o.ID, KindRecord, key)
	}
	return k, nil
}

// LoadOrCreateCA returns the certificate authority in the directory of a cluster, which issues as
// of now. It creates one under another name first, so that an interruption leaves no half of a root.
func LoadOrCreateCA(dir, cluster string, now time.Time) (*pki.CA, error) {
	const certificate, key = "root.pem", "root.key"
	folder := filepath.Join(dir, caDir)
	if exists(folder) {
		return pki.LoadCA(cluster, filepath.Join(folder, certificate), filepath.Join(folder, key), now)
	}
	ca, err := pki.NewCA(cluster, now)
	if err != nil {
		return nil, err
	}
	draft := folder + ".new"
	if err := os.RemoveAll(draft); err != nil {
		return nil, err
	}
	if err := ca.WriteRoot(filepath.Join(draft, certificate), filepath.Join(draft, key)); err != nil {
		return nil, err
	}
	if err := os.Rename(draft, folder); err != nil {
		return nil, err
	}
	return ca, disk.SyncDir(dir)
}
