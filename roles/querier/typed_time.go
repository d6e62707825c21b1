package querier

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// when is a time, or a stretch of time, as people say it:
//
//	when   = "now" | length ["ago"] | [day] [clock]
//	length = number unit … | "a" unit | "last" number unit; numbers up to twelve also as words
//	day    = "today" | "yesterday" | ["last"] weekday | "last" ("week" | "month") | date
//	date   = number month [year], in any order | 2026-12-24 | 24.12.2026 | 24/12/2026
//	clock  = 8:00 | 8:00:30 | 8 am | 8:30 pm | "noon" | "midnight"
//
// What could lie ahead lies back: 8:00 is that of yesterday until it is 8:00, and 31
// December that of last year. Days are those of the reader's calendar, of 23 to 25 hours.
type when struct {
	from, to time.Time // half open; a time of day has no length
	length   bool      // "3 days": back from now, whatever the calendar says
	clock    bool      // "8:00", whose day was not said
}

// unclear says why a text is no time, or which two it could be, and what would work.
type unclear string

func (u unclear) Error() string { return string(u) }

func unclearf(format string, args ...any) unclear { return unclear(fmt.Sprintf(format, args...)) }

const (
	noTime   unclear = "must be a time or how long ago, e.g. yesterday 8:00, 2026-11-20 or 24h"
	noLength unclear = "must be positive, e.g. 24h"
)

func whenTyped(text string, now time.Time) (when, error) {
	text = strings.Join(strings.Fields(text), " ")
	if t, err := time.Parse(time.RFC3339, strings.ToUpper(text)); err == nil {
		return when{from: t, to: t}, nil
	}
	w, err := phraseTyped(text, now)
	if errors.Is(err, noTime) {
		w = when{to: now, length: true}
		w.from, err = lengthTyped(text, now)
	}
	return w, err
}

var (
	commas     = regexp.MustCompile(`(\d)t(\d)|, ?`) // 2026-12-24T08:00
	halfDay    = regexp.MustCompile(`(\d) ?([ap])\.?m\b\.?`)
	dated      = regexp.MustCompile(`^(\d+)([-./])(\d+)[-./](\d+)$`)
	numbered   = regexp.MustCompile(`^(\d{1,2})(?:st|nd|rd|th|\.)?$`)
	weekdays   = strings.Fields("sunday monday tuesday wednesday thursday friday saturday")
	monthNames = strings.Fields("january february march april may june july august september october november december")
)

// index finds a name by its first three letters or more; -1 if there is none.
func index(names []string, word string) int {
	return slices.IndexFunc(names, func(name string) bool { return len(word) >= 3 && strings.HasPrefix(name, word) })
}

func phraseTyped(text string, now time.Time) (when, error) {
	var words []string // of the day
	var clock string
	text = halfDay.ReplaceAllString(strings.ToLower(text), "${1}${2}m")
	for _, word := range strings.Fields(commas.ReplaceAllString(text, "$1 $2")) {
		_, isClock := clockTyped(word)
		switch {
		case slices.Contains([]string{"at", "on", "of", "the"}, word):
		case word == "utc":
			now = now.UTC()
		case isClock && clock == "":
			clock = word
		default:
			words = append(words, word)
		}
	}
	day := strings.Join(words, " ")
	switch {
	case day == "" && clock == "":
		return when{}, noTime
	case day == "now" && clock == "":
		return when{from: now, to: now}, nil
	case slices.Contains(words, "night"):
		return when{}, unclearf("has no hours of its own, e.g. from yesterday 20:00 to %s", map[bool]string{true: "now", false: "8:00"}[now.Hour() < 8])
	}
	first, next, err := daysTyped(day, time.Date(now.Year(), now.Month(), now.Day(), 0, 0, 0, 0, time.UTC))
	if err != nil {
		return when{}, err
	}
	if clock != "" {
		return at(day, clock, first, next, now)
	}
	return when{from: shown(first, now.Location())[0], to: shown(next, now.Location())[0]}, nil
}

// daysTyped are the first day and the one after the last. Days are midnights in UTC here,
// wherever they are meant.
func daysTyped(day string, today time.Time) (first, next time.Time, err error) {
	switch {
	case day == "", day == "today":
		first = today
	case day == "yesterday":
		first = today.AddDate(0, 0, -1)
	case day == "last week":
		monday := today.AddDate(0, 0, -(int(today.Weekday())+6)%7)
		return monday.AddDate(0, 0, -7), monday, nil
	case day == "last month":
		next = today.AddDate(0, 0, 1-today.Day())
		return next.AddDate(0, -1, 0), next, nil
	case index(weekdays, strings.TrimPrefix(day, "last ")) >= 0:
		name, last := strings.CutPrefix(day, "last ")
		back := (int(today.Weekday()) - index(weekdays, name) + 7) % 7
		if back == 0 && !last {
			return first, next, unclearf("is today or a week ago, e.g. today or last %s", today.Weekday())
		}
		first = today.AddDate(0, 0, -cmp.Or(back, 7))
	default:
		first, err = dateTyped(strings.Fields(day), today)
	}
	return first, first.AddDate(0, 0, 1), err
}

