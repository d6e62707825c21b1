package measure

import (
	"fmt"
	"hash/crc32"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"statnet/ecg"
	"statnet/test/must"
)

// windowsOf returns a digest of each window of samples that come in blocks, with a beat every 100 samples.
func windowsOf(at []int64, microvolts []int32, size int, release bool) (digests []string) {
	s := NewStream(100_000, func(w *Window) {
		digest := crc32.NewIEEE()
		for i := range Seconds {
			fmt.Fprint(digest, w.Raw[i*Hz], w.Signal[i*Hz+1])
		}
		fmt.Fprint(digest, w.Seconds, w.Beats)
		digests = append(digests, fmt.Sprint(w.Epoch, w.Holes, digest.Sum32()))
		if release {
			w.Release()
		}
	})
	for from := 0; from < len(at); from += 100 {
		for i := from; i < from+100; i += size {
			s.PutAll(at[i:i+size], microvolts[i:i+size])
		}
		s.Beat(ecg.Beat{At: at[from]})
	}
	s.Flush(math.MaxInt64)
	return digests
}

func TestNeitherBlocksNorReusedMemoryChangeAWindow(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	at, microvolts := make([]int64, 40_000), make([]int32, 40_000)
	now := 200 * second
	for i := range at {
		switch now += 9_000 + random.Int64N(2_000); {
		case i%5000 == 1234:
			now += 5 * second
		case i%5000 == 2345:
			now -= second / 10
		case i%5000 > 4900: // the longest step that is no gap
			now += 59_000
		}
		at[i], microvolts[i] = now, random.Int32N(2000)
	}
	want := windowsOf(at, microvolts, 1, false)
	must.Equal(t, len(want), 3)
	must.Equal(t, windowsOf(at, microvolts, 100, false), want)
	must.Equal(t, windowsOf(at, microvolts, 20, true), want)
}

func TestAutocorrelationEqualsItsDefinition(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for _, sample := range []func(i int) int32{
		func(int) int32 { return maxAmplitude },
		func(i int) int32 { return maxAmplitude * int32(1-i/40%2*2) },
		func(int) int32 { return random.Int32N(2*maxAmplitude) - maxAmplitude },
	} {
		var v [Hz + 2*margin]int32
		for i := range v {
			v[i] = sample(i)
		}
		smooth := func(i int) int64 { return int64(v[i-1]+2*v[i]+v[i+1]) >> 2 }
		var got, want autocorrelation
		for lag := range lags {
			for i := margin + lags; i < margin+lags+Hz; i += 2 {
				want.product[lag] += smooth(i) * smooth(i-2*lag)
				want.energy[lag] += smooth(i-2*lag) * smooth(i-2*lag)
			}
		}
		got.measure(&v)
		must.Equal(t, got == want, true)
	}
}

func TestRanksNearEqualThoseOfSorting(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for n := range 25 {
		w, sizes := Window{Beats: make([]Beat, n)}, make([]int32, n)
		for i := range n {
			sizes[i] = random.Int32N(10)
			w.Beats[i].Size = sizes[i]
		}
		for i, got := range w.ranksNear(8, 20, func(b *Beat) int32 { return b.Size }) {
			near := slices.Sorted(slices.Values(sizes[max(i-8, 0):min(i+9, n)]))
			must.Equal(t, got, near[len(near)*20/100])
		}
	}
}
