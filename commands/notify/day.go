package notify

import (
	"fmt"
	"strings"
	"time"

	"statnet/ecg/event"
	"statnet/internal/cli"
	"statnet/roles/node/health"
)

const (
	// awayLimit is how long a resident may be out of range by day.
	awayLimit = 2 * time.Hour

	// linkedRounds is in how many rounds a link must be up without heartbeats to end an absence. The first heartbeat
	// of a resident who has returned is reported up to four minutes after her link.
	linkedRounds = int(health.Silence / time.Minute)
)

// dayHours are the hours of --day, as times on a clock. The zero value has none.
type dayHours struct{ from, until time.Duration }

// parseDayHours reads hours such as 07:00-20:00.
func parseDayHours(text string) (dayHours, error) {
	first, second, _ := strings.Cut(text, "-")
	from, isFrom := parseClock(first)
	until, isUntil := parseClock(second)
	switch {
	case !isFrom || !isUntil:
		return dayHours{}, cli.Usagef(help, "--day %s: must be two times of day, e.g. 07:00-20:00", text)
	case until <= from:
		return dayHours{}, cli.Usagef(help, "--day %s: must begin before it ends, within one day, e.g. 07:00-20:00", text)
	}
	return dayHours{from, until}, nil
}

func parseClock(text string) (sinceMidnight time.Duration, ok bool) {
	if text == "24:00" {
		return 24 * time.Hour, true
	}
	t, err := time.Parse("15:04", text)
	return clockOf(t), err == nil
}

// clockOf returns what a clock in the zone of t shows. On the days on which summer time changes, that is not the time since midnight.
func clockOf(t time.Time) time.Duration {
	return time.Duration(t.Hour())*time.Hour + time.Duration(t.Minute())*time.Minute
}

func (d dayHours) isSet() bool { return d != dayHours{} }

func (d dayHours) contains(t time.Time) bool { return d.from <= clockOf(t) && clockOf(t) < d.until }

// hasEnded reports whether the hours have ended since the last round.
func (d dayHours) hasEnded(last, now time.Time) bool {
	return !last.IsZero() && d.contains(last.In(now.Location())) && !d.contains(now)
}

// retellAbsences makes the next notice name all who are away, because the night staff take it for the whole list.
func retellAbsences(problems map[string]*problem) {
	for _, p := range problems {
		p.Told = p.Told && !p.isOutOfReach
	}
}

// describe returns the hours with the zone of a time, as in "07:00 to 20:00 CET".
func (d dayHours) describe(now time.Time) string {
	clock := func(x time.Duration) string { return fmt.Sprintf("%02d:%02d", x/time.Hour, x%time.Hour/time.Minute) }
	return clock(d.from) + " to " + clock(d.until) + now.Format(" MST")
}

// summarise returns the sentence of the daily notice, by which staff can notice a wrong time zone.
func (d dayHours) summarise(now time.Time) []string {
	if !d.isSet() {
		return nil
	}
	return []string{"From " + d.describe(now) + ", a resident may be out of range for " + event.FormatDuration(awayLimit) + "."}
}

// excuses reports whether a problem is an absence that may still last.
func (d dayHours) excuses(p *problem, now time.Time) bool {
	began := earliest(p.Since, p.Unrecorded).In(now.Location())
	isByDay := d.contains(began) && d.contains(now)
	return p.Away && isByDay && now.Sub(began) < awayLimit
}

// continueAbsence takes over from the last round whether a silence began with the link down.
func (p *problem) continueAbsence(known *problem) {
	p.Away, p.Linked = known.Away, known.Linked
	if p.Away && !p.isOutOfReach {
		p.Linked++
		p.Away = p.Linked < linkedRounds
	}
}
