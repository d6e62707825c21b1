package ble

const (
	nsPerS      = 1_000_000_000
	wallWindow  = 60             // seconds of which the least delay is kept
	wallFree    = 10 * nsPerS    // after an anchor the labels fall freely
	wallSlew    = 500_000        // then they move at most this much a second, ns
	sysStep     = nsPerS / 2     // a larger jump of the system clock is a step
	sysSame     = 50_000_000     // readings of a step agree this well, ns
	sysConfirm  = 3              // readings in a row that make a step
	minLateness = -nsPerS / 4    // a frame before its time: the device's clock jumped
	maxLateness = 2 * nsPerS     // a frame so late that does not continue: likewise
	farFuture   = int64(1) << 62 // later than any time here
)

// wall maps device time to wall time; the result is called a label. Radio delay
// is never negative, so the minimum of (arrival - device time) over the last
// minute best estimates the true offset (Cristian, Distributed Computing
// 3:146-158, 1989).
//
//	label = device time + shift;  shift ─slowly─▶ least delay + (Unix - boot)
type wall struct {
	shift  int64 // label minus device time, ns
	offset int64 // least delay of the last minute: arrival minus device time, boot ns
	sys    int64 // Unix minus boot, ns
	free   int64 // boot time until which shift falls freely
	last   int64 // boot time of the last frame
	set    bool  // there is an anchor
	known  bool  // sys has been read

	least  [wallWindow]int64 // by second of boot time modulo the window
	second [wallWindow]int64 // which second that was
	odd    int               // readings in a row that disagree with sys
	oddSys int64
}

// observeSystemClock records both clocks at an arrival. It returns the size of
// a confirmed step of the system clock, or 0.
func (w *wall) observeSystemClock(at Stamp) int64 {
	now := at.Unix - int64(at.Boot)
	if !w.known {
		w.sys, w.known = now, true
		w.offset = w.shift - now
		return 0
	}
	step := now - w.sys
	if step > -sysStep && step < sysStep {
		w.sys, w.odd = now, 0
		return 0
	}
	// A single outlier may mean that the process was suspended between reading
	// the two clocks.
	if diff := now - w.oddSys; w.odd > 0 && diff > -sysSame && diff < sysSame {
		w.odd++
	} else {
		w.odd = 1
	}
	w.oddSys = now
	if w.odd < sysConfirm {
		return 0
	}
	w.sys, w.odd = now, 0
	w.shift += step
	return step
}

// lateness returns how much later than expected a frame arrived whose last
// sample was taken at dev. ok is false if there is no anchor.
func (w *wall) lateness(at Stamp, dev int64) (r int64, ok bool) {
	offset := w.offset
	if !w.known { // of an earlier process: its labels outlive its boot clock
		offset = w.shift - (at.Unix - int64(at.Boot))
	}
	return int64(at.Boot) - dev - offset, w.set
}

// anchor discards the delay history and maps device time dev to this arrival.
func (w *wall) anchor(at Stamp, dev int64) {
	w.second, w.least = [wallWindow]int64{}, [wallWindow]int64{}
	w.offset, w.set = int64(at.Boot)-dev, true
	w.shift = w.offset + w.sys
	w.free, w.last = int64(at.Boot)+wallFree, int64(at.Boot)
}

// arrive records the arrival of device time dev and slews the labels towards
// the new estimate.
func (w *wall) arrive(at Stamp, dev int64) {
	if !w.set {
		w.anchor(at, dev)
	}
	boot := int64(at.Boot)
	s := boot/nsPerS + 1 // 0 stands for empty
	i, delay := s%wallWindow, boot-dev
	if w.second[i] != s || delay < w.least[i] {
		w.second[i], w.least[i] = s, delay
	}
	least := farFuture
	for j, at := range w.second {
		if at > max(s-wallWindow, 0) && at <= s {
			least = min(least, w.least[j])
		}
	}
	w.offset = least
	target := least + w.sys
	if boot < w.free {
		w.shift = min(w.shift, target)
	} else {
		most := max(boot-w.last, 0) / 1000 * wallSlew / 1_000_000
		w.shift += min(max(target-w.shift, -most), most)
	}
	w.last = max(boot, w.last)
}

// push advances the labels, so that none is used twice. They slew back slowly.
func (w *wall) push(micros int64) {
	w.shift += micros * 1000
	w.free = 0
}

// micros is the label of a device time, Unix microseconds.
func (w *wall) micros(dev int64) int64 { return (dev + w.shift) / 1000 }
