package trend

import (
	"statnet/crypto/zk"
	"statnet/ecg/strip"
)

// Format is an encoding of trends. The bytes do not name it: it follows from the protocol version
// under which the query was registered.
type Format int

// The formats, with the ledger protocol versions that prescribe them.
const (
	NotesV1      Format = iota // before version 6: all notes have version 1, and strips share their room
	NotesV2                    // version 6: no notes have version 3
	NotesV3                    // version 7
	AllIntervals               // since version 8: each state also has the sums of all intervals
)

// Servers and verifiers see the size of an encrypted trend. It therefore depends only on the
// format, the length of the window and on whether ECG was requested, and never on the findings.
const (
	firstSize = 1024 // bytes for the first state, in full
	stateSize = 140  // maximum bytes for the difference to the next state

	// allSize is the maximum of bytes that the sums of all intervals add to that difference. The
	// intervals of an epoch last 303 s at most, so the two counts are below 2^14, the sum is below
	// 2^21, and the two sums of squares are below 2^35.
	allSize = 2*2 + 3 + 2*5

	// nextSize has room for any state with any summary of events, and for three more pauses.
	// Epochs share that room and the bytes that their states do not use.
	nextSize  = stateSize + 2 + strip.MaxNotesSize + 3*7
	stripSize = 2 + strip.MaxKept
)

// rooms holds the bytes that each format has for an epoch and for an ECG strip.
var rooms = [...]struct{ epoch, strip int }{
	NotesV1:      {216, 4096},
	NotesV2:      {358, stripSize},
	NotesV3:      {nextSize, stripSize},
	AllIntervals: {nextSize + allSize, stripSize},
}

// Size returns the length of an encoded trend for a window with the given number of epochs.
func (f Format) Size(epochs int, ecg bool) int {
	n := firstSize + rooms[f].epoch*epochs
	if ecg {
		n += MaxStrips * rooms[f].strip
	}
	return n
}

// counters returns pointers to those fields of a state that the format has and that never decrease.
func (f Format) counters(s *zk.State) []*uint64 {
	out := []*uint64{&s.LastTS, &s.N, &s.M, &s.NN50, &s.NIRR, &s.OBS, &s.REJ, &s.S1, &s.S2, &s.D2, &s.H1, &s.H2,
		&s.Analysable, &s.Irregular, &s.Pauses}
	for i := range s.Bins {
		out = append(out, &s.Bins[i])
	}
	if f >= AllIntervals {
		out = append(out, &s.All.N, &s.All.S1, &s.All.S2, &s.All.M, &s.All.D2)
	}
	return out
}
