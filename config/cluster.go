package config

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"os"
	"reflect"
	"slices"
)

// ParamsID is the identifier of the one parameter set of the encryption,
// PN12-T28 (N = 4096, log2 Q = 106). `crypto/he` computes it; a test compares.
const ParamsID = "057929a0c0e338b2740b72688e0a571e7b1cdfc08d88b0fada9ac40f52b034e8"

// Limits of a cluster. Each follows from a format that is fixed elsewhere.
const (
	MaxClusterBytes      = 4 << 20 // of cluster.yaml and node.yaml
	MaxServers           = 16      // sub-key sets are 16-bit masks
	MaxSubKeys           = 16      // C(servers, threshold-1)
	MaxVerifiers         = 64
	MaxMembers           = 4096 // elements of one record's array
	MaxPatientsOfGateway = 200  // entries of one SAMPLE record
)

// Cluster is cluster.yaml: the roster, the quorum and the policy. The file is identical on every
// node, and the genesis record pins its SHA-256. A Cluster must not be modified after
// [ReadCluster].
type Cluster struct {
	Version    int        `yaml:"version" required:"true" enum:"1" example:"1" doc:"version of this file's format"`
	Name       string     `yaml:"name" required:"true" example:"ward.example" doc:"name of the cluster, in every certificate and in the ledger's origin; lower-case DNS form, at most 100 characters"`
	Params     Hex        `yaml:"params" required:"true" example:"057929a0c0e338b2740b72688e0a571e7b1cdfc08d88b0fada9ac40f52b034e8" doc:"identifier of the encryption's parameter set, 32 bytes"`
	Roots      []Hex      `yaml:"roots" required:"true" example:"[<64 hexadecimal digits>]" doc:"SHA-256 of the DER bytes of each root certificate that this cluster trusts"`
	Ledger     Ledger     `yaml:"ledger" required:"true" example:"{fault_model: byzantine, faulty: 1, quorum: 3}" doc:"fault model and quorum of the verifiers"`
	Decryption Decryption `yaml:"opening" example:"{threshold: 2}" doc:"threshold of the collective key: how many servers decrypt a result together"`
	Proofs     Proofs     `yaml:"proofs" example:"{manifest: <64 hexadecimal digits>}" doc:"the zero-knowledge proofs that every record about heartbeats must carry. If absent, the cluster has no proofs, and its results say so"`
	Verifiers  []Verifier `yaml:"verifiers" required:"true" example:"[{id: v1, address: v1.example.org:7100, raft: v1.example.org:7200, record_key: <64 hex>, cosign_key: <64 hex>, instance: <32 hex>}]" doc:"nodes that verify proofs and replicate the ledger"`
	Servers    []Server   `yaml:"servers" required:"true" example:"[{id: s1, address: s1.example.org:7000, record_key: <64 hex>}]" doc:"nodes that hold shares of the collective key; the first one coordinates"`
	Gateways   []Gateway  `yaml:"gateways" example:"[{id: gw-1, server: s1, record_key: <64 hex>, patients: [p-0001]}]" doc:"nodes that record and store the patients' heartbeats"`
	Queriers   []Querier  `yaml:"queriers" example:"[{id: dr-a, record_key: <64 hex>}]" doc:"the parties that may run queries; policy says which"`
	Approvals  Approvals  `yaml:"approvals" example:"{operators: 1, officers: 1}" doc:"number of signatures needed to change the roster or the policy"`
	Operators  []Operator `yaml:"operators" required:"true" example:"[{id: op-1, record_key: <64 hex>}]" doc:"the parties that may change the roster; the first one signed the genesis record"`
	Officers   []Officer  `yaml:"officers" example:"[{id: dpo-1, record_key: <64 hex>}]" doc:"data protection officers, who may change the policy; without any, it cannot be changed"`
	Cohorts    []Cohort   `yaml:"cohorts" example:"[{id: ward-a, patients: [p-0001, p-0002]}]" doc:"named groups of patients"`
	Policy     []Rule     `yaml:"policy" example:"[{querier: dr-a, statistics: [mean], signals: [rr], cohorts: [ward-a], patients: [p-0001, p-0002], min_cohort: 3, purpose: clinical}]" doc:"access rules; a query that no rule allows is refused"`

	SharedComputer []string `yaml:"shared_computer" example:"[server/s1, verifier/v1]" doc:"the servers and verifiers that were created on one computer, whose administrator has all their keys; status and results say what that leaves unprotected"`

	Raw    []byte   `yaml:"-"` // the file as read
	Digest [32]byte `yaml:"-"` // SHA-256 of Raw
}

