package verifier

import (
	"context"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"statnet/chain/fsm"
	"statnet/chain/keys"
	"statnet/chain/record"
	"statnet/chain/validate"
	"statnet/crypto/he"
	"statnet/crypto/zk"
)

// Pace of the work that no question asks for.
const (
	poolRound  = 128             // entries taken up at once
	poolFetch  = 5 * time.Second // for the blobs of one round
	poolAtOnce = 16              // entries whose blobs are fetched, and proofs checked, at once
)

// judgeRound judges what can be judged now.
func (v *Verifier) judgeRound(ctx context.Context) error {
	v.Ledger.View(v.pool.takeKeys)
	due := v.pool.due(v.Now())
	fetch, cancel := context.WithTimeout(ctx, poolFetch)
	defer cancel()
	var eg errgroup.Group
	eg.SetLimit(poolAtOnce)
	for _, e := range due[:min(len(due), poolRound)] {
		eg.Go(func() error {
			items, err := v.itemsOf(fetch, e)
			if err != nil {
				v.blame(e, err)
				return nil
			}
			bad, err := v.prover.verify(ctx, e.proofs, items)
			if err != nil {
				return fmt.Errorf("check %d proofs: %w", len(items), err)
			}
			if len(bad) > 0 {
				v.blame(e, &validate.Fault{Code: record.CodeInvalid, Text: "a proof does not verify"})
			} else {
				v.pool.judge(e, record.CodeValid, v.Now())
			}
			return nil
		})
	}
	return eg.Wait()
}

// blame refuses an entry for a *validate.Fault. Any other error says that bytes are missing.
func (v *Verifier) blame(e *entry, err error) {
	fault := (*validate.Fault)(nil)
	if !errors.As(err, &fault) {
		v.pool.miss(e, v.Now())
		return
	}
	v.Log.Warn("not accepted", "record", e.String(), "code", fault.Code.String(), "reason", fault.Text)
	v.pool.judge(e, fault.Code, v.Now())
}

// itemsOf pairs the proofs of an entry with statements from the ledger alone.
func (v *Verifier) itemsOf(ctx context.Context, e *entry) (items []zk.Item, err error) {
	if e.sample == nil {
		return v.keyItem(ctx, e)
	}
	for i, c := range e.sample.Record.Patients {
		proof, err := v.blob(ctx, c.Proof, record.EpochProofSize)
		if err != nil {
			return nil, err
		}
		items = append(items, zk.Item{Statement: keys.EpochStatement(v.Origin, e.sample, i), Proof: proof})
	}
	return items, nil
}

// keyItem holds a key share to its commitment, too.
func (v *Verifier) keyItem(ctx context.Context, e *entry) ([]zk.Item, error) {
	var k *fsm.Key
	v.Ledger.View(func(s *fsm.State) { k, _ = s.LatestKey() })
	for set, share := range k.Keys {
		if share.Leaf != e.key {
			continue
		}
		crs, err := keys.CRS(v.HE, v.Cluster, k)
		if err != nil {
			return nil, err
		}
		size, err := v.HE.Size(he.KindContribution, 0)
		if err != nil {
			return nil, err
		}
		data, err := v.blob(ctx, share.Digest, int64(size))
		if err != nil {
			return nil, err
		}
		proof, err := v.blob(ctx, k.KeyProofs[set].Proof, record.ProofSize)
		if err != nil {
			return nil, err
		}
		sub, err := v.HE.ParseContribution(crs, he.Set(set), data)
		if err != nil {
			return nil, &validate.Fault{Code: record.CodeInvalid, Text: err.Error()}
		}
		if sub.Commit() != k.KeyCommits[set].Digest {
			return nil, &validate.Fault{Code: record.CodeInvalid, Text: "is not as committed"}
		}
		return []zk.Item{{Statement: keys.SubKeyStatement(v.HE, v.Origin, crs, sub), Proof: proof}}, nil
	}
	return nil, fmt.Errorf("%s is not of the newest key", e)
}
