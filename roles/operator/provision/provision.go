// Package provision writes a cluster that can be started: certificate
// authority, certificates, keys, cluster.yaml, the ledger's first record and
// one directory per node.
//
//	Spec ──▶ keys ──▶ cluster.yaml ──SHA-256──▶ GENESIS, signed by the operator ──▶ genesis.cbor
//	           └────▶ certificates ──▶ DIR/gw-1/{node.yaml, node.pem, node.key, record.key, …}
//
// Each node's directory is complete: copy it to its machine and start it there.
// The root's secret key is in DIR/ca alone and belongs on a medium that no node
// can reach.
//
// `init`, `demo` and the tests share this package, so that what is tested is
// what is deployed.
package provision

import (
	"fmt"
	"os"
	"path/filepath"
	"time"

	"statnet/chain/record"
	"statnet/config"
	"statnet/crypto/pki"
)

// Spec describes the cluster to write. Every field has a usable zero value.
type Spec struct {
	// Ward describes the whole cluster. If set, it replaces the fields from Name to Sources,
	// except Proofs and After.
	Ward *config.Ward

	Name string // cluster name; default ward.example

	Gateways  int // default 3
	Servers   int // default 3
	Verifiers int // default 4, the fewest that tolerate a Byzantine one
	Patients  int // total, distributed evenly in blocks; default 3 per gateway

	// PatientsOf lists the patients of each gateway; it replaces Gateways and
	// Patients.
	PatientsOf [][]string

	Host      string     // of every address; default 127.0.0.1
	BasePort  int        // servers +1.., verifiers +101.., raft +201..; default 7000
	Addresses *Addresses // explicit addresses, instead of Host and BasePort

	Proofs       Proofs // zero: a cluster without proof keys
	AutoCeremony bool   // like "proofs: auto" in ward.yaml

	After *record.Predecessor // the ledger that this one follows, see LastCheckpoint; default none

	Queriers []string                                               // default dr-a
	Policy   func(c *config.Cluster) []config.Rule                  // default DefaultPolicy
	Sources  func(gateway int, patient string) []config.Source      // of a patient's patches; default Synthetic(1h)
	Adjust   func(c *config.Cluster, nodes map[string]*config.Node) // last changes, by path, before anything is written

	LogLevel      string          // default info
	FlushInterval config.Duration // default 1m
	SmallDisk     bool            // verifiers keep only 64 MiB free, so that a short-lived cluster runs on a small tmpfs
	Issuer        bool            // an online issuer on the operator's machine, at BasePort+301 (renewal) and +302 (enrolment)
	Validity      time.Duration   // of certificates; default 1 year without an issuer, else 7 days, gateways 30
	Now           time.Time       // default time.Now()
}

// Proofs names existing proving and verifying keys for this build's proof system. [Write] does
// not create them.
type Proofs struct {
	Manifest [32]byte // SHA-256 of manifest.json, for cluster.yaml; zero: no proofs
	File     string   // manifest.json, for every NODE.yaml but operators'; relative paths are relative to each node's directory
	Insecure bool     // the keys are test keys: proofs.insecure in NODE.yaml

	source string // see CopiedProofs
}

// CopiedProofs names the keys in dir, of which every node gets a copy for its role.
func CopiedProofs(dir string, manifest [32]byte) Proofs {
	return Proofs{Manifest: manifest, File: ProofsDir + "/" + manifestFile, source: dir}
}

func (p Proofs) on() bool { return p.Manifest != [32]byte{} }

// Addresses lists host:port for each node, in order. Nodes listen on the addresses that others
// dial.
type Addresses struct {
	Servers   []string
	Verifiers []string
	Raft      []string // of the verifiers
}

// Written is a cluster on disk.
type Written struct {
	Dir     string
	Cluster *config.Cluster
	Genesis []byte // leaf 0
	Nodes   []Node
}

// Node is one node's directory.
type Node struct {
	Role, ID string
	Dir      string // DIR/gw-1
	File     string // DIR/gw-1/node.yaml
}

// Path is "role/id".
func (n Node) Path() string { return n.Role + "/" + n.ID }

// Of lists the nodes of one role, in the order of cluster.yaml.
func (w *Written) Of(role string) []Node {
	var out []Node
	for _, n := range w.Nodes {
		if n.Role == role {
			out = append(out, n)
		}
	}
	return out
}

// NotEmptyError means that the target directory is not empty. A cluster is never overwritten,
// because its keys could not be recreated.
type NotEmptyError struct{ Dir string }

// Error names the directory.
func (e *NotEmptyError) Error() string { return fmt.Sprintf("%s is not empty", e.Dir) }

// Write writes the cluster into dir, which must be absent or empty. If it
// cannot finish, it removes what it wrote.
func Write(dir string, spec Spec) (*Written, error) {
	spec = spec.withDefaults()
	if spec.Ward == nil {
		spec.Ward = spec.ward()
	}
	created, err := claimDir(dir)
	if err != nil {
		return nil, err
	}
	w, err := write(dir, spec)
	if err != nil {
		discard(dir, created)
		return nil, fmt.Errorf("write cluster into %s: %w", dir, err)
	}
	return w, nil
}

func write(dir string, spec Spec) (*Written, error) {
	wardText := wardYAML(spec.Ward, spec.Now)
	if _, err := config.ParseWard(WardFile, wardText); err != nil {
		return nil, err
	}
	keys, err := newKeys(dir, spec)
	if err != nil {
		return nil, err
	}
	cluster := spec.cluster(keys)
	nodes := spec.nodes(cluster)
	if spec.Adjust != nil {
		spec.Adjust(cluster, nodes)
	}
	operator := keys.nodes[config.RoleOperator+"/"+spec.Ward.Operators[0].ID]
	cluster, genesis, err := Seal(cluster, operator.Record, spec.Now, spec.After)
	if err != nil {
		return nil, err
	}
	w := &Written{Dir: dir, Cluster: cluster, Genesis: genesis}
	if err := w.writeShared(wardText); err != nil {
		return nil, err
	}
	for _, m := range cluster.Members() {
		if err := w.writeNode(spec, keys, m, nodes[m.Path()]); err != nil {
			return nil, fmt.Errorf("write %s: %w", m.Path(), err)
		}
	}
	return w, nil
}

// Seal renders a cluster's values as cluster.yaml, and signs the GENESIS that pins this text. It
// returns the cluster as read from the text. after may be nil.
func Seal(values *config.Cluster, operator *pki.RecordKey, now time.Time, after *record.Predecessor) (c *config.Cluster, genesis []byte, err error) {
	complete := values.WithDefaults()
	if c, err = readBack(&complete, clusterYAML(&complete, now)); err != nil {
		return nil, nil, err
	}
	genesis, err = sealGenesis(c, operator, now, after)
	return c, genesis, err
}

// claimDir creates dir if it is absent, and reports whether it did. An existing one must be
// empty.
func claimDir(dir string) (created bool, err error) {
	entries, err := os.ReadDir(dir)
	switch {
	case os.IsNotExist(err):
		return true, os.MkdirAll(dir, 0o755)
	case err != nil:
		return false, err
	case len(entries) > 0:
		return false, &NotEmptyError{Dir: dir}
	}
	return false, nil
}

func discard(dir string, created bool) {
	if created {
		os.RemoveAll(dir)
		return
	}
	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		os.RemoveAll(filepath.Join(dir, e.Name()))
	}
}
