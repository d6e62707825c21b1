package roster

import (
	"fmt"
	"slices"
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

// withPatients is the cluster once a gateway that has joined has its patients: in place of the
// gateway that it replaces, and in every cohort that is everybody.
func withPatients(c *config.Cluster, j wire.JoinRequest) *config.Cluster {
	_, id, _ := strings.Cut(j.Node, "/")
	out := *c
	out.Gateways, out.Cohorts = slices.Clone(c.Gateways), slices.Clone(c.Cohorts)
	all, server := patientIDs(c), leastUsed(c, id)
	for i, g := range out.Gateways {
		switch {
		case g.ID == j.Replaces:
			server, out.Gateways[i].Patients = g.Server, nil
		case g.Removed:
			out.Gateways[i].Patients = slices.DeleteFunc(slices.Clone(g.Patients), func(p string) bool { return slices.Contains(j.Patients, p) })
		}
	}
	if g, ok := out.Gateway(id); ok {
		g.Server, g.Patients = server, union(g.Patients, j.Patients)
	}
	for i, h := range out.Cohorts {
		if len(union(h.Patients, all)) == len(h.Patients) {
			out.Cohorts[i].Patients = union(h.Patients, j.Patients)
		}
	}
	return &out
}

// leastUsed is the server with the fewest gateways beside one.
func leastUsed(c *config.Cluster, but string) string {
	gateways := map[string]int{}
	for _, g := range c.Gateways {
		if !g.Removed && g.ID != but {
			gateways[g.Server]++
		}
	}
	least := slices.MinFunc(c.Servers, func(a, b config.Server) int { return gateways[a.ID] - gateways[b.ID] })
	return least.ID
}

// union is a, with what b has beside it.
func union(a, b []string) []string {
	a = slices.Clone(a)
	for _, x := range b {
		if !slices.Contains(a, x) {
			a = append(a, x)
		}
	}
	return a
}

// placeLines says where a newcomer's patients will be, before the ledger knows its gateway.
func placeLines(c *config.Cluster, j wire.JoinRequest) []string {
	if len(j.Patients) == 0 {
		return nil
	}
	next := withPatients(c, j)
	return append([]string{fmt.Sprintf("~ %s: patients %s", j.Node, strings.Join(j.Patients, " "))}, lineDiff(cohortLines(c), cohortLines(next))...)
}
