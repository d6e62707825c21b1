package fsmtest

import (
	"cmp"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"
	"sync"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/crypto/pki"
)

// Options of a test cluster. Zero values give 4/1/3 verifiers, 2 of 3 servers,
// 3 gateways with 2 patients each.
type Options struct {
	Verifiers, Faulty, Quorum int
	Servers, Threshold        int
	Gateways, Patients        int // Patients is per gateway
	MinCohort                 int
	Approvals                 int // needed to change the roster or the policy; 0 means 2
	CrashOnly                 bool
	Proofs                    bool // enable proofs, with a manifest that names no real keys
	Protocol                  int  // protocol version in GENESIS; 0 means the newest

	ProofSystem string // with Proofs; "" means the newest that Protocol allows

	Statistics string // that dr-a may ask for; mean and variance if empty
}

func (o Options) withDefaults() Options {
	def := func(p *int, v int) {
		if *p == 0 {
			*p = v
		}
	}
	def(&o.Verifiers, 4)
	def(&o.Quorum, 3)
	if !o.CrashOnly {
		def(&o.Faulty, 1)
	}
	def(&o.Approvals, 2)
	def(&o.Servers, 3)
	def(&o.Threshold, 2)
	def(&o.Gateways, 3)
	def(&o.Patients, 2)
	def(&o.MinCohort, 3)
	return o
}

// Signer returns the record key of a node, derived from its path.
func Signer(path string) KeySigner { return KeySigner{path} }

// KeySigner is a record.Signer that also exposes its public key.
type KeySigner struct{ path string }

// Path implements record.Signer.
func (k KeySigner) Path() string { return k.path }

// Sign implements record.Signer.
func (k KeySigner) Sign(msg []byte) ([]byte, error) { return ed25519.Sign(key(k.path), msg), nil }

// KeyID implements record.Signer.
func (k KeySigner) KeyID() [8]byte { return record.KeyID(k.Public()) }

// Public returns the public key.
func (k KeySigner) Public() ed25519.PublicKey { return key(k.path).Public().(ed25519.PublicKey) }

// Decrypt opens what [pki.Seal] has encrypted to the key.
func (k KeySigner) Decrypt(sealed []byte) ([]byte, error) {
	return pki.NewRecordKey(k.path, key(k.path)).Open(sealed)
}

// RecordKey returns the key behind [Signer], for a process that reads it from a file.
func RecordKey(path string) ed25519.PrivateKey { return key(path) }

// CosignKey returns the checkpoint key of a verifier, derived from its path.
func CosignKey(path string) ed25519.PrivateKey { return key(path + " cosign") }

var signing sync.Map // cache of derived keys, by name

func key(name string) ed25519.PrivateKey {
	k, ok := signing.Load(name)
	if !ok {
		seed := sha256.Sum256([]byte("statnet test key " + name))
		k, _ = signing.LoadOrStore(name, ed25519.NewKeyFromSeed(seed[:]))
	}
	return k.(ed25519.PrivateKey)
}

func pub(name string) string { return hex.EncodeToString(key(name).Public().(ed25519.PublicKey)) }

// ClusterYAML returns a cluster.yaml with the keys of [Signer] and [CosignKey].
func ClusterYAML(o Options) []byte {
	o = o.withDefaults()
	model := config.Byzantine
	if o.CrashOnly {
		model = config.CrashOnly
	}
	var b strings.Builder
	fmt.Fprintf(&b, "version: 1\nname: ward.example\nparams: %s\nroots: [%s]\n", config.ParamsID, strings.Repeat("ab", 32))
	fmt.Fprintf(&b, "ledger: {fault_model: %s, faulty: %d, quorum: %d}\nopening: {threshold: %d}\nverifiers:\n", model, o.Faulty, o.Quorum, o.Threshold)
	for i := 1; i <= o.Verifiers; i++ {
		p := fmt.Sprintf("verifier/v%d", i)
		fmt.Fprintf(&b, "  - {id: v%d, address: 127.0.0.1:%d, raft: 127.0.0.1:%d, record_key: %s, cosign_key: %s, instance: %032x}\n",
			i, 7100+i, 7200+i, pub(p), pub(p+" cosign"), i)
	}
	if o.Proofs {
		fmt.Fprintf(&b, "proofs: {manifest: %s, system: %s}\n", strings.Repeat("cd", 32), o.proofSystem())
	}
	b.WriteString("servers:\n")
	for i := 1; i <= o.Servers; i++ {
		fmt.Fprintf(&b, "  - {id: s%d, address: 127.0.0.1:%d, record_key: %s}\n", i, 7000+i, pub(fmt.Sprintf("server/s%d", i)))
	}
	b.WriteString("gateways:\n")
	var all []string
	for i := 1; i <= o.Gateways; i++ {
		var own []string
		for range o.Patients {
			own = append(own, fmt.Sprintf("p-%04d", len(all)+len(own)+1))
		}
		all = append(all, own...)
		fmt.Fprintf(&b, "  - {id: gw-%d, server: s%d, record_key: %s, patients: [%s]}\n",
			i, (i-1)%o.Servers+1, pub(fmt.Sprintf("gateway/gw-%d", i)), strings.Join(own, ", "))
	}
	fmt.Fprintf(&b, "queriers:\n  - {id: dr-a, record_key: %s}\n  - {id: dr-b, record_key: %s}\n", pub("querier/dr-a"), pub("querier/dr-b"))
	fmt.Fprintf(&b, "operators:\n  - {id: op-1, record_key: %s}\n  - {id: op-2, record_key: %s}\n", pub("operator/op-1"), pub("operator/op-2"))
	fmt.Fprintf(&b, "approvals: {operators: %d, officers: %[1]d}\nofficers:\n", o.Approvals)
	for i := 1; i <= 3; i++ {
		fmt.Fprintf(&b, "  - {id: dpo-%d, record_key: %s}\n", i, pub(fmt.Sprintf("officer/dpo-%d", i)))
	}
	fmt.Fprintf(&b, "cohorts:\n  - {id: ward-a, patients: [%s]}\n  - {id: room-1, patients: [p-0001, p-0002]}\n", strings.Join(all, ", "))
	fmt.Fprintf(&b, "policy:\n  - {querier: dr-a, statistics: [%s], signals: [rr], cohorts: [ward-a, room-1], patients: [p-0001], min_cohort: %d, purpose: clinical, max_repeats: 300}\n", cmp.Or(o.Statistics, "mean, variance"), o.MinCohort)
	return []byte(b.String())
}

func (o Options) proofSystem() string {
	switch {
	case o.ProofSystem != "":
		return o.ProofSystem
	case o.Protocol == 1 || o.Protocol == 2:
		return record.ProofGroth16
	case fsm.ThirdProofSystem.In(cmp.Or(uint64(o.Protocol), fsm.Version)):
		return record.ProofAllIntervals
	}
	return record.ProofRhythm
}
