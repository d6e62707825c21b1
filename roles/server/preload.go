package server

import (
	"context"
	"fmt"

	"statnet/chain/fsm"
	"statnet/chain/record"
)

// requestProofKeys tells [Server.preloadProofKeys] which proof keys the next query needs: the
// cluster's for the answers, and the collective key's for the key-switch share. It never blocks.
// The ledger must be up to date, or keys that have been replaced would stay in memory.
func (s *Server) requestProofKeys() {
	var manifests []record.Hash
	s.Ledger.View(func(st *fsm.State) {
		if st.Proofs() {
			manifests = append(manifests, st.Manifest())
		}
		for _, k := range keysInUse(st) {
			if k.Proven() {
				manifests = append(manifests, k.Proofs)
			}
		}
	})
	select {
	case s.neededKeys <- manifests:
	default: // runKeygen asks again within a second
	}
}

// preloadProofKeys loads the requested proof keys until ctx is done, so that no query waits for
// them. It has its own goroutine, because a slow fetch must not delay key generation.
func (s *Server) preloadProofKeys(ctx context.Context) error {
	tried := map[record.Hash]bool{}
	for {
		var manifests []record.Hash
		select {
		case manifests = <-s.neededKeys:
		case <-ctx.Done():
			return nil
		}
		for _, manifest := range manifests {
			if tried[manifest] {
				continue
			}
			tried[manifest] = true
			_, err := s.Checker.VerifyBatch(ctx, manifest, nil)
			if ctx.Err() != nil {
				return nil
			}
			if err != nil {
				s.Log.Warn("cannot load the proof keys; the next query tries again", "manifest", fmt.Sprintf("%x", manifest), "err", err)
			}
		}
	}
}
