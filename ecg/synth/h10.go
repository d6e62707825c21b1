package synth

// h10Start is the signal of a Polar H10 after its start command, without the ECG: sample numbers at 130 Hz and microvolts,
// with straight lines between them. The points were measured from the capture of software 3.3.1 in fstanis/polar-h10-web.
var h10Start = [][2]int64{{0, -1000}, {2, -5900}, {5, -5300}, {20, 1000}, {40, 5600}, {70, 7300}, {130, 4900}, {200, 2100}, {260, 900}, {400, 200}, {520, 0}}

// H10Settling returns the microvolts that the filters of a Polar H10 add to a sample, which counts from the start command.
func H10Settling(sample int64) int32 {
	for i, to := range h10Start[1:] {
		if from := h10Start[i]; sample < to[0] {
			return int32(from[1] + (to[1]-from[1])*(sample-from[0])/(to[0]-from[0]))
		}
	}
	return 0
}
