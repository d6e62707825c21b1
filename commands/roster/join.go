package roster

import (
	"fmt"
	"strings"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/wire"
)

// joinChange returns the roster change that a join request asks for. Each field of the request is
// copied to its own field of the record; none is parsed, so none can inject another.
func joinChange(j wire.JoinRequest) func(*fsm.State) (body, error) {
	role, id, _ := strings.Cut(j.Node, "/")
	reason := "new " + role
	if j.Replaces != "" {
		reason += " in place of " + j.Replaces
	}
	return func(s *fsm.State) (body, error) {
		if err := j.Check(); err != nil {
			return body{}, err
		}
		if len(j.RecordKey) != 32 {
			return body{}, fmt.Errorf("the request of %s has no record key", j.Node)
		}
		key := [32]byte(j.RecordKey)
		switch role {
		case config.RoleVerifier:
			return joinVerifiers(s, j, id, reason)
		case config.RoleServer:
			return ServerChange{Old: j.Replaces, New: id, Key: key, Address: j.Address, Reason: reason}.body(s)
		}
		c := MemberChange{joining: []record.Member{{Path: j.Node, Key: key}}, Reason: reason}
		for _, path := range []string{j.Node, role + "/" + j.Replaces} { // a listed node is removed first, and so gets a new key
			if _, listed := s.Cluster().RecordKey(path); listed {
				c.Remove = append(c.Remove, path)
			}
		}
		return c.body(s)
	}
}

// joinVerifiers returns the change that adds a verifier. A replacement keeps the fault bound and
// quorum; an additional verifier gets the defaults for the new size.
func joinVerifiers(s *fsm.State, j wire.JoinRequest, id, reason string) (body, error) {
	if len(j.CosignKey) != 32 || len(j.Instance) != 16 {
		return body{}, fmt.Errorf("the request of %s has no cosigning key or no instance", j.Node)
	}
	c := VerifierChange{F: -1, Q: -1, Reason: reason, joining: []record.GenesisVerifier{{ID: id, Address: j.Address, Raft: j.Raft,
		RecordKey: [32]byte(j.RecordKey), CosignKey: [32]byte(j.CosignKey), Instance: [16]byte(j.Instance)}}}
	if j.Replaces != "" {
		c.Remove = []string{j.Replaces}
	} else {
		n := len(newestList(s).Verifiers) + 1
		d := config.DefaultQuorum(n)
		c.F, c.Q = d.Faulty, d.Quorum
		if s.Cluster().Ledger.FaultModel == config.CrashOnly { // no ROSTER changes the fault model
			c.F, c.Q = 0, n/2+1
		}
	}
	return c.body(s)
}
