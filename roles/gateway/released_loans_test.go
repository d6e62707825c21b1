package gateway

import (
	"path/filepath"
	"testing"

	"statnet/store"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/released"
)

// TestAReleasedLoanStaysConfirmed opens the store of a gateway of d79b8f2c, which has lent patch 7.
func TestAReleasedLoanStaysConfirmed(t *testing.T) {
	level.SkipIfQuick(t)
	dir := released.Unpack(t, "../../testdata/released-d79b8f2c.tar.gz")
	s, err := store.Open(filepath.Join(dir, "study/cluster/gw-1/data/gateway.db"), store.Options{})
	must.OK(t, err)
	t.Cleanup(func() { must.OK(t, s.Close()) })

	got, err := s.ConfirmedLoans()
	must.OK(t, err)
	must.Equal(t, got, store.LoanSet{loan{patch: 7}.digest("p-0006"): true})
}
