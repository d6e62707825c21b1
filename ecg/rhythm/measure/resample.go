package measure

// The time grid of the analysis. Sample g is taken at g·Step, in Unix microseconds.
const (
	Hz   = 125
	Step = 1_000_000 / Hz
)

const (
	cell       = Step / 2 // the input is first averaged over cells of this length, µs
	taps       = 24
	maxInput   = 1 << 22 // µV; larger values are clipped
	flatWithin = 2       // µV, less than any amplifier's noise
	flatCells  = Hz      // half a second
)

// lowPass is a symmetric filter at 250 Hz: a sinc with its cut-off at 33 Hz in a Hamming window, in 1/4096.
// It removes mains hum, and makes all input rates look alike.
func lowPass(v *[taps]int32) int32 {
	sum := -1*int64(v[0]+v[23]) + 8*int64(v[1]+v[22]) + 20*int64(v[2]+v[21]) + 24*int64(v[3]+v[20]) +
		-4*int64(v[4]+v[19]) - 70*int64(v[5]+v[18]) - 134*int64(v[6]+v[17]) - 112*int64(v[7]+v[16]) +
		71*int64(v[8]+v[15]) + 409*int64(v[9]+v[14]) + 791*int64(v[10]+v[13]) + 1046*int64(v[11]+v[12])
	return int32((sum + 2048) >> 12)
}

// resampler moves samples with arbitrary times onto the grid.
//
//	input ▸ linear interpolation ▸ mean of each 4 ms ▸ low-pass ▸ every second one ▸ buffer
type resampler struct {
	running   bool
	at, value int64 // of the last input
	cell      int64 // number of the cell being filled
	area      int64 // twice the integral over it so far
	first     int64 // the first grid sample of this stretch

	cells  [taps]int32 // the means of the last ones, oldest first
	output int32       // the last one

	level, flat int32 // the signal has stayed at level for flat cells
}

func (r *resampler) start(at, value int64) {
	*r = resampler{running: true, at: at, value: value, cell: floorDiv(at, cell), first: floorDiv(at, Step), output: int32(value)}
	r.area = 2 * value * (at - r.cell*cell)
	for i := range r.cells {
		r.cells[i] = int32(value)
	}
}

// clip limits an input.
func clip(microvolts int32) int64 { return clamp(int64(microvolts), -maxInput, maxInput) }

// cellBlock holds the means of the last taps cells, and behind them those of new ones.
type cellBlock [taps + 72]int32

// put takes one or more of the inputs, and returns how many. Each must follow the last within
// longestStep.
func (r *resampler) put(at []int64, microvolts []int32, out *buffer) (taken int) {
	var cells cellBlock
	const room = int64(len(cells)-taps) * cell
	const _ = uint(room - longestStep) // the first input always fits
	for taken = len(at); at[taken-1]-r.at > room; {
		taken /= 2
	}
	copy(cells[:], r.cells[:])
	r.filter(cells[:r.average(&cells, at[:taken], microvolts)], out)
	return taken
}

// average appends the mean of each cell that the inputs complete, and returns where the means end.
func (r *resampler) average(cells *cellBlock, times []int64, microvolts []int32) (end int) {
	end, microvolts = taps, microvolts[:len(times)]
	last, level, area, edge := r.at, r.value, r.area, (r.cell+1)*cell
	for i, at := range times {
		value := clip(microvolts[i])
		for ; edge <= at; edge += cell {
			there := level + (value-level)*(edge-last)/(at-last)
			cells[end] = int32((area + (level+there)*(edge-last)) / (2 * cell))
			last, level, area, end = edge, there, 0, end+1
		}
		last, level, area = at, value, area+(level+value)*(at-last)
	}
	r.at, r.value, r.area = last, level, area
	return end
}

// filter takes the means of the last taps cells and of those that have just ended.
func (r *resampler) filter(cells []int32, out *buffer) {
	level, flat := r.level, r.flat
	middle := r.cell - taps/2
	for ; len(cells) > taps; cells = cells[1:] {
		mean := cells[taps]
		if flat = min(flat+1, flatCells); abs(mean-level) > flatWithin {
			level, flat = mean, 0
		}
		if middle++; middle&1 == 0 && middle>>1 >= r.first {
			r.emit((*[taps]int32)(cells[1:]), middle>>1, flat == flatCells, out)
		}
	}
	r.cells, r.level, r.flat, r.cell = [taps]int32(cells), level, flat, middle+taps/2
}

// emit stores the grid sample in the middle of some cells.
func (r *resampler) emit(cells *[taps]int32, sample int64, flat bool, out *buffer) {
	low := lowPass(cells)
	change := clamp(low-r.output, -maxChange, maxChange)
	r.output += change
	removed := abs(cells[taps/2] - low)
	out.set(sample, int16(change), removed, max(removed, abs(cells[taps/2-1]-low)), flat)
}
