package notify

import (
	"fmt"
	"testing"

	"statnet/roles/node/health"
)

func TestALaggingServerIsReportedUnlessItGains(t *testing.T) {
	const fault = " There is a fault of server s2. Tell the operator."
	for name, tt := range map[string]struct {
		lag  func(minutes uint64) uint64
		want []string
	}{
		"it stays behind":       {func(uint64) uint64 { return 3 }, []string{"02:15" + fault}},
		"it falls behind":       {func(m uint64) uint64 { return 3 + m }, []string{"02:15" + fault}},
		"it only keeps pace":    {func(m uint64) uint64 { return 900 - m%2 }, []string{"02:16" + fault}},
		"it gains":              {func(m uint64) uint64 { return 900 - m }, nil},
		"it gains in bursts":    {func(m uint64) uint64 { return 900 + m - m/3*20 }, nil},
		"it stops gaining":      {func(m uint64) uint64 { return 900 - min(m, 20) }, []string{"02:23" + fault}},
		"it gains from 2:10 on": {func(m uint64) uint64 { return min(1+100*m, 1000-m) }, nil},
	} {
		t.Run(name, func(t *testing.T) {
			h := newHome(t, outageAfter)
			h.runUntil("2:00")
			for m := range uint64(30) {
				h.others = []health.Node{{Path: "server/s2", Role: "server", Health: "lags behind the verifiers", Lag: tt.lag(m)}}
				h.runUntil(fmt.Sprintf("2:%02d", m+1))
				if m == 17 {
					h.restart()
				}
			}
			h.expect(tt.want...)
		})
	}
}
