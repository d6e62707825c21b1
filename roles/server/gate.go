package server

import (
	"context"
	"errors"
	"fmt"

	"statnet/chain/fsm"
	"statnet/chain/keys"
	"statnet/chain/record"
	"statnet/crypto/he"
	"statnet/crypto/zk"
	"statnet/stat"
)

// gate is this server's own check that a threshold decryption is permitted, based on its own copy
// of the cosigned ledger. It implements [he.Gate].
type gate struct{ s *Server }

// Admit refuses a decryption unless everything that it depends on is in the cosigned ledger. It
// checks the policy again, from this server's own cluster.yaml. The answers themselves are
// validated as they are summed; see [Server.validCiphertexts].
func (g gate) Admit(_ context.Context, dec he.Decryption, octx he.Digest) error {
	var q *fsm.Query
	g.s.Ledger.View(func(st *fsm.State) { q, _ = st.Query(dec.Query) })
	if q == nil {
		return errors.New("query is not on the co-signed ledger")
	}
	return g.checkQuery(q, octx)
}

// checkQuery implements Admit for a query that is in the ledger.
func (g gate) checkQuery(q *fsm.Query, octx he.Digest) error {
	if q.Phase != fsm.Switch {
		return fmt.Errorf("create key-switch share: query is in phase %s, want %s", q.Phase, fsm.Switch)
	}
	plan, err := q.PlanFor(g.s.Cluster)
	if err != nil {
		return err
	}
	if q.Participants() < plan.Minimum {
		return fmt.Errorf("%d patients accepted, own policy requires %d", q.Participants(), plan.Minimum)
	}
	spec, err := stat.ParseSpec(q.Record.Statistic, q.Record.Params)
	if err != nil {
		return err
	}
	for i, n := range q.CellPatients() {
		if spec.Cells>>i&1 != 0 && n > 0 && n < plan.Minimum {
			return fmt.Errorf("%d patients in cell %d of the profile, own policy requires %d", n, i, plan.Minimum)
		}
	}
	g.s.mu.Lock()
	q.Answers = g.s.answers[q.ID] // Take checked them against the list, which all TALLYs of a query share
	g.s.mu.Unlock()
	if g.s.HE.DecryptionContext(keys.DecryptionOf(q)) != octx {
		return errors.New("the decryption context does not match the TALLY in the ledger")
	}
	return nil
}

// shareProver returns the prover for key-switch shares under k, or nil if k uses no proofs.
func (s *Server) shareProver(k *fsm.Key) he.ShareProver {
	if !k.Proven() {
		return nil
	}
	return shareProver{s.Prover, k.Proofs, s.Origin}
}

// shareProver implements he.ShareProver.
type shareProver struct {
	prover   Prover
	manifest record.Hash
	origin   string
}

// ProveShare implements he.ShareProver.
func (p shareProver) ProveShare(ctx context.Context, st he.ShareStatement, w *he.ShareWitness) ([]byte, error) {
	return p.prover.ProveKeySwitch(ctx, p.manifest, keys.ShareStatement(p.origin, st), zk.KeySwitchWitness{Sigma: w.Sigma, V: w.V})
}

// opener returns the holder of this server's key share for a generation, or nil if it has none.
func (s *Server) decryptor(generation uint64) *he.Decryptor {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.decryptors[generation]
}
