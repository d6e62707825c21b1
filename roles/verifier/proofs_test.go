package verifier

import (
	"context"
	"io/fs"
	"testing"

	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

func TestProvingKeysAreFetchedUntilTheyAreHere(t *testing.T) {
	inCluster(t, fsmtest.Options{Proofs: true}, func(t *testing.T, c *cluster) {
		running, attempts := c.members[0].on.Load(), 0
		v := &Verifier{Ledger: running.Ledger, Log: running.Log, fetchKeys: func(_ context.Context, manifest record.Hash) error {
			must.Equal(t, manifest, c.l.State.Manifest())
			if attempts++; attempts < 3 {
				return fs.ErrNotExist
			}
			return nil
		}}
		ctx, cancel := context.WithTimeout(t.Context(), 10*firstKeysPause) // of virtual time
		defer cancel()
		must.OK(t, v.keepProofKeys(ctx))
		must.Equal(t, attempts, 3)
	})
}
