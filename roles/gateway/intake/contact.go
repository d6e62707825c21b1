package intake

import (
	"slices"
	"time"

	"statnet/ecg/ble"
)

// Peak-to-peak amplitudes in nanovolts.
const (
	minNoiseNV = 5_000     // of an electrode on the skin
	minRailNV  = 2_000_000 // between the limits of an amplifier
)

// contactCheck decides whether a patch is off the skin. Metrics publish the result, so it must not
// depend on the heart. It therefore cannot use the detector's lead-off, which asystole triggers too.
// The zero value assumes contact.
type contactCheck struct {
	reportedOff bool    // by the device's contact sensor
	leadOff     bool    // in the last complete second of ECG
	second      []int32 // the samples since then
}

func (c *contactCheck) isOffSkin() bool { return c.reportedOff || c.leadOff }

// addSamples takes the samples of a frame, in which those that the device marks as invalid are 0.
func (c *contactCheck) addSamples(counts []int32, p *ble.Profile) {
	if c.second = append(c.second, counts...); len(c.second) >= p.RateHz {
		c.leadOff, c.second = isConstantOrSaturated(c.second, p.Frame.Samples.NV), c.second[:0]
	}
}

// isConstantOrSaturated reports whether the samples lack even noise, or most are clipped.
// nv is the size of a count in nanovolts.
func isConstantOrSaturated(counts []int32, nv int64) bool {
	low, high, clipped := slices.Min(counts), slices.Max(counts), 0
	for _, c := range counts {
		if c == low || c == high {
			clipped++
		}
	}
	amplitude := (int64(high) - int64(low)) * nv
	return amplitude < minNoiseNV || amplitude >= minRailNV && 4*clipped > 3*len(counts)
}

// noteData records that the patch has just sent data, and whether it is off the skin.
func (r *reception) noteData() {
	s := r.source
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lastData, s.status.OffSkin = time.Now(), r.contact.isOffSkin()
}
