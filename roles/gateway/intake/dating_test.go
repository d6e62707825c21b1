package intake

import (
	"testing"
	"time"

	"statnet/test/must"
)

func TestWhereAStudyPlacesARecording(t *testing.T) {
	const day = 24 * time.Hour
	at := func(text string) time.Time {
		parsed, err := time.Parse("2006-01-02 15:04", text)
		must.OK(t, err)
		return parsed
	}
	epoch := func(text string) int64 { return at(text).UnixMicro() / microsPerEpoch }
	room := Room{Earliest: epoch("2026-11-14 12:00"), Preferred: epoch("2026-11-15 12:00"), Passed: epoch("2026-11-20 11:00")}
	for name, c := range map[string]struct {
		start  time.Time
		length time.Duration
		want   string
	}{
		"an old morning":            {at("2019-03-14 09:00"), day, "2026-11-16 09:00"},
		"an old afternoon":          {at("2024-07-01 14:33"), day, "2026-11-15 14:30"},
		"the first safe time":       {at("2019-03-14 12:00"), day, "2026-11-15 12:00"},
		"a recent one":              {at("2026-11-18 08:00"), day, "2026-11-18 08:00"},
		"one that is still running": {at("2026-11-20 08:00"), day, "2026-11-20 08:00"},
		"undated":                   {time.Time{}, day, "2026-11-15 12:00"},
		"undated, of five days":     {time.Time{}, 5 * day, "2026-11-15 11:00"},
		"five days":                 {at("2019-03-14 09:00"), 5 * day, "2026-11-15 09:00"},
		"two weeks":                 {at("2019-03-14 13:00"), 14 * day, "2026-11-14 13:00"},
	} {
		if got := room.place(c.start, c.length); got != epoch(c.want) {
			t.Errorf("%s: begins at %s, want %s", name, time.UnixMicro(got*microsPerEpoch).UTC(), c.want)
		}
	}
}
