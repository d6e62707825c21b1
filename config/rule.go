package config

import (
	"cmp"
	"reflect"
	"slices"
	"time"
)

// Rule allows one querier to run some statistics on some cohorts or named patients. It allows every
// combination of its lists, and the rules of one querier add up.
type Rule struct {
	Querier    string          `yaml:"querier" required:"true" example:"dr-a" doc:"the querier that the rule applies to"`
	Statistics []string        `yaml:"statistics" required:"true" enum:"count|sum|mean|variance|stddev|rmssd|pnn50|cv|min|max|median|quantile|histogram|summary|arrhythmia|burden|profile|series|course|ecg|patients" example:"[mean, variance]" doc:"allowed statistics; trend, which cluster.yaml and signed policies spell course, is for named patients only, and also reveals their totals since the stay began; ecg adds 30 s strips to it; patients counts each patient of a cohort once, and for research excludes pooled statistics of the same patients"`
	Signals    []string        `yaml:"signals" required:"true" enum:"rr|hr" example:"[rr, hr]" doc:"allowed signals: rr in ms, hr in 1/min"`
	Cohorts    []string        `yaml:"cohorts" example:"[ward-a]" doc:"allowed cohorts; the first one is the default for a query that names none"`
	Patients   []string        `yaml:"patients" example:"[p-0001]" doc:"patients whom this querier treats and may query by name; only with purpose clinical. Disclosure control does not restrict a query about a cohort whose patients are all named here"`
	Former     []FormerPatient `yaml:"former" document:"true" example:"[{patient: p-0002, admission: 1, until: 2027-03-28T00:00:00Z}]" doc:"discharged patients whose past admission this querier may still query by name; statnet patient discharge writes it"`
	MinCohort  int             `yaml:"min_cohort" required:"true" example:"3" doc:"minimum number of patients in a cohort result; research: at least 10"`
	Purpose    string          `yaml:"purpose" required:"true" enum:"clinical|research" example:"clinical" doc:"clinical: treatment; research: registered cohorts only"`
	Grain      Duration        `yaml:"grain" example:"1h" doc:"windows begin and end at multiples of this, a multiple of 5m; research: at least 1h. Default: 5m, research 1h; in ward.yaml 1d for a clinical rule whose querier may name nobody"`
	MaxRepeats int             `yaml:"max_repeats" example:"32" doc:"how often the querier may query the same statistic of the same patients over the same window. Default: 32"`
	Budget     int             `yaml:"budget" example:"1000" doc:"units that all queriers together may spend on one patient in a day (UTC). Most queries cost 1; trend and series cost 1 for each hour, and profile up to 24. Default: 1000"`
}

// Defaults of a Rule.
const (
	DefaultGrain         = Duration(5 * time.Minute)
	DefaultResearchGrain = Duration(time.Hour)
	DefaultMaxRepeats    = 32
	DefaultBudget        = 1000
)

// IsResearch reports whether the rule has the purpose research.
func (r Rule) IsResearch() bool { return r.Purpose == "research" }

// CommonStep returns the least multiple of a number of seconds that is also one of d, a rule's grain.
func (d Duration) CommonStep(seconds int64) int64 {
	step := seconds
	for step%max(int64(d.Std()/time.Second), 1) != 0 {
		step += seconds
	}
	return step
}

// rulesWithDefaults returns a copy of the rules with defaults for their absent limits.
func rulesWithDefaults(in []Rule) []Rule {
	out := make([]Rule, 0, len(in))
	for _, r := range in {
		if r.Purpose == "research" {
			r.Grain = cmp.Or(r.Grain, DefaultResearchGrain)
		}
		r.Grain = cmp.Or(r.Grain, DefaultGrain)
		r.MaxRepeats = cmp.Or(r.MaxRepeats, DefaultMaxRepeats)
		r.Budget = cmp.Or(r.Budget, DefaultBudget)
		out = append(out, r)
	}
	return out
}

// People type and read trendWord for the statistic that policies, records and JSON store as trendName.
const trendWord, trendName = "trend", "course"

// StoredName returns the name under which a typed statistic is stored. Verifiers accept no other.
func StoredName(statistic string) string {
	if statistic == trendWord {
		return trendName
	}
	return statistic
}

// Word returns what people read and type for a stored statistic.
func Word[Name ~string](statistic Name) string {
	if statistic == trendName {
		return trendWord
	}
	return string(statistic)
}

// StoredNames returns the [StoredName] of each statistic.
func StoredNames(statistics []string) []string { return translate(statistics, StoredName) }

// Words returns the [Word] of each statistic.
func Words(statistics []string) []string { return translate(statistics, Word) }

func translate(statistics []string, each func(string) string) []string {
	out := slices.Clone(statistics)
	for i, s := range out {
		out[i] = each(s)
	}
	return out
}

// ECG in a rule's statistics adds ECG strips to patient trends. No default grants it.
const ECG = "ecg"

// PerPatient is the statistic that counts each patient of a cohort once. No default grants it, because
// its audited result excludes all others about the same time.
const PerPatient = "patients"

// Statistics lists the statistics that defaults grant: all but [PerPatient]. Package stat computes
// them, and a test keeps the two lists equal.
func Statistics() []string {
	return slices.DeleteFunc(slices.Clone(statisticsField().enum), func(s string) bool { return s == ECG || s == PerPatient })
}

func statisticsField() field {
	fields := fieldsOf(reflect.TypeFor[Rule]())
	return fields[indexOf(fields, "statistics")]
}

// ShowsECG reports whether the policy grants any querier the ECG of a present or former patient.
func (c *Cluster) ShowsECG(patient string) bool {
	return slices.ContainsFunc(c.Policy, func(r Rule) bool {
		return slices.Contains(r.Statistics, ECG) && (slices.Contains(r.Patients, patient) || r.HasFormer(patient))
	})
}

func (r Rule) checkPurpose(ps *Problems, at string) {
	switch {
	case len(r.Cohorts) == 0 && len(r.Patients) == 0 && len(r.Former) == 0:
		ps.add(at, "cohorts: [ward-a]", "allows nothing: it names neither cohorts nor patients")
	case r.Purpose == "research" && len(r.Patients) > 0:
		ps.add(at+".patients", "purpose: clinical", "purpose research never allows single patients")
	}
	switch {
	case r.MinCohort < 1:
		ps.add(at+".min_cohort", "min_cohort: 3", "%d is less than 1", r.MinCohort)
	case r.Purpose == "research" && r.MinCohort < 10:
		ps.add(at+".min_cohort", "min_cohort: 10", "%d is less than 10, the minimum for research", r.MinCohort)
	}
	r.checkLimits(ps, at)
}

// checkLimits checks a rule's grain, max_repeats and budget. Defaults have already replaced zero
// values.
func (r Rule) checkLimits(ps *Problems, at string) {
	switch {
	case r.Grain <= 0 || r.Grain%DefaultGrain != 0 || r.Grain > maxGrain:
		ps.add(at+".grain", "grain: 1h", "%s is not a multiple of 5m between 5m and 7d", r.Grain)
	case r.Purpose == "research" && r.Grain < DefaultResearchGrain:
		ps.add(at+".grain", "grain: 1h", "%s is less than 1h, the minimum for research", r.Grain)
	}
	checkRange(ps, at+".max_repeats", "max_repeats: 32", r.MaxRepeats, 1, maxCount)
	checkRange(ps, at+".budget", "budget: 1000", r.Budget, 1, maxCount)
}

const (
	maxGrain = 7 * day
	maxCount = 1_000_000
)
