package explain

import (
	"fmt"
	"strings"
	"time"

	"statnet/chain/record"
	"statnet/config"
	"statnet/roles/querier/failure"
)

// aboutRequest words the requests that cannot become a query. It returns the zero value for other kinds.
func aboutRequest(kind failure.Kind, cause error) wording {
	aDay, trend := Arg{"window", "24h"}, Arg{"stat", "course"}
	switch k := kind.(type) {
	case failure.WindowRequired:
		w := usage("%s: required, or %s and %s, e.g. %s", Arg{Name: "window"}, Arg{Name: "from"}, Arg{Name: "to"}, Arg{Name: "window", Value: "24h"})
		if len(k.Live) > 0 {
			w.page = Text{What: "These patients are still being recorded, so there are no whole recordings yet", Next: "choose a period that has ended, or enter one"}
			return w.because("only a study of files needs no window, and live patches record at " + strings.Join(k.Live, ", ") + "; " + notSent)
		}
		return w
	case failure.WindowBefore1970:
		return usage("window %s: starts before 1970; try %s", formatSpan(k.From, k.To), aDay)
	case failure.WindowInFuture:
		return usage("window %s: lies in the future; try %s", formatSpan(k.From, k.To), aDay)
	case failure.WindowWithoutEpoch:
		return usage("window %s: holds no whole 5-minute epoch that ended at least %v ago; try %s", formatSpan(k.From, k.To), config.Duration(k.Delay), Arg{"window", "1h"})
	case failure.WindowTooLong:
		return usage("window %s: %d days are too long, at most %d, e.g. %s", formatSpan(k.From, k.To), k.Days, k.MaxDays, aDay).because("the sums could overflow; " + notSent)
	case failure.WindowWithoutHour:
		return usage("window: holds no whole hour, and data older than 90 days is stored by the hour")
	case failure.HoursNotAllowed:
		return usage("%s: shows hours, and the policy lets you query multiples of %s only; try %s", Arg{"stat", k.Statistic}, k.Grain, Arg{"stat", "variance"})
	case failure.WindowWithoutGrain:
		if k.Grain.Std()%(24*time.Hour) == 0 {
			return usage("window: holds no whole %s from midnight (UTC), and the policy lets you query multiples of that only, e.g. %s", k.Grain, Arg{"window", k.Grain.String()})
		}
		return usage("window: holds no whole %s, and the policy lets you query multiples of that only, e.g. %s", k.Grain, Arg{"window", (2 * k.Grain).String()})
	case failure.ProfileTooLong:
		return usage("%s: a window of %d hours, at most %d, e.g. %s", Arg{"stat", "profile"}, k.Hours, k.MaxHours, aDay)
	case failure.InvalidSeries:
		return usage("%s: %v", Arg{"stat", "series"}, cause)
	case failure.TrendTooLong:
		return usage("%s: a trend covers at most %d days, got %d, e.g. %s", trend, k.MaxDays, k.Days, aDay).because(notSent)
	case failure.TrendTooOld:
		return usage("%s: a trend needs five-minute data, and data older than 90 days is stored by the hour, e.g. %s", trend, aDay).because(notSent)
	case failure.UnknownCohort:
		return usage("%s: not in the policy, which has: %s", Arg{"cohort", k.Cohort}, strings.Join(k.Known, " "))
	case failure.UnknownPatient:
		return unknownPatient(k)
	case failure.CohortRequired:
		w := usage("%s: required, as the policy gives %s none for this query", Arg{Name: "cohort"}, k.Allowed.Querier)
		w.terminal.Next = suggest(k.Allowed)
		return w
	case failure.MinCohortTooLarge:
		return minCohortTooLarge(k)
	case failure.TooManyStays:
		return tooManyStays(k)
	case failure.NoStoredQuery:
		return notFound("statnet query --help", "ID %s: no query is stored in %s; try statnet query --stat mean --window 24h", k.Prefix, k.Dir)
	case failure.UnknownPrefix:
		return notFound("statnet report", "ID %s: no stored query has this prefix; try %s", k.Prefix, k.Example)
	case failure.AmbiguousPrefix:
		return notFound("statnet report", "ID %s: %d queries have this prefix, give more digits, e.g. %s", k.Prefix, k.Matches, k.Example)
	}
	return wording{}
}

const spanLayout = "2 Jan 2006 15:04 MST"

func formatSpan(from, to time.Time) string {
	return from.Local().Format(spanLayout) + " to " + to.Local().Format(spanLayout)
}

// withDays adds which whole days a query was about, and when it gets the next ones. d may be nil.
func (w wording) withDays(d *failure.WholeDays) wording {
	if d == nil {
		return w
	}
	cause := "the policy allows only whole days (UTC), so the window was " + formatSpan(d.From, d.To)
	next := "repeat the query after " + d.Next.Local().Format(spanLayout) + ", when another whole day has ended"
	for _, t := range []*Text{&w.terminal, &w.page} {
		t.Cause = strings.TrimSuffix(cause+"; "+t.Cause, "; ")
		t.Next = strings.TrimSuffix(next+"; or "+t.Next, "; or ")
	}
	return w
}

func unknownPatient(k failure.UnknownPatient) wording {
	w := usage("%s: is not admitted", Arg{"patient", k.Patient}).because("the policy in force has no such patient")
	if !config.ValidID(k.Patient) {
		k.Patient = "PATIENT"
	}
	w.terminal.Next = fmt.Sprintf("statnet patient list shows who is admitted; for a new patient, ask an operator to run: "+
		"statnet patient admit %s --gateway GATEWAY --doctor %s", k.Patient, k.Querier)
	return w
}

func minCohortTooLarge(k failure.MinCohortTooLarge) wording {
	subject := "the patients named are"
	if k.Cohort != "" {
		subject = "cohort " + k.Cohort + " has"
	}
	return wording{
		terminal: Text{
			What:  fmt.Sprintf("--min-cohort %d: %s %d; try --min-cohort %d", k.Minimum, subject, k.Patients, k.Patients),
			Cause: "no result could meet --min-cohort; " + notSent,
			Next:  "query a larger cohort, or give a smaller --min-cohort",
		},
		page: Text{What: fmt.Sprintf("The query requires %d patients, and only %d could be in its result", k.Minimum, k.Patients), Next: "enter a smaller minimum, or leave that field empty"},
	}
}

func tooManyStays(k failure.TooManyStays) wording {
	const next = "query a shorter window, or fewer patients"
	return wording{
		terminal: Text{
			What:  "plan the query: it is too large for the ledger",
			Cause: fmt.Sprintf("admissions, moves and discharges give it %d stays to list, and a record has at most %d KiB; %s", k.Stays, record.MaxLeaf>>10, notSent),
			Next:  next,
		},
		page: Text{What: "Too many patients were admitted, moved or discharged in that time for one query", Next: next},
	}
}

// notFound words a search for a stored query that has no single match.
func notFound(next, format string, args ...any) wording {
	return wording{
		terminal: Text{What: fmt.Sprintf(format, args...), Cause: "invalid command line", Next: next},
		page:     Text{What: "This result is not stored on this computer", Next: "choose one on the Results page"},
	}
}
