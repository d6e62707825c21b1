package health

import (
	"strings"
	"testing"
	"time"

	"statnet/test/must"
)

func TestStatusNamesAWrongClockOfThisMachine(t *testing.T) {
	noon := time.Date(2026, 11, 20, 12, 0, 0, 0, time.UTC)
	for lead, want := range map[time.Duration]string{
		10 * time.Minute: "10 min ahead of", -10 * time.Minute: "10 min behind", 121 * time.Second: "2 min ahead of", 2 * time.Minute: "", -2 * time.Minute: "",
	} {
		a := response{received: noon.Add(lead)}
		a.Role, a.ClockMS = "verifier", noon.UnixMilli()
		c := &Cluster{Nodes: runningExcept()}
		c.markWrongClocks(map[string]response{"verifier/v1": a})
		must.ContainsIf(t, strings.Join(c.notes(), "\n"), "WARNING: this computer's clock is "+want, want != "")
	}
}