// Ledger is the fault model and quorum of the verifiers. See [CheckQuorum].
type Ledger struct {
	FaultModel string `yaml:"fault_model" required:"true" enum:"byzantine|crash-only" example:"byzantine" doc:"byzantine: up to 'faulty' verifiers may behave arbitrarily; crash-only: verifiers may stop, but are honest"`
	Faulty     int    `yaml:"faulty" required:"true" example:"1" doc:"f, the number of Byzantine verifiers to tolerate; 0 only with crash-only"`
	Quorum     int    `yaml:"quorum" required:"true" example:"3" doc:"q, the number of signatures that a checkpoint or a verdict needs"`
}

// Decryption configures threshold decryption.
type Decryption struct {
	Threshold int `yaml:"threshold" example:"2" doc:"t, the number of servers needed to decrypt a result; fewer learn nothing. Default: floor(n/2)+1 of n servers, or n if that needs more than 16 sub-keys"`
}

// Proofs pins the proving and verifying keys. The zero value means a cluster without proofs.
type Proofs struct {
	Manifest Hex    `yaml:"manifest" required:"true" example:"<64 hexadecimal digits>" doc:"SHA-256 of the manifest.json that lists the proving and verifying keys, 32 bytes"`
	System   string `yaml:"system" enum:"groth16-bn254/1|groth16-bn254/2|groth16-bn254/3" default:"groth16-bn254/1" example:"groth16-bn254/3" doc:"proof system of the keys; /2 adds the rhythm statistics (burden, pauses and the daily profile), and /3 the figures of all intervals and the statistic patients"`
}

// On reports whether the cluster has proofs.
func (p Proofs) On() bool { return len(p.Manifest) > 0 }

// Approvals says how many signatures a change needs.
type Approvals struct {
	Operators int `yaml:"operators" default:"1" example:"1" doc:"operators that must sign a change of gateways, queriers or operators"`
	Officers  int `yaml:"officers" default:"1" example:"1" doc:"data protection officers that must sign a new policy"`
}

// Verifier is a node that verifies proofs and replicates the ledger.
type Verifier struct {
	ID        string `yaml:"id" required:"true" example:"v1" doc:"name of the node"`
	Address   string `yaml:"address" required:"true" example:"v1.example.org:7100" doc:"host:port of its API"`
	Raft      string `yaml:"raft" required:"true" example:"v1.example.org:7200" doc:"host:port of its Raft listener"`
	RecordKey Hex    `yaml:"record_key" required:"true" example:"<64 hexadecimal digits>" doc:"Ed25519 public key that signs its records, 32 bytes"`
	CosignKey Hex    `yaml:"cosign_key" required:"true" example:"<64 hexadecimal digits>" doc:"Ed25519 public key that signs checkpoints and nothing else, 32 bytes"`
	Instance  Hex    `yaml:"instance" required:"true" example:"<32 hexadecimal digits>" doc:"random identity of its data directory, 16 bytes; a wiped node may not return under its old name"`
}

// Server is a node that holds a share of the collective key.
type Server struct {
	ID        string `yaml:"id" required:"true" example:"s1" doc:"name of the node"`
	Address   string `yaml:"address" required:"true" example:"s1.example.org:7000" doc:"host:port of its API"`
	RecordKey Hex    `yaml:"record_key" required:"true" example:"<64 hexadecimal digits>" doc:"Ed25519 public key that signs its records, 32 bytes"`

	Predecessors []string `yaml:"-"` // ids of the servers that held its position before ROSTER records replaced them, oldest first
}

// Gateway is a node that records patients' heartbeats and answers queries about them.
type Gateway struct {
	ID        string   `yaml:"id" required:"true" example:"gw-1" doc:"name of the node"`
	Server    string   `yaml:"server" required:"true" example:"s1" doc:"its home server, which it connects to and which forwards queries to it"`
	RecordKey Hex      `yaml:"record_key" required:"true" example:"<64 hexadecimal digits>" doc:"Ed25519 public key that signs its records, 32 bytes"`
	Patients  []string `yaml:"patients" example:"[p-0001, p-0002]" doc:"pseudonyms of the patients whose beats it holds, at most 200; each patient has one gateway"`

	Removed bool `yaml:"-"` // by a ROSTER record: its patients have no gateway
}

