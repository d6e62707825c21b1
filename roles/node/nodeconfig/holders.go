package nodeconfig

import (
	"slices"

	"statnet/config"
)

// Placement says where the possible holders of deposits run.
type Placement struct {
	Issuer    config.Renew
	Verifiers []config.Verifier // in the order of the roster
	Shared    []string          // see [config.Cluster.SharedComputer]
}

// VerifiersApart returns the verifiers that have another host than the issuer.
func (p Placement) VerifiersApart() (apart []config.Member) {
	for _, v := range p.Verifiers {
		m := config.Member{Role: config.RoleVerifier, ID: v.ID, Address: v.Address}
		if config.HostOf(v.Address) != config.HostOf(p.Issuer.Address) && !slices.Contains(p.Shared, m.Path()) {
			apart = append(apart, m)
		}
	}
	return apart
}

// Holders returns the nodes at which a gateway may deposit. It uses the first that is not on its own machine.
//
// A SAMPLE that the ledger accepts without its deposit makes a lost disk cost the gateway's whole past. So the holder
// should be a machine that the ledger needs, which outside a ward the issuer's is only if it also has a verifier.
func (p Placement) Holders(isBesideIssuer bool) []config.Member {
	verifiers, issuer := p.VerifiersApart(), config.Member{Role: config.RoleOperator, ID: p.Issuer.Issuer, Address: p.Issuer.Address}
	isNeeded := len(verifiers) < len(p.Verifiers) || len(p.Shared) > 0
	if isBesideIssuer || !isNeeded {
		return append(verifiers, issuer)
	}
	return slices.Insert(verifiers, 0, issuer)
}
