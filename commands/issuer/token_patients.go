package issuer

import (
	"context"
	"fmt"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/internal/cli"
	"statnet/roles/node"
	"statnet/wire"
)

// checkNoFormerPatient refuses the token of a gateway that would admit a former patient. If the
// ledger cannot be read, it leaves the judgement to the approval.
func checkNoFormerPatient(ctx context.Context, n *node.Node, j wire.JoinRequest) (err error) {
	if len(j.Patients) > 0 {
		_ = n.ReadWithin(ctx, issuerWait, func(f *chain.Follower) error {
			f.View(func(s *fsm.State) { err = refuseFormerPatient(s, j.Patients) })
			return nil
		})
	}
	return err
}

func refuseFormerPatient(s *fsm.State, patients []string) error {
	for _, p := range patients {
		if _, isPresent := s.Cluster().GatewayOf(p); !isPresent && len(s.Holdings(p)) > 0 {
			return cli.Usagef(fmt.Sprintf("choose another pseudonym; if the same person returns, omit her here, and after the approval run: sudo statnet patient admit %s --gateway ID --again", p),
				"--patients %s: the pseudonym is taken by a former patient", p)
		}
	}
	return nil
}
