package intake

import (
	"testing"
	"time"

	"statnet/store"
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

	run := func(from, to string) store.Run { return store.Run{From: epoch(from), To: epoch(to)} }
	kept, pilot := run("2023-05-17 09:00", "2023-05-17 10:00"), run("2026-10-30 05:00", "2026-11-06 06:00")
	for name, c := range map[string]struct {
		kept, demanded store.Run
		start          time.Time
		want           string
	}{
		"beside kept dates":           {kept, store.Run{}, at("2023-02-01 11:00"), "2023-02-01 11:00"},
		"too early for kept dates":    {kept, store.Run{}, at("2019-03-14 11:00"), "2023-05-17 11:00"},
		"too late for kept dates":     {kept, store.Run{}, at("2026-11-18 08:00"), "2023-05-18 08:00"},
		"undated, beside kept dates":  {kept, store.Run{}, time.Time{}, "2023-05-17 09:00"},
		"old, after a pilot":          {store.Run{}, pilot, at("2019-03-14 09:00"), "2026-11-05 09:00"},
		"recent, after a pilot":       {store.Run{}, pilot, at("2026-11-18 04:00"), "2026-11-06 04:00"},
		"undated, after a pilot":      {store.Run{}, pilot, time.Time{}, "2026-11-06 05:00"},
		"before a pilot's kept dates": {kept, kept, at("2023-02-01 09:00"), "2023-05-17 09:00"},
		"at another time of day":      {kept, kept, at("2023-02-01 11:00"), "2023-02-01 11:00"},
	} {
		room.Kept, room.Demanded = c.kept, c.demanded
		if got := room.place(c.start, time.Hour); got != epoch(c.want) {
			t.Errorf("%s: begins at %s, want %s", name, time.UnixMicro(got*microsPerEpoch).UTC(), c.want)
		}
	}
}
