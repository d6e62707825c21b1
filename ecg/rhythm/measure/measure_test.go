package measure

import (
	"encoding/binary"
	"hash/crc32"
	"math"
	"slices"
	"testing"

	"statnet/test/must"
)

func TestFixedPointAgreesWithFloatingPoint(t *testing.T) {
	for x := int64(1); x < math.MaxInt64/2; x += x/7 + 1 {
		if got, want := float64(ln(x))/One, math.Log(float64(x)); math.Abs(got-want) > 0.005 {
			t.Errorf("ln(%d) = %.4f, want %.4f", x, got, want)
		}
		if r := sqrt(x); r*r > x || (r+1)*(r+1) <= x {
			t.Errorf("sqrt(%d) = %d", x, r)
		}
	}
}

// sine returns the window of 20 s of a sine wave of 1 mV, and the position of its middle.
func sine(rate int64, hz float64) (w *Window, middle int) {
	s := NewStream(1000*rate, func(got *Window) { w = got })
	for i := range 20 * rate {
		s.Put(i*second/rate, int32(1000*math.Sin(2*math.Pi*hz*float64(i)/float64(rate))))
	}
	s.Flush(math.MaxInt64)
	return w, (Before + 10) * Hz
}

func TestTheFiltersPassTheQRSBandWithoutDelay(t *testing.T) {
	for _, rate := range []int64{130, 250, 360, 1000, 2000} {
		for hz, gain := range map[float64]float64{0.1: 0, 4: 1, 10: 1, 50: 0, 60: 0} {
			w, middle := sine(rate, hz)
			for i := middle; i < middle+3*Hz; i++ {
				if want := gain * 1000 * math.Sin(2*math.Pi*hz*float64(w.Time(i))/1e6); math.Abs(float64(w.Signal[i])-want) > 30 {
					t.Errorf("%g Hz sampled at %d Hz: got %d µV, want %.0f", hz, rate, w.Signal[i], want)
					break
				}
			}
		}
	}
}

func TestThePeriodIsTheFundamental(t *testing.T) {
	for _, rate := range []float64{100, 137, 180, 243, 330, 450} {
		w, middle := sine(250, rate/60)
		if got := 60 * Hz * One / float64(w.Seconds[middle/Hz].Period); math.Abs(got-rate) > rate/100 {
			t.Errorf("got %.1f/min, want %g", got, rate)
		}
	}
}

// FuzzDecodeTemplate gives the bytes a valid checksum, so that they reach the measurements.
func FuzzDecodeTemplate(f *testing.F) {
	f.Add([]byte{0})
	f.Add([]byte{0x7f, 0xff, 0x80, 0})
	f.Fuzz(func(t *testing.T, pattern []byte) {
		b := append([]byte{templateVersion}, slices.Repeat(append(pattern, 0, 0), templateSize)...)[:templateSize-4]
		first, err := DecodeTemplate(binary.BigEndian.AppendUint32(b, crc32.ChecksumIEEE(b)))
		must.OK(t, err)
		if again, err := DecodeTemplate(first.Encode()); err != nil || again != first {
			t.Errorf("got %v, %v after encoding, want %v", again, err, first)
		}
	})
}
