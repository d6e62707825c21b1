package server

import (
	"context"
	"errors"
	"fmt"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/roles/node"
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

// preloadRetry is the pause before keys that could not be loaded are tried again.
const preloadRetry = 10 * time.Second

// preloadProofKeys loads the requested proof keys until ctx is done, so that no query waits for
// them. It has its own goroutine, because a slow fetch must not delay key generation.
func (s *Server) preloadProofKeys(ctx context.Context) error {
	loaded, failedAt := map[record.Hash]bool{}, map[record.Hash]time.Time{}
	for {
		var manifests []record.Hash
		select {
		case manifests = <-s.neededKeys:
		case <-ctx.Done():
			return nil
		}
		for _, manifest := range manifests {
			before, hasFailed := failedAt[manifest]
			isPausing := hasFailed && time.Since(before) < preloadRetry
			if loaded[manifest] || isPausing {
				continue
			}
			_, err := s.Checker.VerifyBatch(ctx, manifest, nil)
			switch {
			case ctx.Err() != nil:
				return nil
			case err == nil:
				loaded[manifest] = true
				s.lostKeys.Delete(manifest)
				continue
			case errors.Is(err, node.ErrAbsent):
				s.lostKeys.Store(manifest, true)
				if s.Ready != nil { // the ceremony for which it waits needs a running ward
					s.ready.Do(s.Ready)
				}
			}
			if failedAt[manifest] = time.Now(); !hasFailed {
				s.Log.Warn("cannot load the proof keys, will retry", "manifest", fmt.Sprintf("%x", manifest), "err", err)
			}
		}
	}
}

// hasLostProofKeys reports whether this server lacks the keys of a manifest, and no verifier can supply them.
func (s *Server) hasLostProofKeys(manifest record.Hash) bool {
	_, isLost := s.lostKeys.Load(manifest)
	return isLost
}
