package explain

import (
	"fmt"
	"strings"
	"time"

	"statnet/chain/record"
	"statnet/config"
	"statnet/roles/querier/failure"
	"statnet/roles/querier/report"
)

// aboutRequest words the requests that cannot become a query. It returns the zero value for other kinds.
func aboutRequest(kind failure.Kind, cause error) wording {
	const shorter = "choose a shorter period"
	aDay, trend := Arg{"window", "24h"}, Arg{"stat", "trend"}
	switch k := kind.(type) {
	case failure.WindowRequired:
		w := usage("%s: required, or %s and %s, e.g. %s", Arg{Name: "window"}, Arg{Name: "from"}, Arg{Name: "to"}, Arg{Name: "window", Value: "24h"})
		if len(k.Live) > 0 {
			w = w.onPage("Live patches record at "+report.ListNames(k.Live)+", so these recordings may not have ended", "choose a period, or enter one")
			return w.because("only a study of files needs no window, and live patches record at " + strings.Join(k.Live, ", ") + "; " + notSent)
		}
		return w.onPage("The period is missing", "choose one, or enter its start")
	case failure.WindowBefore1970:
		return usage("window %s: starts before 1970; try %s", formatSpan(k.From, k.To), aDay).onPage("The period begins before 1970", "enter a later start")
	case failure.WindowInFuture:
		return usage("window %s: lies in the future; try %s", formatSpan(k.From, k.To), aDay).
			onPage("The period "+formatSpan(k.From, k.To)+" lies in the future", "enter an earlier start")
	case failure.WindowWithoutEpoch:
		return usage("window %s: holds no whole 5-minute epoch that ended at least %v ago; try %s", formatSpan(k.From, k.To), config.Duration(k.Delay), Arg{"window", "1h"}).
			onPage("The period "+formatSpan(k.From, k.To)+" has no whole five minutes that can be queried yet", "enter an earlier start")
	case failure.WindowTooLong:
		return usage("window %s: %d days are too long, at most %d, e.g. %s", formatSpan(k.From, k.To), k.Days, k.MaxDays, aDay).because("the sums could overflow; "+notSent).
			onPage(fmt.Sprintf("A query covers at most %d days", k.MaxDays), shorter)
	case failure.WindowWithoutHour:
		return usage("window: holds no whole hour, and data older than 90 days is stored by the hour").
			onPage("Data older than 90 days is stored by the hour", "enter a period that begins and ends on the hour")
	case failure.HoursNotAllowed:
		return usage("%s: shows hours, and the policy lets you query multiples of %s only; try %s", Arg{"stat", k.Statistic}, k.Grain, Arg{"stat", "variance"}).
			onPage("This statistic shows hours, and the policy allows you only "+describeGrain(k.Grain), "choose another statistic")
	case failure.WindowWithoutGrain:
		what := "The policy allows you only " + describeGrain(k.Grain) + ", and this period contains none"
		if k.Grain.Std()%(24*time.Hour) == 0 {
			return usage("window: holds no whole %s from midnight (UTC), and the policy lets you query multiples of that only, e.g. %s", k.Grain, Arg{"window", k.Grain.String()}).
				onPage(what, "enter a period from one midnight (UTC) to a later one that has passed")
		}
		return usage("window: holds no whole %s, and the policy lets you query multiples of that only, e.g. %s", k.Grain, Arg{"window", (2 * k.Grain).String()}).
			onPage(what, "choose a longer period")
	case failure.ProfileTooLong:
		return usage("%s: a window of %d hours, at most %d, e.g. %s", Arg{"stat", "profile"}, k.Hours, k.MaxHours, aDay).
			onPage(fmt.Sprintf("“%s” covers at most %d days", Arg{"stat", "profile"}.inForm(), k.MaxHours/24), shorter)
	case failure.InvalidSeries:
		return usage("%s: %v", Arg{"stat", "series"}, cause)
	case failure.TrendTooLong:
		return usage("%s: a trend covers at most %d days, got %d, e.g. %s", trend, k.MaxDays, k.Days, aDay).because(notSent).
			onPage(fmt.Sprintf("Events and ECG are shown for at most %d days at a time", k.MaxDays), shorter)
	case failure.TrendTooOld:
		return usage("%s: a trend needs five-minute data, and data older than 90 days is stored by the hour, e.g. %s", trend, aDay).because(notSent).
			onPage("Events and ECG can be queried for the last 90 days only", "enter a later period, or choose another statistic")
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

// describeGrain names the periods that a rule's grain allows.
func describeGrain(grain config.Duration) string {
	switch grain.Std() {
	case time.Hour:
		return "whole hours"
	case 24 * time.Hour:
		return "whole days (UTC)"
	}
	return "whole periods of " + report.ShortLength(grain.Std())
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
