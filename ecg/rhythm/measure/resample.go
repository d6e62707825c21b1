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

	cells  [2 * taps]int32 // a ring, stored twice so that the last taps cells are contiguous
	oldest int
	output int32 // the last one

	level, flat int32 // the signal has stayed at level for flat cells
}

func (r *resampler) start(at, value int64) {
	*r = resampler{running: true, at: at, value: value, cell: floorDiv(at, cell), first: floorDiv(at, Step), output: int32(value)}
	r.area = 2 * value * (at - r.cell*cell)
	for i := range r.cells {
		r.cells[i] = int32(value)
	}
}

// put takes an input that is later than the last one.
func (r *resampler) put(at, value int64, out *buffer) {
	for edge := (r.cell + 1) * cell; edge <= at; edge += cell {
		there := r.value + (value-r.value)*(edge-r.at)/(at-r.at)
		r.filter(int32((r.area+(r.value+there)*(edge-r.at))/(2*cell)), out)
		r.at, r.value, r.area = edge, there, 0
		r.cell++
	}
	r.area += (r.value + value) * (at - r.at)
	r.at, r.value = at, value
}

// filter takes the mean of the cell that has just ended.
func (r *resampler) filter(mean int32, out *buffer) {
	r.cells[r.oldest], r.cells[r.oldest+taps] = mean, mean
	if r.oldest++; r.oldest == taps {
		r.oldest = 0
	}
	if r.flat = min(r.flat+1, flatCells); abs(mean-r.level) > flatWithin {
		r.level, r.flat = mean, 0
	}
	middle := r.cell + 1 - taps/2
	if middle&1 != 0 || middle>>1 < r.first {
		return
	}
	cells := (*[taps]int32)(r.cells[r.oldest:])
	low := lowPass(cells)
	change := clamp(low-r.output, -maxChange, maxChange)
	r.output += change
	removed := abs(cells[taps/2] - low)
	out.set(middle>>1, int16(change), removed, max(removed, abs(cells[taps/2-1]-low)), r.flat == flatCells)
}
