package samples_test

import (
	"crypto/sha256"
	"testing"

	"statnet/test/fsmtest"
	"statnet/test/must"
)

// TestAKeptListLastsUntilTheNextBatch keeps two rival lists across a restart. A BATCH accepts one of them.
func TestAKeptListLastsUntilTheNextBatch(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{Proofs: true})
	x, path := begun(t, nil)
	accepted, rival, next := epochOf(l, 100), epochOf(l, 101), epochOf(l, 102)
	must.OK(t, x.KeepList(0, accepted, nil))
	must.OK(t, x.KeepList(0, rival, nil))
	must.OK(t, x.KeepList(7, next, nil))
	must.OK(t, x.Close())

	x = open(t, path)
	must.Equal(t, x.List(sha256.Sum256(rival)), rival)
	must.OK(t, x.Add(7, 0, x.List(sha256.Sum256(accepted))))
	must.Equal(t, x.List(sha256.Sum256(accepted)), accepted)
	must.Equal(t, x.List(sha256.Sum256(rival)), nil)
	must.Equal(t, x.List(sha256.Sum256(next)), next)
}
