package receipt

import (
	"errors"
	"fmt"
	"slices"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/crypto/zk"
)

// Checker verifies zero-knowledge proofs. [*zk.Keys] implements it.
type Checker interface {
	// Manifest returns the digest that identifies the keys.
	Manifest() [32]byte
	// Insecure reports test keys, whose creator can forge any proof.
	Insecure() bool
	// VerifyBatch returns the indices of the invalid proofs.
	VerifyBatch(items []zk.Item) (bad []int, err error)
}

// Keys returns the verifying keys of a manifest.
type Keys func(manifest record.Hash) (Checker, error)

// OnlyKeys returns the [Keys] of a reader who has only the given ones.
func OnlyKeys(given ...Checker) Keys {
	return func(manifest record.Hash) (Checker, error) {
		for _, c := range given {
			if c.Manifest() == manifest {
				return c, nil
			}
		}
		return nil, errors.New("they are not among the given keys")
	}
}

// MissingKeysError means that the reader lacks verifying keys. Unlike a [Failure], it says nothing against the receipt.
type MissingKeysError struct {
	Manifest record.Hash
	Err      error
}

func (e *MissingKeysError) Error() string {
	return fmt.Sprintf("the proof keys of manifest %x are missing: %v", e.Manifest[:8], e.Err)
}

func (e *MissingKeysError) Unwrap() error { return e.Err }

// noteMissingKeys returns a [*MissingKeysError], and keeps it for [Report.Unconfirmed].
func (r *Report) noteMissingKeys(manifest record.Hash, cause error) error {
	missing := &MissingKeysError{manifest, cause}
	r.scope.missingKeys = append(r.scope.missingKeys, missing)
	return missing
}

// activation is the record that put proof keys in force: GENESIS or a ROSTER.
type activation struct {
	leaf     uint64
	manifest record.Hash
	isShared bool // all servers ran on the cluster's shared computer then
}

// keyHistory lists the activations before a QUERY, oldest first.
type keyHistory []activation

// after returns the history that includes the record at leaf, which has led to the state s.
func (h keyHistory) after(leaf uint64, s *fsm.State) keyHistory {
	isUnchanged := len(h) > 0 && h[len(h)-1].manifest == s.Manifest()
	if isUnchanged || !s.Proofs() {
		return h
	}
	return append(h, activation{leaf, s.Manifest(), s.Cluster().SharesAllServers()})
}

// indexAt returns the index of the keys that were in force at a leaf.
func (h keyHistory) indexAt(leaf uint64) int {
	i := len(h) - 1
	for i > 0 && h[i].leaf > leaf {
		i--
	}
	return i
}

func (h keyHistory) manifests() (all []record.Hash) {
	for _, a := range h {
		all = append(all, a.manifest)
	}
	return all
}

func (h keyHistory) endsWith(manifests []record.Hash) bool {
	return slices.Equal(h[max(len(h)-len(manifests), 0):].manifests(), manifests)
}

func (h keyHistory) isShared(manifest record.Hash) bool {
	return slices.ContainsFunc(h, func(a activation) bool { return a.manifest == manifest && a.isShared })
}
