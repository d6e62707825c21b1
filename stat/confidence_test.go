package stat

import (
	"testing"

	"statnet/test/must"
)

// The intervals are those of scipy 1.18: stats.t.interval(0.95, n-1, mean, sd/n**0.5).
func TestTheIntervalOfAMeanIsStudents(t *testing.T) {
	for s, want := range map[Spread]Interval{
		{0, "", ""}:               {},
		{1, "70", ""}:             {},
		{2, "70", "5"}:            {"25.076782", "114.923218"},
		{3, "70", "5"}:            {"57.579311", "82.420689"},
		{4, "70", "5"}:            {"62.043884", "77.956116"},
		{9, "123.7", "85"}:        {"58.363216", "189.036784"},
		{10, "12.5", "30.979384"}: {"-9.661316", "34.661316"},
		{10, "70", "0"}:           {"70", "70"}, // scipy has none for a scale of 0
		{41, "71.8", "10.3"}:      {"68.548919", "75.051081"},
		{1000, "71.8", "10.3"}:    {"71.160837", "72.439163"},
	} {
		must.Equal(t, s.Interval(), want)
	}
}

// The intervals are those of scipy 1.18: stats.binomtest(count, n).proportion_ci(method="wilson").
func TestTheIntervalOfAShareIsWilsons(t *testing.T) {
	for p, want := range map[Proportion]Interval{
		{0, 0}:   {},
		{0, 1}:   {"0", "0.793451"},
		{1, 1}:   {"0.206549", "1"},
		{0, 10}:  {"0", "0.277533"},
		{1, 9}:   {"0.019891", "0.435"},
		{2, 10}:  {"0.056682", "0.509838"},
		{10, 10}: {"0.722467", "1"},
		{17, 40}: {"0.285094", "0.578049"},
	} {
		must.Equal(t, p.Interval(), want)
	}
}
