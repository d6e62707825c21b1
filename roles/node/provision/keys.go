package provision

import (
	"fmt"
	"path/filepath"
	"strings"

	"statnet/config"
	"statnet/crypto/pki"
)

// keys holds the secrets of a new cluster. Its secret fields redact themselves when printed.
type keys struct {
	ca       *pki.CA
	nodes    map[string]*NewKeys       // by path; written already
	officers map[string]*pki.RecordKey // by id
}

// newKeys generates a cluster's keys, and creates a directory in dir for each node.
func newKeys(dir string, s Spec) (*keys, error) {
	ca, err := pki.NewCA(s.Name, s.Now)
	if err != nil {
		return nil, fmt.Errorf("make certificate authority: %w", err)
	}
	k := &keys{ca: ca, nodes: map[string]*NewKeys{}, officers: map[string]*pki.RecordKey{}}
	for _, m := range s.Ward.Cluster(func(string, string) config.Hex { return nil }).Members() {
		if k.nodes[m.Path()], err = GenerateKeys(filepath.Join(dir, m.ID), pki.Identity{Cluster: s.Name, Role: m.Role, ID: m.ID}); err != nil {
			return nil, fmt.Errorf("make keys of %s: %w", m.Path(), err)
		}
	}
	for _, o := range s.Ward.Officers {
		if k.officers[o.ID], err = pki.GenerateKey(config.RoleOfficer + "/" + o.ID); err != nil {
			return nil, fmt.Errorf("make officer's key: %w", err)
		}
	}
	return k, nil
}

// public returns the public value of the given kind for cluster.yaml; see [config.Ward.Cluster].
func (k *keys) public(path, kind string) config.Hex {
	switch role, id, _ := strings.Cut(path, "/"); {
	case kind == "instance":
		return k.nodes[path].Instance[:]
	case kind == "cosign_key":
		return config.Hex(k.nodes[path].Cosign.Public())
	case role == config.RoleOfficer:
		return config.Hex(k.officers[id].Public())
	}
	return config.Hex(k.nodes[path].Record.Public())
}
