package gateway

import (
	"path/filepath"
	"testing"

	"github.com/fxamacker/cbor/v2"

	"statnet/store"
	"statnet/test/must"
)

// TestTheStateOfTheDepositsKeepsItsKeys reads a state of d9791532, and writes one that d9791532 can read.
func TestTheStateOfTheDepositsKeepsItsKeys(t *testing.T) {
	type released struct {
		Claimed, Series uint64
		Key             [8]byte
		Began           int64
		Count           uint64
		Mark            store.Mark
		HoldsErased     bool
	}
	st, err := store.Open(filepath.Join(t.TempDir(), StoreFile), store.Options{})
	must.OK(t, err)
	defer st.Close()
	old := released{8, 7, [8]byte{1}, 6, 5, store.Mark{Open: 3, Signed: 4}, true}
	data, err := cbor.Marshal(old)
	must.OK(t, err)
	must.OK(t, st.SetDepositState(data))

	s, err := readDepositState(st)
	must.OK(t, err)
	must.Equal(t, s.seriesState, seriesState{Claimed: 8, Series: 7, Key: old.Key, Began: 6, Count: 5, Mark: old.Mark, HoldsErased: true})
	must.Equal(t, s.Inherited, 8)

	must.OK(t, s.save(st))
	data, err = st.DepositState()
	must.OK(t, err)
	var again released
	must.OK(t, cbor.Unmarshal(data, &again))
	must.Equal(t, again, old)
}