// Querier is a party that may run queries.
type Querier struct {
	ID        string `yaml:"id" required:"true" example:"dr-a" doc:"name of the querier"`
	RecordKey Hex    `yaml:"record_key" required:"true" example:"<64 hexadecimal digits>" doc:"Ed25519 public key that signs its queries, 32 bytes"`

	Removed bool `yaml:"-"` // by a ROSTER record
}

// Operator is a party that may change the roster.
type Operator struct {
	ID        string `yaml:"id" required:"true" example:"op-1" doc:"name of the operator"`
	RecordKey Hex    `yaml:"record_key" required:"true" example:"<64 hexadecimal digits>" doc:"Ed25519 public key that signs roster changes, 32 bytes"`

	Removed bool `yaml:"-"` // by a ROSTER record
}

// Officer is a data protection officer, who is responsible for the access policy. An officer signs
// policies and runs no node.
type Officer struct {
	ID        string `yaml:"id" required:"true" example:"dpo-1" doc:"name of the officer"`
	RecordKey Hex    `yaml:"record_key" required:"true" example:"<64 hexadecimal digits>" doc:"Ed25519 public key that signs policies, 32 bytes"`

	Removed bool `yaml:"-"` // by a ROSTER record: the key is revoked
}

// Path returns the name of the officer in approvals, such as "officer/dpo-1".
func (o Officer) Path() string { return RoleOfficer + "/" + o.ID }

// OfficersInForce returns the officers whose keys are not revoked.
func (c *Cluster) OfficersInForce() []Officer {
	return slices.DeleteFunc(slices.Clone(c.Officers), func(o Officer) bool { return o.Removed })
}

// Cohort is a named group of patients.
type Cohort struct {
	ID       string   `yaml:"id" required:"true" example:"ward-a" doc:"name of the group"`
	Patients []string `yaml:"patients" required:"true" example:"[p-0001, p-0002]" doc:"pseudonyms of its members, each listed with a gateway"`
}

// ReadCluster reads, decodes and validates cluster.yaml. It reports all errors in the content at
// once, as [Problems].
func ReadCluster(path string) (*Cluster, error) {
	c, _, err := LocateCluster(path)
	return c, err
}

// LocateCluster is like [ReadCluster], and also returns a function that gives the position of a
// key: "cluster.yaml:7:11", or "" if the file lacks the key.
func LocateCluster(path string) (c *Cluster, where func(key string) string, err error) {
	data, err := readFile(path)
	if err != nil {
		return nil, nil, fmt.Errorf("read cluster file: %w", err)
	}
	c, doc, err := parseCluster(path, data)
	if err != nil {
		return nil, nil, err
	}
	return c, doc.where, nil
}

// ParseCluster is ReadCluster for bytes already read; file is used in messages
// only.
func ParseCluster(file string, data []byte) (*Cluster, error) {
	c, _, err := parseCluster(file, data)
	return c, err
}

func parseCluster(file string, data []byte) (*Cluster, *document, error) {
	c, doc, err := load(file, data, func(c *Cluster) Problems {
		return slices.Concat(c.problems(), checkNoFormer(c.Policy), c.checkSharedComputer())
	})
	if err == nil {
		c.Raw, c.Digest = data, sha256.Sum256(data)
	}
	return c, doc, err
}

// WithDefaults returns a copy in which absent keys have their defaults.
func (c Cluster) WithDefaults() Cluster {
	c.Decryption.Threshold = cmp.Or(c.Decryption.Threshold, DefaultThreshold(len(c.Servers)))
	fillDefaults(reflect.ValueOf(&c.Approvals).Elem())
	c.Policy = rulesWithDefaults(c.Policy)
	return c
}

// Validate reports every problem of the values as Problems, nil if there is
// none. Positions are absent: only the decoder knows the file.
func (c *Cluster) Validate() error { return c.problems().err() }

// readFile refuses a file longer than MaxClusterBytes before it reads it.
func readFile(path string) ([]byte, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if info.Size() > MaxClusterBytes {
		return nil, fmt.Errorf("%s has %d bytes, more than %d", path, info.Size(), MaxClusterBytes)
	}
	return os.ReadFile(path)
}
