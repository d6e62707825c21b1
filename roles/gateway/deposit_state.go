package gateway

import (
	"fmt"

	"github.com/fxamacker/cbor/v2"

	"statnet/store"
	"statnet/wire"
)

// depositState is how far a gateway's deposits are. It is kept in the store, so that an old copy of that shows as one.
type depositState struct {
	Claimed uint64  `cbor:"Claimed"` // the newest series whose upload has begun; 0 if none ever has
	Series  uint64  `cbor:"Series"`  // the newest whose whole dump is stored
	Key     [8]byte `cbor:"Key"`     // the id of the key that opens it
	Began   int64   `cbor:"Began"`   // the epoch of that dump; 0 if the series is to be replaced

	Count       uint64     `cbor:"Count"`       // its acknowledged deposits
	Mark        store.Mark `cbor:"Mark"`        // after the last of them
	HoldsErased bool       `cbor:"HoldsErased"` // one of them has recordings that were deleted since
}

func readDepositState(st *store.Store) (s depositState, err error) {
	data, err := st.DepositState()
	if data == nil {
		return s, err
	}
	if err := cbor.Unmarshal(data, &s); err != nil {
		return depositState{}, fmt.Errorf("read the state of the deposits: %w: %w", store.ErrDamaged, err)
	}
	return s, nil
}

// position changes whenever the state does.
func (s depositState) position() [3]uint64 { return [3]uint64{s.Claimed, s.Series, s.Count} }

func (s depositState) save(st *store.Store) error {
	data, err := cbor.Marshal(s)
	if err != nil {
		return err
	}
	return st.SetDepositState(data)
}

// isBehind reports whether the folder has deposits that this store has not made. One whose acknowledgement was lost does not count.
func (s depositState) isBehind(held wire.Deposits) bool {
	return held.Series > s.Claimed || held.Series == s.Series && held.Count > s.Count+1
}

// isHeld reports whether the folder has all of the series.
func (s depositState) isHeld(held wire.Deposits) bool {
	return s.Series != 0 && held.Series == s.Series && held.Count >= s.Count && !held.HasGap
}

// isFreeOfErased reports whether the folder has no deposit, finished or not, with recordings that the store has deleted.
func (s depositState) isFreeOfErased(st *store.Store) (bool, error) {
	if s.Claimed == 0 {
		return true, nil
	}
	now, err := st.Mark(s.Mark)
	isOnlySeries := s.Series == s.Claimed && s.Count > 1 // its second deposit has removed the others
	return isOnlySeries && !s.HoldsErased && !now.HasErasureSince(s.Mark), err
}

// HasDeposited reports whether the ward's backup folder may have deposits of a store.
func HasDeposited(st *store.Store) (bool, error) {
	s, err := readDepositState(st)
	return s.Claimed != 0, err
}

// Replacement says how far a gateway is with replacing the deposits that hold erased recordings.
type Replacement struct {
	IsNeedless bool // the gateway has never made a deposit
	IsDone     bool
	IsOff      bool   // the ward has no backup folder any more, so they never will be
	Fault      string // why the last attempt has failed
}

// ReplacementOf returns the [Replacement] of a stopped gateway.
func ReplacementOf(st *store.Store) (r Replacement, err error) {
	s, err := readDepositState(st)
	if err == nil {
		r.IsNeedless = s.Claimed == 0
		r.IsDone, err = s.isFreeOfErased(st)
	}
	return r, err
}
