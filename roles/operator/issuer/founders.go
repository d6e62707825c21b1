package issuer

import (
	"crypto"
	"path/filepath"

	"statnet/crypto/pki"
	"statnet/roles/operator/founding"
)

// newRegistrar returns the handler for the machines of a founding that fetch their certificates only
// after the coordinator has started. It knows no token in any other cluster.
func (i *Issuer) newRegistrar() *founding.Registrar {
	n := i.node
	renew, _ := n.Config.Issuer.Reachable()
	return &founding.Registrar{
		Dir: filepath.Join(n.Config.DataDir, founding.InvitationsDir), RenewAddress: renew, Now: i.now, HasStarted: true,
		Founded: func() (cluster, genesis []byte, err error) { return n.Cluster.Raw, n.Genesis, nil },
		Issue: func(id pki.Identity, key crypto.PublicKey) ([]byte, error) {
			iss, err := i.issuerFor(id.Role)
			if err != nil {
				return nil, err
			}
			return iss.IssueSince(id, key, n.Clock.Ledger(), i.now())
		},
	}
}
