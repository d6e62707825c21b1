package demo

import (
	"context"
	"fmt"
	"strings"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/roles/node"
	"statnet/roles/node/quorum"
	"statnet/roles/operator/provision"
)

// submitUnchecked signs a query of the ledger as another querier and submits
// it. `statnet query` would not send it, because it applies the policy first.
// submitUnchecked returns the policy rule by which the verifiers refuse the
// query, such as "P2", and an error for any other outcome.
func submitUnchecked(ctx context.Context, written *provision.Written, id record.Hash, querier string) (rule string, err error) {
	err = followLedger(ctx, written, querier, func(ctx context.Context, n *node.Node, f *chain.Follower) error {
		var q record.Query
		err := f.Until(ctx, func(s *fsm.State) bool {
			logged, ok := s.Query(id)
			if ok {
				q = *logged.Record
				s.SetSubject(n.Config.Path(), &q)
			}
			return ok
		})
		if err != nil {
			return fmt.Errorf("find query %x on the ledger: %w", id[:8], err)
		}
		leaf, err := record.Seal(n.Origin, n.Key, &q)
		if err != nil {
			return fmt.Errorf("sign the query: %w", err)
		}
		_, err = n.Verifiers.Submit(ctx, leaf)
		if err == nil {
			return fmt.Errorf("the verifiers accepted the query of %s", querier)
		}
		refusal, ok := quorum.Refusal(err)
		if !ok || refusal.Code != fsm.PolicyRule {
			return fmt.Errorf("submit the query of %s: want a refusal by the policy, got: %w", querier, err)
		}
		_, reason, _ := strings.Cut(refusal.Text, fsm.PolicyRefusalPrefix)
		rule, _, _ = strings.Cut(reason, ":")
		return nil
	})
	return rule, err
}
