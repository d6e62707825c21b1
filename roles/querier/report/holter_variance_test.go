package report

import (
	"testing"
	"time"

	"statnet/stat"
	"statnet/test/must"
)

// TestTheReportHasTheVarianceOfAllEpochs has nine intervals of 900 ms and then nine of 1,100 ms,
// whose variance is 18 × 100² / 17.
func TestTheReportHasTheVarianceOfAllEpochs(t *testing.T) {
	draw := func(c stat.PatientTrend) string {
		packed, err := PackTrend(c, 10*time.Minute)
		must.OK(t, err)
		text, err := HolterOf(packed.Unpack(), time.Unix(300, 0), time.Unix(900, 0)).Page("p").HTML()
		must.OK(t, err)
		return string(text)
	}
	for rejected, isCautioned := range map[uint64]bool{2: false, 3: true} {
		c := stat.TrendOf("p-1", "gw-1", []stat.Epoch{
			{Number: 1, N: 9, S1: 9 * 900, S2: 9 * 900 * 900, OBS: 10, REJ: rejected},
			{Number: 2, N: 9, S1: 9 * 1100, S2: 9 * 1100 * 1100, OBS: 10},
		})
		must.Equal(t, c.RRVariance, "10588.235294")
		must.Contains(t, draw(c), "RR variance</dt><dd>10\u202f588")
		must.ContainsIf(t, draw(c), "probably understates", isCautioned)
		c.RRVariance = "" // as statnet 0.8 stored it
		must.ContainsIf(t, draw(c), "variance", false)
	}
}
