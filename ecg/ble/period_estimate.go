package ble

import "math"

const (
	blockLength  = 60 * nsPerS
	blockPart    = 5 * nsPerS // a rate that is off by 1 % moves a frame 50 ms meanwhile, as much as the radio does
	maxBlocks    = 10
	blockFits    = 3    // rounds of choosing and fitting
	maxRateError = 0.05 // share of the nominal period beyond which an estimate is rejected
)

// blocks estimates the sample period of a device without a clock from arrival
// times alone. Radio delay is never negative, so only the least delayed frame
// of each minute is used. Which frame that is depends on the period, so blocks
// keeps a candidate for every five seconds and alternates between selecting
// frames and fitting a line.
type blocks struct {
	begin  int64   // arrival that began the block, boot ns; 0: none yet
	part   int64   // arrival that began its part
	best   point   // least delayed frame of the part: clock index and arrival
	least  float64 // that delay, but for a constant
	parts  []point // candidates of the last blocks, oldest first
	ends   []int   // where each of these blocks ends in parts
	chosen []point
}

func (b *blocks) reset() { b.begin, b.parts, b.ends = 0, b.parts[:0], b.ends[:0] }

// arrive records the arrival of sample index, given the period now in use. It
// returns a new estimate whenever a block ends, from the second block on.
func (b *blocks) arrive(index, boot int64, period float64) (estimate float64, ok bool) {
	if b.begin == 0 {
		b.begin = boot
		b.open(index, boot, period)
		return 0, false
	}
	if boot-b.part < blockPart {
		if delay := float64(boot-b.part) - float64(float64(index)*period); delay < b.least {
			b.best, b.least = point{index, boot}, delay
		}
		return 0, false
	}
	b.parts = append(b.parts, b.best)
	b.open(index, boot, period)
	if boot-b.begin < blockLength {
		return 0, false
	}
	b.begin = boot
	b.ends = append(b.ends, len(b.parts))
	if len(b.ends) > maxBlocks {
		gone := b.ends[0]
		b.parts, b.ends = append(b.parts[:0], b.parts[gone:]...), append(b.ends[:0], b.ends[1:]...)
		for i := range b.ends {
			b.ends[i] -= gone
		}
	}
	if len(b.ends) < 2 {
		return 0, false
	}
	return b.fit(), true
}

func (b *blocks) open(index, boot int64, period float64) {
	b.part, b.best, b.least = boot, point{index, boot}, -float64(index)*period
}

func (b *blocks) fit() (period float64) {
	_, _, period = fitLine(b.parts, -farFuture, 0, true)
	for range blockFits {
		b.chosen = b.chosen[:0]
		from := 0
		for _, to := range b.ends {
			b.chosen = append(b.chosen, leastDelayed(b.parts[from:to], period))
			from = to
		}
		_, _, period = fitLine(b.chosen, -farFuture, 0, true)
	}
	return period
}

func leastDelayed(parts []point, period float64) (best point) {
	least := math.Inf(1)
	for _, p := range parts {
		if delay := float64(p.ts-parts[0].ts) - float64(float64(p.index-parts[0].index)*period); delay < least {
			best, least = p, delay
		}
	}
	return best
}
