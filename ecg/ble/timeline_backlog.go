package ble

import "time"

// MaxSilence is how long a link may deliver no data before it is ended. Interference, or Wi-Fi on
// the same chip, can hold up a good link for several seconds.
const MaxSilence = 10 * time.Second

const (
	maxBacklogAge = 2 * int64(MaxSilence) // a backlog must have drained by then, ns
	maxBacklog    = 4096                  // notifications
)

// backlog holds the notifications that follow a silence of a device without counter or clock,
// until their arrival times show whether they were delayed or others were lost. The lateness of a
// notification is reckoned as if nothing had been lost:
//
//	it falls to zero       nothing was lost, and the segment continues
//	it stays level         the notifications are current, and begin a segment
//	it falls and levels    some were lost, at an unknown place, so none can be dated
type backlog[T any] struct {
	held        []arrived[T]
	unit        int64 // the least time that a lost notification would have covered, ns
	least, most int64 // lateness, ns
	level       int64 // lateness after its last change by more than unit
	levelSince  int64 // boot ns
}

type arrived[T any] struct {
	value T
	at    Stamp
}

// add holds a notification. unit is the shortest frame or interval in it, in ns.
func (b *backlog[T]) add(value T, at Stamp, lateness, unit int64) {
	if len(b.held) == 0 {
		*b = backlog[T]{unit: unit, least: lateness, most: lateness, level: lateness, levelSince: int64(at.Boot)}
	}
	b.held = append(b.held, arrived[T]{value, at})
	b.unit, b.least, b.most = min(b.unit, unit), min(b.least, lateness), max(b.most, lateness)
	if lateness < b.level-b.unit || lateness > b.level+b.unit {
		b.level, b.levelSince = lateness, int64(at.Boot)
	}
}

// isComplete reports whether the notifications leave no room for a lost one. The margin of a
// quarter allows for the drift of the device's clock.
func (b *backlog[T]) isComplete() bool { return len(b.held) > 0 && b.least < b.unit*3/4 }

// isDecided reports whether further notifications would tell no more: the backlog is complete, or
// its lateness has been level for wait ns, or it has reached its bounds.
func (b *backlog[T]) isDecided(now Stamp, wait int64) bool {
	return len(b.held) > 0 && (b.isComplete() || int64(now.Boot)-b.levelSince >= wait ||
		int64(now.Boot-b.held[0].at.Boot) >= maxBacklogAge || len(b.held) >= maxBacklog)
}

// take empties the backlog. It returns the notifications that can be dated, and whether they
// continue the segment.
func (b *backlog[T]) take() (dated []arrived[T], continues bool) {
	if continues = b.isComplete(); continues || b.most-b.least <= b.unit {
		dated = b.held
	}
	*b = backlog[T]{}
	return dated, continues
}
