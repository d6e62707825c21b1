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
	"statnet/internal/node"
	"statnet/wire"
)

// Requests is the folder of the nodes that are to join, a file each, as wire.JoinRequest:
//
//	token create ─▶ who it will be, its patients ─▶ enroll ─▶ with its keys ─▶ roster approve ─▶ removed
type Requests string

func requestsOf(n *node.Node) Requests { return Requests(filepath.Join(n.Config.DataDir, "requests")) }

func (r Requests) file(node string) string {
	return filepath.Join(string(r), strings.ReplaceAll(node, "/", "-")+".json")
}

// put keeps a request, in place of an earlier one of that node.
func (r Requests) put(j wire.JoinRequest) error {
	if err := os.MkdirAll(string(r), 0o700); err != nil {
		return err
	}
	return disk.WriteFile(r.file(j.Node), j.Encode())
}

// of is what is known about a node that is to join.
func (r Requests) of(node string) (wire.JoinRequest, error) {
	text, err := os.ReadFile(r.file(node))
	if errors.Is(err, fs.ErrNotExist) { // its token was made by an older build
		return wire.JoinRequest{Node: node}, nil
	}
	if err != nil {
		return wire.JoinRequest{}, err
	}
	return wire.ParseJoin(text)
}

// filing is held while tokens and requests change, so that a token that is being voided cannot
// file a request, and no signature is lost.
var filing sync.Mutex

// sign adds a signature, in place of the signer's earlier one.
func (r Requests) sign(node string, a wire.Approval) error {
	filing.Lock()
	defer filing.Unlock()
	if err := (wire.JoinRequest{Node: node}).Check(); err != nil { // it becomes a file name
		return err
	}
	j, err := r.of(node)
	if err != nil {
		return err
	}
	if len(j.RecordKey) == 0 {
		return wire.NewError(wire.CodeNotFound, "%s has not asked to be let in", node)
	}
	j.Approvals = append(slices.DeleteFunc(j.Approvals, func(b wire.Approval) bool { return b.Path == a.Path }), a)
	return r.put(j)
}

// waiting lists the nodes that have enrolled, and forgets those that the ledger lists whole.
func (r Requests) waiting(s *fsm.State) (list []wire.JoinRequest, err error) {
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
		case letIn(s, j):
			if err := os.Remove(file); err != nil {
				return nil, err
			}
		default:
			list = append(list, j)
		}
	}
	return list, err
}

// letIn reports whether the ledger names the node with this key, and its patients.
func letIn(s *fsm.State, j wire.JoinRequest) bool {
	c := s.Cluster()
	if key, ok := c.RecordKey(j.Node); !ok || !slices.Equal(key, j.RecordKey) {
		return false
	}
	_, id, _ := strings.Cut(j.Node, "/")
	g, ok := c.Gateway(id)
	return !slices.ContainsFunc(j.Patients, func(p string) bool { return !ok || !slices.Contains(g.Patients, p) })
}

// request is what the operators are asked for: what they said themselves when they made the
// token, and what the node has proved to say. It returns nil if there is nothing to file: a
// verifier of an older build says too little, and a listed server only needs a certificate.
func (i *Issuer) request(t *pki.Token, n wire.Newcomer) (*wire.JoinRequest, error) {
	role := t.Identity.Role
	says, ok, err := n.JoinAsked(t)
	if err != nil || !ok && listens(role) {
		return nil, err
	}
	j, err := requestsOf(i.node).of(t.Identity.Path())
	switch {
	case err != nil:
		return nil, err
	case !mayJoin(j):
		return nil, wire.NewError(wire.CodeMalformed, "the token of %s names no server that it replaces", j.Node)
	case len(j.RecordKey) > 0 && !slices.Equal(j.RecordKey, n.RecordKey): // older builds did not void tokens
		return nil, wire.NewError(wire.CodeNotAllowed, "%s has already enrolled with another token", j.Node)
	}
	j.RecordKey, j.TestKeys, j.Approvals = n.RecordKey, i.node.Config.Proofs.Insecure, nil
	if role == pki.RoleServer {
		j.Address = cmp.Or(says.Address, j.Address)
	}
	if role != pki.RoleVerifier {
		return &j, nil
	}
	j.CosignKey, j.Instance = says.CosignKey, says.Instance
	if says.Address != "" && says.Raft != "" {
		j.Address, j.Raft = says.Address, says.Raft
	}
	if j.Address == "" || j.Raft == "" {
		return nil, wire.NewError(wire.CodeMalformed, "nobody has said where the other verifiers reach %s: enroll with --listen HOST:%d --raft-listen HOST:%d; the token is still good",
			t.Identity.Path(), config.VerifierPort, config.RaftPort)
	}
	return &j, nil
}
