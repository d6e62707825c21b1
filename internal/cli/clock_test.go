package cli

import (
	"testing"
	"time"
	_ "time/tzdata" // the machine may have no zones

	"statnet/test/must"
)

func TestOnlyARepeatedTimeHasItsZone(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	must.OK(t, err)
	for utc, want := range map[string]string{
		"2026-10-24T23:59:59Z": "01:59", "2026-10-25T00:00:00Z": "02:00 CEST", "2026-10-25T00:59:59Z": "02:59 CEST",
		"2026-10-25T01:00:00Z": "02:00 CET", "2026-10-25T01:59:59Z": "02:59 CET", "2026-10-25T02:00:00Z": "03:00",
		"2026-03-29T00:59:59Z": "01:59", "2026-03-29T01:00:00Z": "03:00",
	} {
		at, err := time.Parse(time.RFC3339, utc)
		must.OK(t, err)
		must.Equal(t, FormatClock(at.In(berlin), "15:04"), want)
		must.Equal(t, FormatClock(at, "15:04"), utc[11:16])
	}
}
