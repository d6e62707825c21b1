package issuer

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"statnet/chain/record"
	"statnet/config"
	"statnet/crypto/pki"
	"statnet/internal/cli"
	"statnet/roles/node"
	"statnet/wire"
)

// CheckInvitation validates the flags of `token create` without contacting any node.
func CheckInvitation(n *node.Node, j wire.JoinRequest, life time.Duration) error {
	const next = "statnet token create --help"
	role, id, _ := strings.Cut(j.Node, "/")
	switch {
	case !slices.Contains(pki.Roles, role):
		return cli.Usagef(next, "--role %s: must be one of %s, e.g. gateway", role, strings.Join(pki.Roles, ", "))
	case id == "":
		return cli.Usagef(next, "--id: required, e.g. --id gw-4")
	case identity(n, j).Validate() != nil:
		return cli.Usagef(next, "--id %s: must be 1 to 63 lower-case letters, digits and hyphens, e.g. gw-4", id)
	case life < time.Minute || life > 24*time.Hour:
		return cli.Usagef(next, "--ttl %s: must be between 1m and 24h, e.g. 1h", life)
	case len(j.Patients) > 0 && role != pki.RoleGateway:
		return cli.Usagef(next, "--patients: only a gateway has patients, not a %s", role)
	case len(j.Patients) > config.MaxPatientsOfGateway:
		return cli.Usagef(next, "--patients: %d, at most %d for a gateway", len(j.Patients), config.MaxPatientsOfGateway)
	case j.Address != "" && !Listens(role):
		return cli.Usagef(next, "--host: only a verifier or server has an address, not a %s", role)
	case j.Replaces != "" && !Listens(role) && role != pki.RoleGateway:
		return cli.Usagef(next, "--replaces: only a gateway, verifier or server replaces another, not a %s", role)
	case j.Replaces != "" && !config.ValidID(j.Replaces):
		return cli.Usagef(next, "--replaces %.80q: must be the id of a %s, without its role", j.Replaces, role)
	case j.Address != "" && config.CheckAddress(j.Address) != nil:
		return cli.Usagef(next, "--host: %.80q must be a DNS name or an IP address without a port, e.g. %s.home.lan", j.Address, id)
	}
	for _, p := range j.Patients {
		if !config.ValidID(p) {
			return cli.Usagef(next, "--patients %q: must be 1 to 63 of a-z 0-9 and '-', e.g. p-0010", p)
		}
	}
	return nil
}

// Listens reports whether the roster lists an address for nodes of a role.
func Listens(role string) bool { return role == pki.RoleVerifier || role == pki.RoleServer }

func identity(n *node.Node, j wire.JoinRequest) pki.Identity {
	role, id, _ := strings.Cut(j.Node, "/")
	return pki.Identity{Cluster: n.Cluster.Name, Role: role, ID: id}
}

// NewToken creates a token in the folder of n's issuer and stores the description of the new node.
// It voids the node's earlier tokens and withdraws its pending request.
func NewToken(n *node.Node, j wire.JoinRequest, life time.Duration) (*pki.Token, error) {
	if err := CheckInvitation(n, j, life); err != nil {
		return nil, err
	}
	who, now := identity(n, j), n.Credentials.Clock()
	if _, listed := n.Live().RecordKey(j.Node); !listed && !MayJoin(j) {
		return nil, cli.Usagef("statnet token create --help", "--role %s: a running cluster takes no further servers; to replace a lost one, add --replaces ID", who.Role)
	}
	if _, err := pki.LoadIssuer(n.Config.Issuer.Dir, who.Role, n.Credentials); err != nil {
		return nil, &cli.Error{Code: cli.Usage, What: "--role " + who.Role + ": this issuer does not sign for it", Cause: err.Error(), Err: err, Next: "ls " + cli.QuotePath(n.Config.Issuer.Dir)}
	}
	j, err := inheritFromReplaced(n.Live(), j)
	if err != nil {
		return nil, err
	}
	if who.Role == pki.RoleVerifier && j.Replaces != "" {
		if err := node.CheckSuccessors(n.Live(), verifiersAfter(n.Live(), who.ID, j)); err != nil {
			return nil, err
		}
	}
	root, err := n.Credentials.RootDigest()
	if err != nil {
		return nil, err
	}
	_, enrol := n.Config.Issuer.Reachable()
	t, err := pki.NewToken(who, n.Move().Dial(enrol), root, now.Add(life))
	if err != nil {
		return nil, err
	}
	filing.Lock()
	defer filing.Unlock()
	if err := tokensOf(n).void(j.Node); err != nil {
		return nil, err
	}
	if err := requestsOf(n).put(j); err != nil {
		return nil, err
	}
	return t, tokensOf(n).add(t, now)
}

// verifiersAfter returns the ids and addresses of the verifiers once id has replaced the one that j names.
func verifiersAfter(c *config.Cluster, id string, j wire.JoinRequest) []record.GenesisVerifier {
	next := []record.GenesisVerifier{{ID: id, Address: j.Address, Raft: j.Raft}}
	for _, v := range c.Verifiers {
		if v.ID != j.Replaces {
			next = append(next, record.GenesisVerifier{ID: v.ID, Address: v.Address, Raft: v.Raft})
		}
	}
	return next
}

// inheritFromReplaced completes a request with the addresses or patients of the node that it
// replaces. It refuses patients of other gateways, because only officers may move a patient.
func inheritFromReplaced(c *config.Cluster, j wire.JoinRequest) (wire.JoinRequest, error) {
	role, id, _ := strings.Cut(j.Node, "/")
	if j.Replaces != "" {
		_, listed := c.RecordKey(role + "/" + j.Replaces)
		_, verifier := c.Verifier(j.Replaces)
		old, server := c.Server(j.Replaces)
		switch {
		case j.Replaces == id:
			return j, cli.Usagef("statnet roster show", "--id %s: a replacement needs an id that no node has had", id)
		case !listed && verifier:
			return j, cli.Usagef("the same command with --role verifier", "--replaces %s: is a verifier, not a %s; add --role verifier", j.Replaces, role)
		case !listed && server:
			return j, cli.Usagef("the same command with --role server", "--replaces %s: is a server, not a %s; add --role server", j.Replaces, role)
		case !listed:
			return j, cli.Usagef("statnet roster show", "--replaces %s: must be another %s of the roster", j.Replaces, role)
		}
		if v, ok := c.Verifier(j.Replaces); ok && role == pki.RoleVerifier {
			j.Address, j.Raft = cmp.Or(j.Address, v.Address), cmp.Or(j.Raft, v.Raft)
		}
		if role == pki.RoleServer {
			j.Address = cmp.Or(j.Address, old.Address)
		}
		if g, ok := c.Gateway(j.Replaces); ok && role == pki.RoleGateway {
			j.Patients = append(slices.Clone(g.Patients), j.Patients...)
		}
	}
	for _, g := range c.Gateways {
		for _, p := range j.Patients {
			if slices.Contains(g.Patients, p) && !g.Removed && g.ID != id && g.ID != j.Replaces {
				return j, cli.Usagef("statnet patient move --help", "--patients %s: is assigned to gateway %s; statnet patient move moves a patient", p, g.ID)
			}
		}
	}
	slices.Sort(j.Patients)
	j.Patients = slices.Compact(j.Patients)
	return j, nil
}
