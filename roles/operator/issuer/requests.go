package issuer

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/crypto/pki"
	"statnet/internal/disk"
	"statnet/roles/node"
	"statnet/wire"
)

// Requests is the folder of pending join requests, with one [wire.JoinRequest] per file:
//
//	token create ─▶ identity and patients ─▶ enroll ─▶ with its keys ─▶ roster approve ─▶ removed
type Requests string

func requestsOf(n *node.Node) Requests { return Requests(filepath.Join(n.Config.DataDir, "requests")) }

func (r Requests) file(node string) string {
	return filepath.Join(string(r), strings.ReplaceAll(node, "/", "-")+".json")
}

// put stores a request, replacing an earlier one of the same node.
func (r Requests) put(j wire.JoinRequest) error {
	if err := os.MkdirAll(string(r), 0o700); err != nil {
		return err
	}
	return disk.WriteFile(r.file(j.Node), j.Encode())
}

// get returns the stored request of a node, or an empty one.
func (r Requests) get(node string) (wire.JoinRequest, error) {
	text, err := os.ReadFile(r.file(node))
	if errors.Is(err, fs.ErrNotExist) { // as for a token of 0.2 or earlier
		return wire.JoinRequest{Node: node}, nil
	}
	if err != nil {
		return wire.JoinRequest{}, err
	}
	return wire.ParseJoin(text)
}

// filing guards changes to tokens and requests, so that a token that is being voided cannot file a
// request, and no signature is lost.
var filing sync.Mutex

// addApproval adds a signature to a request, replacing the signer's earlier one.
func (r Requests) addApproval(node string, a wire.Approval) error {
	filing.Lock()
	defer filing.Unlock()
	if err := (wire.JoinRequest{Node: node}).Check(); err != nil { // it becomes a file name
		return err
	}
	j, err := r.get(node)
	if err != nil {
		return err
	}
	if len(j.RecordKey) == 0 {
		return wire.NewError(wire.CodeNotFound, "%s has no pending join request", node)
	}
	j.Approvals = append(slices.DeleteFunc(j.Approvals, func(b wire.Approval) bool { return b.Path == a.Path }), a)
	return r.put(j)
}

// listPending returns the requests of enrolled nodes, and deletes those that the ledger has
// fulfilled.
func (r Requests) listPending(s *fsm.State) (list []wire.JoinRequest, err error) {
	filing.Lock()
	defer filing.Unlock()
	files, err := filepath.Glob(filepath.Join(string(r), "*.json"))
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		j, err := wire.ParseJoin(text)
		switch {
		case err != nil || len(j.RecordKey) == 0:
		case isFulfilled(s, j):
			if err := os.Remove(file); err != nil {
				return nil, err
			}
		default:
			list = append(list, j)
		}
	}
	return list, err
}

// isFulfilled reports whether the ledger lists the node with this key and with all its patients.
func isFulfilled(s *fsm.State, j wire.JoinRequest) bool {
	c := s.Cluster()
	if key, ok := c.RecordKey(j.Node); !ok || !slices.Equal(key, j.RecordKey) {
		return false
	}
	_, id, _ := strings.Cut(j.Node, "/")
	g, ok := c.Gateway(id)
	return !slices.ContainsFunc(j.Patients, func(p string) bool { return !ok || !slices.Contains(g.Patients, p) })
}

// checkNotRemoved refuses a key with which a node has left the roster. The ledger would never accept its request.
func checkNotRemoved(s *fsm.State, path string, key []byte) error {
	_, isListed := s.Cluster().RecordKey(path)
	if isListed || !slices.ContainsFunc(s.KeysOf(path), func(had [32]byte) bool { return slices.Equal(had[:], key) }) {
		return nil
	}
	return wire.NewError(wire.CodeUnknownSigner, "%s was removed from the roster, and can return only with new keys", path)
}

// buildJoinRequest combines what the operator specified for the token with the keys and addresses
// that the node has authenticated. It returns nil if there is nothing to file: a verifier or
// server that sends no request only needs a new certificate.
func (i *Issuer) buildJoinRequest(t *pki.Token, n wire.EnrolRequest) (*wire.JoinRequest, error) {
	role := t.Identity.Role
	sent, ok, err := n.VerifyJoin(t)
	if err != nil || !ok && Listens(role) {
		return nil, err
	}
	i.ledger.View(func(s *fsm.State) { err = checkNotRemoved(s, t.Identity.Path(), n.RecordKey) })
	if err != nil {
		return nil, err
	}
	if len(sent.WardDigest) > 0 {
		return nil, wire.NewError(wire.CodePhase, "this token joins a cluster that is already running")
	}
	j, err := requestsOf(i.node).get(t.Identity.Path())
	switch {
	case err != nil:
		return nil, err
	case !MayJoin(j):
		return nil, wire.NewError(wire.CodeMalformed, "the token of %s names no server that it replaces", j.Node)
	case len(j.RecordKey) > 0 && !slices.Equal(j.RecordKey, n.RecordKey): // earlier releases did not void tokens
		return nil, wire.NewError(wire.CodeNotAllowed, "%s has already enrolled with another token", j.Node)
	}
	j.RecordKey, j.TestKeys, j.Approvals = n.RecordKey, i.node.Config.Proofs.Insecure, nil
	j.AutoCeremony, j.WardHost = i.node.Config.Proofs.Automatic(), i.node.Config.WardHost
	if role == pki.RoleServer {
		j.Address = cmp.Or(sent.Address, j.Address)
	}
	if role != pki.RoleVerifier {
		return &j, nil
	}
	j.CosignKey, j.Instance = sent.CosignKey, sent.Instance
	if sent.Address != "" && sent.Raft != "" {
		j.Address, j.Raft = sent.Address, sent.Raft
	}
	if j.Address == "" || j.Raft == "" {
		return nil, wire.NewError(wire.CodeMalformed, "no address is known for %s: enroll with --listen HOST:%d --raft-listen HOST:%d; the token is still valid",
			t.Identity.Path(), config.VerifierPort, config.RaftPort)
	}
	return &j, nil
}
