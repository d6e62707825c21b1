package wire

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"statnet/config"
	"statnet/crypto/pki"
)

// JoinRequest is a node's request to be added to the roster. The operator who
// creates the token supplies some fields, and the node the rest. It is sent and
// stored as JSON. It has no effect until operators have approved it, and
// officers too if it lists patients.
type JoinRequest struct {
	Node      string     `json:"node"` // "gateway/gw-4"
	RecordKey config.Hex `json:"record_key,omitempty"`

	Patients []string `json:"patients,omitempty"` // of a gateway

	Replaces string `json:"replaces,omitempty"` // id of the gateway, verifier or server that leaves
	Address  string `json:"address,omitempty"`  // of a verifier or server

	// Set only for a verifier.
	Raft      string     `json:"raft,omitempty"`
	CosignKey config.Hex `json:"cosign_key,omitempty"`
	Instance  config.Hex `json:"instance,omitempty"`

	// TestKeys reports that the cluster uses test keys for its proofs, and that
	// its nodes accept them.
	TestKeys bool `json:"test_keys,omitempty"`

	// AutoCeremony reports that the cluster creates its proof keys without an
	// operator.
	AutoCeremony bool `json:"auto_ceremony,omitempty"`

	// WardHost is the issuer's ward_host, which the node needs as well if the ward's computer has moved.
	WardHost string `json:"ward_host,omitempty"`

	// Set only in a founding: the digest of the machine's copy of ward.yaml, and the public keys of
	// its officers by id.
	WardDigest  config.Hex            `json:"ward_digest,omitempty"`
	OfficerKeys map[string]config.Hex `json:"officer_keys,omitempty"`

	// Approvals are the signatures collected so far on the resulting roster
	// change.
	Approvals []Approval `json:"approvals,omitempty"`
}

// Approval is a signature on a roster change, in the form that proposal files
// use.
type Approval struct {
	Path string     `json:"path"` // "operator/op-1", "verifier/v1", "officer/dpo-1"
	Kid  config.Hex `json:"kid"`
	Sig  config.Hex `json:"sig"`
}

const (
	maxJoin    = 64 << 10 // bytes; enough for 200 patients
	maxWaiting = 32       // requests in one response
	maxSigners = 64
	joinAsked  = "statnet/join/asked" // label of the enrolling node's MAC
	joinFiled  = "statnet/join/filed" // label of the issuer's MAC
	joinPrint  = "statnet/join/fingerprint"
)

// Encode returns the request as JSON.
func (j JoinRequest) Encode() []byte {
	b, err := json.Marshal(j)
	if err != nil {
		panic(err) // strings and bytes always marshal
	}
	return b
}

// Fingerprint identifies what an approver agrees to. It is the beginning of the record key,
// followed by a digest of the node's name, keys, addresses, patients and predecessor.
func (j JoinRequest) Fingerprint() string {
	digest := sha256.Sum256(fmt.Appendf(nil, "%s %q %x %q %q %q %q %x %x", joinPrint,
		j.Node, []byte(j.RecordKey), j.Patients, j.Replaces, j.Address, j.Raft, []byte(j.CosignKey), []byte(j.Instance)))
	return fmt.Sprintf("%.8x-%x", []byte(j.RecordKey), digest[:12])
}

// ParseJoin decodes what [JoinRequest.Encode] writes and checks the form of
// every field. It ignores unknown fields from newer builds. The ledger's state
// machine decides whether the request fits the roster.
func ParseJoin(data []byte) (j JoinRequest, err error) {
	if err := checkNonEmpty("request to join", data, maxJoin); err != nil {
		return j, err
	}
	if err := json.Unmarshal(data, &j); err != nil {
		return j, NewError(CodeMalformed, "request to join: %v", err)
	}
	for _, f := range []struct {
		what string
		key  config.Hex
		size int
	}{{"record key", j.RecordKey, recordKeySize}, {"cosign key", j.CosignKey, recordKeySize}, {"instance", j.Instance, 16}, {"ward digest", j.WardDigest, sha256.Size}} {
		if len(f.key) != 0 && len(f.key) != f.size {
			return j, checkLen(f.what, f.key, f.size)
		}
	}
	for _, key := range j.OfficerKeys {
		if err := checkLen("officer's key", key, recordKeySize); err != nil {
			return j, err
		}
	}
	if err := checkCount("approvals", len(j.Approvals), maxSigners); err != nil {
		return j, err
	}
	for _, a := range j.Approvals {
		if err := cmp.Or(checkLen("key id", a.Kid, 8), checkLen("signature", a.Sig, 64), checkMaxLen("path", []byte(a.Path), maxText)); err != nil {
			return j, err
		}
	}
	return j, j.Check()
}

// Check returns an error unless the request's name, patients, predecessor and addresses are well
// formed. A request that passes can be printed, and its name can become a file name.
func (j JoinRequest) Check() error {
	role, id, _ := strings.Cut(j.Node, "/")
	switch {
	case !slices.Contains(pki.Roles, role) || !config.ValidID(id):
		return NewError(CodeMalformed, "request to join: node %.80q must be role/id", j.Node)
	case j.Replaces != "" && !config.ValidID(j.Replaces):
		return NewError(CodeMalformed, "request of %s: predecessor %.80q is not an id", j.Node, j.Replaces)
	case len(j.Patients) > 0 && role != pki.RoleGateway:
		return NewError(CodeMalformed, "request of %s: only a gateway has patients", j.Node)
	}
	for _, p := range j.Patients {
		if !config.ValidID(p) {
			return NewError(CodeMalformed, "request of %s: patient %.80q is not an id", j.Node, p)
		}
	}
	for _, address := range []string{j.Address, j.Raft} {
		if err := config.CheckAddress(address); address != "" && err != nil {
			return NewError(CodeMalformed, "request of %s: address %.80q: %.120v", j.Node, address, err)
		}
	}
	return nil
}

// proveJoin returns the MAC that binds a join request to the token and to one
// connection.
func proveJoin(t *pki.Token, exporter, join []byte) []byte {
	return t.Seal(exporter, []byte(joinAsked), join)
}

// VerifyJoin returns the node's join request after verifying its MAC under t. ok
// is false if there is no valid request.
func (n EnrolRequest) VerifyJoin(t *pki.Token) (j JoinRequest, ok bool, err error) {
	if len(n.Join) == 0 { // as from enroll --again
		return j, false, nil
	}
	if !t.CheckSeal(n.JoinProof, n.Exporter, []byte(joinAsked), n.Join) {
		return j, false, NewError(CodeNotAllowed, "the join request's proof does not match the token")
	}
	j, err = ParseJoin(n.Join)
	return j, err == nil, err
}

// SetFiled adds the request that was filed for the operators to the response, with
// a MAC under t.
func (e *Enrolled) SetFiled(t *pki.Token, exporter []byte, j JoinRequest) {
	e.join = j.Encode()
	e.joinSeal = t.Seal(exporter, []byte(joinFiled), e.join)
}