// dateTyped is a day of the calendar, with its weekday or without; without a year, the last one.
func dateTyped(words []string, today time.Time) (time.Time, error) {
	if i := slices.IndexFunc(words, dated.MatchString); i >= 0 {
		m := dated.FindStringSubmatch(words[i])
		date, err := numbersTyped(m[1], m[2], m[3], m[4])
		if err != nil {
			return today, err
		}
		words = slices.Replace(words, i, i+1, date...)
	}
	said := map[string]int{}
	for _, word := range words {
		kind, value := partOfDate(word)
		if _, twice := said[kind]; twice || kind == "" {
			return today, noTime
		}
		said[kind] = value
	}
	newest, withYear := said["year"]
	oldest, month := newest, time.Month(said["month"])
	if _, ok := said["day"]; !ok || month == 0 {
		return today, noTime
	}
	if !withYear {
		newest, oldest = today.Year(), today.Year()-8 // 29 February comes every 4 or 8 years
	}
	for year := newest; year >= oldest; year-- {
		d := time.Date(year, month, said["day"], 0, 0, 0, 0, time.UTC)
		if d.Day() != said["day"] || !withYear && d.After(today) {
			continue
		}
		if weekday, ok := said["weekday"]; ok && weekday != int(d.Weekday()) {
			return d, unclearf("is a %s, e.g. %s", d.Weekday(), d.Format("2 January 2006"))
		}
		return d, nil
	}
	return today, unclearf("is no day of the calendar, e.g. 1 %s", month)
}

// partOfDate reads a word as a day, weekday, month or year; kind is empty for any other.
func partOfDate(word string) (kind string, value int) {
	if m := numbered.FindStringSubmatch(word); m != nil {
		value, _ = strconv.Atoi(m[1])
		return "day", value
	}
	if i := index(weekdays, word); i >= 0 {
		return "weekday", i
	}
	if i := index(monthNames, strings.TrimSuffix(word, ".")); i >= 0 {
		return "month", i + 1
	}
	if year, err := strconv.ParseUint(word, 10, 16); err == nil && len(word) == 4 {
		return "year", int(year)
	}
	return "", 0
}

// numbersTyped are the words of a date of numbers. With points the day comes first; with strokes
// it does for some people, and the month for others.
func numbersTyped(day, separator, month, year string) ([]string, error) {
	inOrder := separator == "."
	if len(day) == 4 {
		day, year, inOrder = year, day, true
	}
	first, _ := strconv.Atoi(day)
	second, _ := strconv.Atoi(month)
	if !inOrder && first <= 12 && first > 0 && first != second {
		if second <= 12 && second > 0 {
			return nil, unclearf("is %d %s or %d %s, e.g. %s-%02[3]d-%02[1]d", first, time.Month(second), second, time.Month(first), year)
		}
		day, second = month, first
	}
	if second < 1 || second > 12 {
		return nil, noTime
	}
	return []string{day, monthNames[second-1], year}, nil
}

// clockTyped is a time of day, since midnight.
func clockTyped(word string) (since time.Duration, ok bool) {
	word = cmp.Or(map[string]string{"noon": "12:00", "midnight": "0:00"}[word], word)
	for _, layout := range []string{"15:04", "15:04:05", "3pm", "3:04pm"} {
		if clock, err := time.Parse(layout, word); err == nil {
			return clock.Sub(clock.Truncate(24 * time.Hour)), true
		}
	}
	return 0, false
}

// at is a time of day; of the last day that has had it, if none was said.
func at(day, clock string, first, next, now time.Time) (when, error) {
	if next.Sub(first) != 24*time.Hour {
		return when{}, noTime
	}
	if clock == "midnight" && day != "" {
		return when{}, unclearf("is where that day begins or where it ends, e.g. %s 0:00 or %s 0:00", first.Format("2 Jan 2006"), next.Format("2 Jan 2006"))
	}
	since, _ := clockTyped(clock)
	times := shown(first.Add(since), now.Location())
	if day == "" && times[0].After(now) {
		times = shown(first.Add(since).AddDate(0, 0, -1), now.Location())
	}
	if inFull := strings.Contains(day, strconv.Itoa(first.Year())); len(times) > 1 && !inFull { // in full it is the first, as scripts have it
		return when{}, unclearf("came twice, as clocks went back, e.g. %s or %s", times[0].Format(time.RFC3339), times[1].Format(time.RFC3339))
	}
	return when{from: times[0], to: times[0], clock: day == ""}, nil
}

// shown are the times at which clocks in a zone show what wall, in UTC, says: two in the
// hour that comes twice. Where clocks leave it out it is one, later by what they leave out.
func shown(wall time.Time, zone *time.Location) []time.Time {
	by := func(near time.Duration) (t time.Time, right bool) { // by the offset of the day before or after
		_, offset := wall.Add(near).In(zone).Zone()
		t = wall.Add(-time.Duration(offset) * time.Second).In(zone)
		_, there := t.Zone()
		return t, there == offset
	}
	first, right := by(-24 * time.Hour)
	second, also := by(24 * time.Hour)
	switch {
	case right && also && !first.Equal(second):
		return []time.Time{first, second}
	case also && !right:
		return []time.Time{second}
	}
	return []time.Time{first}
}
