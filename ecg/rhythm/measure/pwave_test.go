package measure

import (
	"testing"

	"statnet/test/must"
)

func TestABentBaselineIsNoPWaveBeforeOrAfterARestart(t *testing.T) {
	for _, hasP := range []bool{false, true} {
		var v waveform
		baseline := v.part(pFrom-1, pTo+1)
		for i := range baseline {
			baseline[i] = int32(i * i / 4)
		}
		copy(v.part(-1, 2), []int32{500, 1000, 500})
		if hasP {
			for i, microvolts := range []int32{10, 25, 40, 50, 40, 25, 10} {
				baseline[10+i] += microvolts
			}
		}
		dominant := Template{shape: newShape(v), rr: Hz}
		must.Equal(t, dominant.HasPWave(), hasP)
		resumed, err := DecodeTemplate(dominant.Encode())
		must.OK(t, err)
		must.Equal(t, resumed.HasPWave(), hasP)
	}
}
