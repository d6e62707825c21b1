package roster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/crypto/pki"
	"statnet/internal/cli"
	"statnet/wire"
)

// place gives a gateway that is in the roster its patients. What one officer here cannot decide
// is a file for the officers.
func (a *admission) place(ctx context.Context, officer *pki.RecordKey) (*Outcome, error) {
	_, id, _ := strings.Cut(a.Node, "/")
	file := id + "-patients.json"
	policy := func(s *fsm.State) (body, error) {
		return PolicyChange{Document: documentText(withPatients(s.Cluster(), a.JoinRequest))}.body(s)
	}
	if officer == nil && !a.yes {
		return nil, cli.Usagef("the same command with --yes writes a proposal for them", "the patients of %s wait for a data protection officer: --officer-key FILE", a.Node)
	}
	out, err := propose(ctx, a.ledger, file, policy)
	if err != nil || officer == nil {
		return out, err
	}
	out, err = approve(ctx, a.ledger, file, consent{officer, a.yes, a.show})
	if !a.yes || err == nil && out.Leaf != nil {
		err = errors.Join(err, os.Remove(file))
	}
	if err == nil && out.Leaf != nil {
		out.File = ""
	}
	return out, err
}

// officerOf finds whose key it is; nil for none.
func officerOf(s *fsm.State, file string) (*pki.RecordKey, error) {
	if file == "" {
		return nil, nil
	}
	key, err := pki.LoadRecordKey(file, config.RoleOfficer)
	if err != nil {
		return nil, cli.Usagef("ls ward/officers", "--officer-key %s: %v", file, err)
	}
	officers, _ := s.Approvers(record.TypePolicy, 0)
	for path, public := range officers {
		if slices.Equal(public[:], key.Public()) {
			return pki.LoadRecordKey(file, path)
		}
	}
	return nil, cli.Usagef("ls ward/officers", "--officer-key %s: is not the key of %s", file, strings.Join(names(officers), " or "))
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
