package querier

import "time"

// TrendTimeout returns the default time limit for a trend of the given length. It is short, because a
// trend is not aggregated and should not wait for an unresponsive gateway.
func TrendTimeout(length time.Duration) time.Duration {
	const perDay = 20 * time.Second
	days := length.Round(24*time.Hour) / (24 * time.Hour)
	return perDay * min(max(days, 1), 7)
}
