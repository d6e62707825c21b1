package names

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// dateLayouts are the ways to write a date of birth, after [normaliseDate].
var dateLayouts = []string{"2006 1 2", "20060102", "2.1.2006", "2 1 2006", "1 2 2006", "2 Jan 2006", "Jan 2 2006", "2006 Jan 2", "2006.1.2",
	"2.1.06", "2 1 06", "1 2 06", "2 Jan 06", "Jan 2 06"}

var (
	timeOfDay = regexp.MustCompile(`(?i)(,? |T)\d\d?:\d\d(:\d\d([.,]\d+)?)? ?([AP]M|Z|UTC|[+-]\d\d:?\d\d)?$`)
	dayNumber = regexp.MustCompile(`^(\d{4,5})([.,]0+)?$`)
	monthName = regexp.MustCompile(`\.? ?(\pL{3})\pL*\.?`)
	// germanMonths holds the abbreviations that differ from the English ones.
	germanMonths = strings.NewReplacer("jän", "jan", "mär", "mar", "mrz", "mar", "mai", "may", "okt", "oct", "dez", "dec")
	dateSpacing  = strings.NewReplacer(". ", ".", "/", " ", "-", " ", ",", " ")
)

// normaliseDate drops the time of day, abbreviates the month in English, and leaves only blanks or
// full stops between the parts.
func normaliseDate(text string) string {
	text = strings.ToLower(timeOfDay.ReplaceAllString(strings.TrimPrefix(text, "'"), ""))
	text = germanMonths.Replace(monthName.ReplaceAllString(text, " $1 "))
	return strings.Join(strings.Fields(dateSpacing.Replace(text)), " ")
}

// parseBirthDates returns every date that a text may mean.
func parseBirthDates(text string) (dates []time.Time) {
	if m := dayNumber.FindStringSubmatch(text); m != nil {
		// A spreadsheet saves an unformatted date as the days since 30 December 1899. A small number is a year.
		if days, _ := strconv.Atoi(m[1]); days > 2200 {
			return []time.Time{time.Date(1899, 12, 30+days, 0, 0, 0, 0, time.UTC)}
		}
		return nil
	}
	date := normaliseDate(text)
	for _, layout := range dateLayouts {
		born, err := time.Parse(layout, date)
		switch {
		case err != nil:
		case layout == "1 2 2006" && strings.Contains(text, "-") && len(dates) > 0: // with hyphens, the day comes first if it can
		case strings.Contains(layout, "2006"):
			dates = append(dates, born)
		default:
			dates = append(dates, born, born.AddDate(-100, 0, 0))
		}
	}
	return dates
}

// maxAge bounds the age that a date of birth can give, in years.
const maxAge = 120

// HasImpossibleBirth reports whether a date of birth is given, and is no day, month or year of the last 120 years.
func (p Person) HasImpossibleBirth(now time.Time) bool {
	dates := parseBirthDates(p.Born)
	for _, layout := range []string{"2006", "Jan 2006", "1 2006", "1.2006", "2006 1"} {
		if start, err := time.Parse(layout, normaliseDate(p.Born)); err == nil {
			dates = append(dates, start)
		}
	}
	isPossible := func(born time.Time) bool { return born.Before(now) && born.AddDate(maxAge, 0, 0).After(now) }
	return p.Born != "" && !slices.ContainsFunc(dates, isPossible)
}

// IsNamesakeOf reports whether two persons have the same name and date of birth, however that is written.
func (p Person) IsNamesakeOf(other Person) bool {
	if p.Name == "" || p.Born == "" || !strings.EqualFold(p.Name, other.Name) {
		return false
	}
	dates := parseBirthDates(other.Born)
	isShared := func(born time.Time) bool { return slices.ContainsFunc(dates, born.Equal) }
	return p.Born == other.Born || slices.ContainsFunc(parseBirthDates(p.Born), isShared)
}

// Age returns the age if all ways to read the date of birth agree, and otherwise the date as written.
// It returns "" for an impossible date.
func (p Person) Age(now time.Time) string {
	if p.Born == "" || p.HasImpossibleBirth(now) {
		return ""
	}
	ages := map[int]bool{}
	for _, born := range parseBirthDates(p.Born) {
		years := now.Year() - born.Year()
		if now.Month() < born.Month() || now.Month() == born.Month() && now.Day() < born.Day() {
			years--
		}
		if years >= 0 && years < maxAge {
			ages[years] = true
		}
	}
	if len(ages) == 1 {
		for years := range ages {
			return fmt.Sprintf("%d y", years)
		}
	}
	return "born " + p.Born
}
