package gateway

import (
	"fmt"

	"github.com/fxamacker/cbor/v2"

	"statnet/store"
	"statnet/wire"
)

// depositState is how far a gateway's deposits are. It is kept in the store, so that an old copy of that shows as one.
type depositState struct {
	seriesState

	// Made has each series that this store has begun, and the deposits that were acknowledged before it went on to the next.
	Made map[uint64]uint64 `cbor:"Made"`
	// Inherited is the last series before those, which 0.6 or the card before a restore has begun.
	Inherited uint64 `cbor:"Inherited"`
	// Left is the series on the disk before this one. It goes on if that disk returns.
	Left seriesState `cbor:"Left"`

	Copies Copies `cbor:"Copies"` // its files are those that the deposits named at the last restore
}

// Copies says where a gateway's recordings have gone. Every deposit has it, so it outlasts the disk.
type Copies struct {
	Holders []string     `json:"holders,omitempty"` // the paths of all that have had deposits; the present one is last
	Files   []BackupFile `json:"files,omitempty"`
}

// seriesState is how far the deposits on one disk are.
type seriesState struct {
	Claimed uint64  `cbor:"Claimed"` // the newest series whose upload has begun; 0 if none ever has
	Series  uint64  `cbor:"Series"`  // the newest whose whole dump is stored
	Key     [8]byte `cbor:"Key"`     // the id of the key that opens it
	Began   int64   `cbor:"Began"`   // the epoch of that dump; 0 if the series is to be replaced

	Count       uint64     `cbor:"Count"`       // its acknowledged deposits
	Mark        store.Mark `cbor:"Mark"`        // after the last of them
	HoldsErased bool       `cbor:"HoldsErased"` // one of them has recordings that were deleted since

	Damage       store.Damage `cbor:"Damage"`       // the rows that are damaged in the series too
	DamagedSince int64        `cbor:"DamagedSince"` // the epoch in which another one was found; 0 if none was
}

func readDepositState(st *store.Store) (s depositState, err error) {
	data, err := st.DepositState()
	if data == nil {
		return s, err
	}
	if err := cbor.Unmarshal(data, &s); err != nil {
		return depositState{}, fmt.Errorf("read the state of the deposits: %w: %w", store.ErrDamaged, err)
	}
	if s.Made == nil {
		s.Inherited = s.Claimed
	}
	return s, nil
}

// seriesIn returns the number of a store's present series, or 0 if it has none that can be read.
func seriesIn(st *store.Store) uint64 {
	s, _ := readDepositState(st)
	return s.Series
}

// position changes whenever the state does.
func (s depositState) position() [5]uint64 {
	return [5]uint64{s.Claimed, s.Series, s.Count, uint64(s.DamagedSince), uint64(len(s.Copies.Holders))}
}

func (s depositState) save(st *store.Store) error {
	data, err := cbor.Marshal(s)
	if err != nil {
		return err
	}
	return st.SetDepositState(data)
}

// claim notes a new series before its upload begins, and returns its number. That is later than those of any former card
// or disk. It forgets the series that were never finished, unless the folder holds one.
func (s *depositState) claim(epoch int64, held wire.Deposits) uint64 {
	series, made := max(s.Claimed+1, s.Left.Claimed+1, uint64(epoch)), map[uint64]uint64{}
	for earlier, count := range s.Made {
		if count > 0 || earlier == held.Series {
			made[earlier] = count
		}
	}
	if s.Series != 0 && held.Series < s.Series { // this is another disk
		s.Left = s.seriesState
	}
	s.Claimed, s.Made, made[series] = series, made, 0
	return series
}

// goOn makes another series the present one.
func (s *depositState) goOn(next seriesState) {
	if s.Series != 0 {
		s.Made[s.Series] = s.Count
	}
	s.seriesState = next
}

// resumeLeft goes on with the series that was left, if the folder holds it whole. A new one could have damage that it lacks.
func (s *depositState) resumeLeft(held wire.Deposits) (isResumed bool) {
	if s.Left.Series == s.Series || !s.Left.isHeld(held) || held.Count > s.Left.Count+1 {
		return false
	}
	present := s.seriesState
	s.goOn(s.Left)
	s.Left = present
	return true
}

// isBehind reports whether the folder has deposits that this store has not made. One whose acknowledgement was lost does not
// count. lost is what the store knows of the one that it has replaced.
func (s depositState) isBehind(held wire.Deposits, lost store.Loss) bool {
	count, isMade := s.Made[held.Series]
	switch {
	case held.Series == 0:
		return false
	case held.Series == s.Series:
		return held.Count > s.Count+1
	case isMade:
		return held.Count > count+1
	}
	return held.Series > s.Inherited || held.Series < uint64(lost.Until) // a series is numbered by its first epoch
}

// holdsErased reports whether the series has recordings that the store has deleted.
func (s depositState) holdsErased(st *store.Store) (bool, error) {
	now, err := st.Mark(s.Mark)
	return s.HoldsErased || now.HasErasureSince(s.Mark), err
}

// isOnlySeries reports whether the folder has no other series, finished or not. A second deposit removes the others.
func (s depositState) isOnlySeries() bool { return s.Series == s.Claimed && s.Count > 1 }

// isHeld reports whether the folder has all of the series.
func (s seriesState) isHeld(held wire.Deposits) bool {
	return s.Series != 0 && held.Series == s.Series && held.Count >= s.Count && !held.HasGap
}

// isFreeOfErased reports whether the folder has no deposit, finished or not, with recordings that the store has deleted.
func (s depositState) isFreeOfErased(st *store.Store) (bool, error) {
	if s.Claimed == 0 {
		return true, nil
	}
	holdsErased, err := s.holdsErased(st)
	return s.isOnlySeries() && !holdsErased, err
}

// HasDeposited reports whether a holder may have deposits of a store. It also returns the
// backup files that the store knows of from its restore.
func HasDeposited(st *store.Store) (bool, []BackupFile, error) {
	s, err := readDepositState(st)
	return s.Claimed != 0, s.Copies.Files, err
}

// Replacement says how far a gateway is with replacing the deposits that hold erased recordings.
type Replacement struct {
	IsNeedless bool // the gateway has never made a deposit
	IsDone     bool
	IsOff      bool   // the gateway makes no deposits any more, so they never will be
	Fault      string // why the last attempt has failed

	Holders []string // see [Copies]
}

// ReplacementOf returns the [Replacement] of a stopped gateway.
func ReplacementOf(st *store.Store) (r Replacement, err error) {
	s, err := readDepositState(st)
	if err == nil {
		r.IsNeedless, r.Holders = s.Claimed == 0, s.Copies.Holders
		r.IsDone, err = s.isFreeOfErased(st)
	}
	return r, err
}
