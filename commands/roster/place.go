package roster

import (
	"context"
	"slices"
	"strings"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/crypto/pki"
	"statnet/internal/cli"
	"statnet/wire"
)

// assignPatients amends the policy to assign its patients to a gateway that is in the roster. If
// officers' signatures are missing, it writes a proposal for them.
func (a *admission) assignPatients(ctx context.Context) (*Outcome, error) {
	out, err := amend(ctx, a.ledger, placePatients(a.JoinRequest, a.doctors, a.isReturn), signing{keys: a.officerKeys, yes: a.yes})
	if err == nil && out.Preview {
		return out, a.showUnsigned(out)
	}
	return out, err
}

// previewPlacement describes the assignment of a new gateway's patients, before the gateway is in
// the roster. It fails if the policy cannot accept them, so that the gateway does not join without
// them.
func (a *admission) previewPlacement(s *fsm.State) ([]string, error) {
	if len(a.Patients) == 0 {
		if len(a.doctors) > 0 {
			return nil, cli.Usagef("statnet policy grant --help", "--doctor: is for a gateway's patients, and %s brings none", a.Node)
		}
		return nil, nil
	}
	next, err := placePatients(a.JoinRequest, a.doctors, a.isReturn).apply(s, ledgerTime(s))
	if err != nil {
		return nil, err
	}
	if key, ok := s.Cluster().RecordKey(a.Node); ok && slices.Equal(key, a.RecordKey) {
		return nil, nil // assignPatients shows the change
	}
	changes := clusterChanges(s.Cluster(), next)
	if len(changes) > 0 && hasEnded(s) {
		return nil, policyEndedError(s)
	}
	return append(changes, warnings(s, next)...), nil
}

// placePatients returns the amendment that assigns a joining gateway its patients, and the patients
// and server of a gateway that it replaces. New patients join every cohort that has all patients,
// and every watch.
func placePatients(j wire.JoinRequest, doctors []string, isReturn bool) amendment {
	_, id, _ := strings.Cut(j.Node, "/")
	edit := func(s *fsm.State, c *config.Cluster, _ time.Time) error {
		if _, ok := c.Gateway(id); !ok { // only in the preview
			c.Gateways = append(c.Gateways, config.Gateway{ID: id, RecordKey: j.RecordKey})
		}
		g, _ := c.Gateway(id)
		if g.Removed = false; len(g.Patients) == 0 {
			g.Server = leastUsedServer(c, id)
		}
		patients := j.Patients
		for i, other := range c.Gateways {
			switch {
			case other.ID == id:
			case other.ID == j.Replaces && len(other.Patients) > 0:
				g.Server, patients, c.Gateways[i].Patients = other.Server, union(patients, other.Patients), nil
			case other.Removed:
				c.Gateways[i].Patients = without(other.Patients, j.Patients)
			}
		}
		g.Patients = union(g.Patients, patients)
		if newcomers := without(patients, patientIDs(s.Cluster())); len(newcomers) > 0 {
			if err := joinCohorts(s, c, defaultCohorts(s, false), newcomers); err != nil {
				return err
			}
			addToWatches(c, newcomers...)
		}
		return grantDoctors(s, c, doctors, patients, awaitsFirstPatient(s))
	}
	return amendment{name: id + "-patients", edit: edit, done: id + " has its patients", isReturn: isReturn,
		ifTaken: "repeat statnet token create without that pseudonym, and enrol " + id + " again with that token"}
}

// leastUsedServer returns the server with the fewest gateways, not counting the gateway but.
func leastUsedServer(c *config.Cluster, but string) string {
	gateways := map[string]int{}
	for _, g := range c.Gateways {
		if !g.Removed && g.ID != but {
			gateways[g.Server]++
		}
	}
	least := slices.MinFunc(c.Servers, func(a, b config.Server) int { return gateways[a.ID] - gateways[b.ID] })
	return least.ID
}

// loadOfficers reads the key files of --officer-key, and identifies the officer of each.
func loadOfficers(s *fsm.State, files []string) (out []record.Signer, err error) {
	for _, file := range files {
		key, err := loadOfficer(s, file)
		if err != nil {
			return nil, err
		}
		out = append(out, key)
	}
	return out, nil
}

const giveOfficerKey = "give the key file of an officer; it is in the folder officers of the machine that made it, unless --keys-to has moved it"

func loadOfficer(s *fsm.State, file string) (*pki.RecordKey, error) {
	key, err := pki.LoadRecordKey(file, config.RoleOfficer)
	if err != nil {
		return nil, cli.Usagef(giveOfficerKey, "--officer-key %s: %v", file, err)
	}
	if err := checkNotRevoked(s, key); err != nil {
		return nil, err
	}
	officers, _ := s.Approvers(record.TypePolicy, 0)
	for path, public := range officers {
		if slices.Equal(public[:], key.Public()) {
			return pki.LoadRecordKey(file, path)
		}
	}
	return nil, cli.Usagef(giveOfficerKey, "--officer-key %s: is not the key of %s", file, strings.Join(sortedPaths(officers), " or "))
}
