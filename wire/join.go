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

// JoinRequest is a node that asks to be let in: what its operator said when the token was
// made, and then what the node says of itself. It travels as JSON, and an issuer keeps it so.
// Nothing in it counts before operators, and for patients officers, have signed it.
type JoinRequest struct {
	Node      string     `json:"node"` // "gateway/gw-4"
	RecordKey config.Hex `json:"record_key,omitempty"`

	Patients []string `json:"patients,omitempty"` // of a gateway

	Replaces string `json:"replaces,omitempty"` // id of the gateway, verifier or server that leaves
	Address  string `json:"address,omitempty"`  // of a verifier or server

	// Of a verifier.
	Raft      string     `json:"raft,omitempty"`
	CosignKey config.Hex `json:"cosign_key,omitempty"`
	Instance  config.Hex `json:"instance,omitempty"`

	// TestKeys: the cluster's proofs have test keys, and its nodes accept them.
	TestKeys bool `json:"test_keys,omitempty"`

	// Approvals are signatures so far, under the change that the request becomes.
	Approvals []Approval `json:"approvals,omitempty"`
}

// Approval is a signature under a change of the roster, as proposal files have it.
type Approval struct {
	Path string     `json:"path"` // "operator/op-1", "verifier/v1", "officer/dpo-1"
	Kid  config.Hex `json:"kid"`
	Sig  config.Hex `json:"sig"`
}

const (
	maxJoin    = 64 << 10 // bytes, with 200 patients
	maxWaiting = 32       // in one answer
	maxSigners = 64
	joinAsked  = "statnet/join/asked" // what a newcomer proves
	joinFiled  = "statnet/join/filed" // what the issuer seals
	joinPrint  = "statnet/join/fingerprint"
)

// Encode writes the request.
func (j JoinRequest) Encode() []byte {
	b, err := json.Marshal(j)
	if err != nil {
		panic(err) // texts and bytes always marshal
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

// ParseJoin reads what Encode writes, also that of a newer build, and checks the form of
// every field. The ledger's rules decide whether the request fits the roster.
func ParseJoin(data []byte) (j JoinRequest, err error) {
	if err := between("request to join", data, maxJoin); err != nil {
		return j, err
	}
	if err := json.Unmarshal(data, &j); err != nil {
		return j, NewError(CodeMalformed, "request to join: %v", err)
	}
	for _, f := range []struct {
		what string
		key  config.Hex
		size int
	}{{"record key", j.RecordKey, recordKeySize}, {"cosign key", j.CosignKey, recordKeySize}, {"instance", j.Instance, 16}} {
		if len(f.key) != 0 && len(f.key) != f.size {
			return j, exactly(f.what, f.key, f.size)
		}
	}
	if err := counted("approvals", len(j.Approvals), maxSigners); err != nil {
		return j, err
	}
	for _, a := range j.Approvals {
		if err := cmp.Or(exactly("key id", a.Kid, 8), exactly("signature", a.Sig, 64), atMost("path", []byte(a.Path), maxText)); err != nil {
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

// proveJoin is the newcomer's proof for what it says of itself, on one connection.
func proveJoin(t *pki.Token, exporter, join []byte) []byte {
	return t.Seal(exporter, []byte(joinAsked), join)
}

// JoinAsked is what the newcomer says of itself; ok if it has proved the token for that.
func (n Newcomer) JoinAsked(t *pki.Token) (j JoinRequest, ok bool, err error) {
	if len(n.Join) == 0 { // of an older build
		return j, false, nil
	}
	if !t.CheckSeal(n.JoinProof, n.Exporter, []byte(joinAsked), n.Join) {
		return j, false, NewError(CodeNotAllowed, "the proof is not that of the token, for what the node says of itself")
	}
	j, err = ParseJoin(n.Join)
	return j, err == nil, err
}

// File tells the newcomer what its operators are asked for.
func (e *Enrolled) File(t *pki.Token, exporter []byte, j JoinRequest) {
	e.join = j.Encode()
	e.joinSeal = t.Seal(exporter, []byte(joinFiled), e.join)
}
