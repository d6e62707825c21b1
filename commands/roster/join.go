package roster

import (
	"fmt"
	"strings"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/wire"
)

// joins is the change of the roster for which a node asks: what `roster propose` would be told.
func joins(j wire.JoinRequest) func(*fsm.State) (body, error) {
	role, id, _ := strings.Cut(j.Node, "/")
	reason := "new " + role
	if j.Replaces != "" {
		reason += " in place of " + j.Replaces
	}
	return func(s *fsm.State) (body, error) {
		if role == config.RoleVerifier {
			return joinsVerifiers(s, j, id, reason)
		}
		c := MemberChange{Add: []string{j.Node + "=" + j.RecordKey.String()}, Reason: reason}
		for _, path := range []string{j.Node, role + "/" + j.Replaces} { // one that is there gets another key
			if _, listed := s.Cluster().RecordKey(path); listed {
				c.Remove = append(c.Remove, path)
			}
		}
		return c.body(s)
	}
}

// joinsVerifiers keeps what the verifiers promise, as far as their number allows.
func joinsVerifiers(s *fsm.State, j wire.JoinRequest, id, reason string) (body, error) {
	c := VerifierChange{F: -1, Q: -1, Reason: reason, Add: []string{fmt.Sprintf("id=%s,address=%s,raft=%s,record_key=%s,cosign_key=%s,instance=%s",
		id, j.Address, j.Raft, j.RecordKey, j.CosignKey, j.Instance)}}
	if j.Replaces != "" {
		c.Remove = []string{j.Replaces}
	} else {
		d := config.DefaultQuorum(len(newestList(s).Verifiers) + 1)
		c.F, c.Q = d.Faulty, d.Quorum
	}
	return c.body(s)
}
