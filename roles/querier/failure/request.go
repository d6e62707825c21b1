package failure

import (
	"time"

	"statnet/config"
)

// These kinds say that a request cannot become a query. Nothing was sent.

// WindowRequired is a request without a window that is not about a study.
type WindowRequired struct {
	invalid
	Live []string // ids of the gateways that have live patches, if that is the reason
}

// WindowBefore1970 is a window that begins before the first epoch.
type WindowBefore1970 struct {
	invalid
	From, To time.Time
}

// WindowInFuture is a window that begins after the present.
type WindowInFuture struct {
	invalid
	From, To time.Time
}

// WindowWithoutEpoch is a window without a whole epoch that ended at least Delay ago.
type WindowWithoutEpoch struct {
	invalid
	From, To time.Time
	Delay    time.Duration
}

// WindowTooLong is a window whose sums could overflow.
type WindowTooLong struct {
	refused
	From, To      time.Time
	Days, MaxDays int64
}

// WindowWithoutHour is a window that holds no whole hour of data that gateways store by the hour.
type WindowWithoutHour struct{ invalid }

// WindowWithoutGrain is a window that holds no whole unit of the policy's grain.
type WindowWithoutGrain struct {
	invalid
	Grain config.Duration
}

// HoursNotAllowed is a statistic of single hours under a grain of whole days.
type HoursNotAllowed struct {
	invalid
	Statistic string
	Grain     config.Duration
}

// ProfileTooLong is a profile with more hours than its cells can hold.
type ProfileTooLong struct {
	invalid
	Hours, MaxHours int64
}

// InvalidSeries is a window that cannot be divided into hours. The underlying error says why.
type InvalidSeries struct{ invalid }

// TrendTooLong is a trend with more epochs than an answer can hold.
type TrendTooLong struct {
	refused
	Days, MaxDays int64
}

// TrendTooOld is a trend of data that gateways store by the hour.
type TrendTooOld struct{ refused }

// UnknownPatient is a named patient who was never admitted.
type UnknownPatient struct {
	invalid
	Querier, Patient string
}

// UnknownCohort is a cohort that the policy does not define.
type UnknownCohort struct {
	invalid
	Cohort string
	Known  []string
}

// CohortRequired is a request without a cohort or patients, for which the policy offers no cohort.
type CohortRequired struct {
	invalid
	Allowed Allowed
}

// MinCohortTooLarge is a minimum that exceeds the number of patients. Cohort is empty for named patients.
type MinCohortTooLarge struct {
	refused
	Cohort            string
	Minimum, Patients uint64
}

// TooManyStays is a query whose list of stays does not fit into a record.
type TooManyStays struct {
	refused
	Stays int
}

// NoStoredQuery is a search for a query in a data directory that has none.
type NoStoredQuery struct {
	invalid
	Prefix, Dir string
}

// UnknownPrefix is a prefix that no stored query's id has. Example is a prefix that one has.
type UnknownPrefix struct {
	invalid
	Prefix, Example string
}

// AmbiguousPrefix is a prefix that the ids of several stored queries have. Example is a longer one.
type AmbiguousPrefix struct {
	invalid
	Prefix, Example string
	Matches         int
}
