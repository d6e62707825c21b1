package up

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/roles/node/filesource"
	"statnet/roles/node/grants"
	"statnet/stat"
)

// Lengths of time, in seconds.
const (
	hour      = 3600
	maxWindow = uint64(filesource.MaxWindow / time.Second)

	// queryLag is the time after which the end of a window can certainly be queried.
	queryLag = record.WindowGrain
)

// query is a query that up prints.
type query struct {
	spec stat.Spec
	rule config.Rule // the first that allows it, from which `statnet query` takes the purpose and the grain

	cohort   string   // "" for named patients
	patients []string // the named patients, or the members of the cohort whose recordings it has
	window   record.Span
	isOpen   bool // it has no --to, and so follows the live patches and late files

	hasDefaultWindow bool // and none of its own
}

// grantedQuery returns a query of the first of specs that the rules allow for a cohort or, without
// one, for named patients.
func grantedQuery(rules []config.Rule, specs []stat.Spec, cohort string, patients []string) (query, bool) {
	for _, spec := range specs {
		for _, r := range rules {
			namesSubject := slices.Contains(r.Cohorts, cohort)
			if cohort == "" {
				namesSubject = len(without(patients, r.Patients)) == 0
			}
			if namesSubject && fsm.Covers(r, spec) && slices.Contains(r.Signals, string(spec.Signal)) {
				return query{spec: spec, rule: r, cohort: cohort, patients: patients}, true
			}
		}
	}
	return query{}, false
}

// sumSpecs returns the statistics that are one sum and need no further flag, the most telling first.
func sumSpecs() (specs []stat.Spec) {
	for _, s := range append([]stat.Statistic{stat.Variance, stat.Summary, stat.Mean}, stat.Statistics()...) {
		for _, signal := range []stat.Signal{stat.RR, stat.HR} {
			spec := stat.Spec{Statistic: s, Signal: signal}
			if s != stat.Trend && s != stat.Series && spec.Validate() == nil {
				specs = append(specs, spec)
			}
		}
	}
	return specs
}

// lastDayQuery returns a query without a window, for a cluster that has no recordings.
func lastDayQuery(rules []config.Rule) (query, bool) {
	for _, cohort := range cohortsOf(rules) {
		if q, ok := grantedQuery(rules, sumSpecs(), cohort, nil); ok {
			return q, true
		}
	}
	for _, r := range rules {
		for _, patient := range r.Patients {
			if q, ok := grantedQuery(rules, sumSpecs(), "", []string{patient}); ok {
				return q, true
			}
		}
	}
	return query{}, false
}

// command returns the arguments of the query for a querier with these rules. It omits a subject
// that is the only one they grant.
func (q query) command(rules []config.Rule) string {
	text := "query --stat " + config.Word(q.spec.Statistic)
	if q.spec.Signal != stat.RR {
		text += " --signal " + string(q.spec.Signal)
	}
	namesOthers := func(r config.Rule) bool { return len(without(r.Patients, q.patients)) > 0 }
	switch {
	case q.cohort != "" && len(cohortsOf(rules)) == 1 && !q.countsPatients() && !q.isResearch():
	case q.cohort != "":
		text += " --cohort " + q.cohort
	case q.spec.Statistic != stat.Trend || slices.ContainsFunc(rules, namesOthers):
		text += " --patient " + strings.Join(slices.Sorted(slices.Values(q.patients)), ",")
	}
	switch {
	case q.hasDefaultWindow:
		return text
	case q.window.Empty():
		return text + " --window 24h"
	case q.isOpen:
		return text + " --from " + formatUnix(q.window.From)
	}
	return text + " --from " + formatUnix(q.window.From) + " --to " + formatUnix(q.window.To)
}

// grain returns the number of seconds of which the ends of the window must be multiples.
func (q query) grain() uint64 { return uint64(q.rule.Grain.Std() / time.Second) }

// study finds the queries that have every heartbeat of a research cluster's recordings.
type study struct {
	state      *fsm.State
	recordings catalogue
	hasLive    bool // a patch is live

	created, now uint64 // Unix seconds; the first is the time of GENESIS
}

// queriesOf returns the trends, the sums and the queries of the statistic patients that
// a querier with these rules may run.
func (s study) queriesOf(rules []config.Rule) []query {
	var sums []query
	whole := s.wholeQueries(rules)
	left := without(s.datedPatients(), patientsOf(slices.DeleteFunc(slices.Clone(whole), query.countsPatients)))
	for i, cohort := range cohortsOf(rules) {
		sums = append(sums, s.sums(rules, cohort, s.membersOf(cohort))...)
		left = without(left, patientsOf(sums))
		if i == 0 && len(left) == 0 {
			break
		}
	}
	var trends []query
	for _, r := range rules {
		sums = append(sums, s.sums(rules, "", among(left, r.Patients))...)
		left = without(left, patientsOf(sums))
		if q, ok := s.trend(rules, without(among(s.datedPatients(), r.Patients), patientsOf(trends))); ok {
			trends = append(trends, q)
		}
	}
	return slices.Concat(trends, sums, whole)
}

// datedPatients returns the patients whose recording has a known start, the earliest first.
func (s study) datedPatients() []string {
	all := slices.DeleteFunc(s.recordings.patients(), func(p string) bool { return s.recordings[p].span.Empty() })
	slices.SortStableFunc(all, func(a, b string) int { return cmp.Compare(s.recordings[a].span.From, s.recordings[b].span.From) })
	return all
}

// membersOf returns the patients who belonged to a cohort throughout their recordings. A patient who
// has joined it later is listed in the policy, but counts only from then on.
func (s study) membersOf(cohort string) []string {
	return slices.DeleteFunc(s.datedPatients(), func(p string) bool {
		span := s.recordings[p].span
		return !slices.Contains(s.state.Memberships(cohort, span), fsm.Membership{Patient: s.pseudonym(p), From: span.From, To: span.To})
	})
}

func (s study) pseudonym(patient string) record.Pseudonym {
	return record.PseudonymOf(s.state.Cluster().Name, patient)
}

// sums returns the queries of some patients' recordings: one, unless the cluster's recordings lie too
// far apart. Its window encloses those of other patients too, so it also suits another --cohort.
func (s study) sums(rules []config.Rule, cohort string, patients []string) (sums []query) {
	q, ok := grantedQuery(rules, sumSpecs(), cohort, patients)
	if !ok || q.isResearch() {
		return nil
	}
	for left := s.datedPatients(); len(left) > 0; {
		n := 1
		for n < len(left) && fits(s.windowAround(left[:n+1], q)) {
			n++
		}
		q.patients = among(left[:n], patients)
		q.window = s.windowAround(left[:n], q)
		left = left[n:]
		reachesNow := len(left) == 0 && fits(record.Span{From: q.window.From, To: s.now})
		q.isOpen = s.hasLive && reachesNow
		if fits(q.window) && s.isAuthorised(q) {
			sums = append(sums, q)
		}
	}
	return sums
}

// firstProvenStart returns the earliest start of a window on the grain that the verifiers allow.
func firstProvenStart(state *fsm.State, grain uint64) uint64 {
	return (state.ProofsFrom() + grain - 1) / grain * grain
}

func proofsCaution(state *fsm.State) string {
	return fmt.Sprintf("The cluster's proofs begin at %s, so queries lack any earlier heartbeats.", formatUnix(state.ProofsFrom()))
}

func fits(window record.Span) bool { return window.To <= window.From+maxWindow }

// trend returns the trend of some patients' recordings, if the policy and their times allow one. It
// ends with their last epoch, because it would report any later one as lost signal.
func (s study) trend(rules []config.Rule, patients []string) (query, bool) {
	q, ok := grantedQuery(rules, []stat.Spec{{Statistic: stat.Trend, Signal: stat.RR}}, "", patients)
	q.window = s.enclose(patients, record.WindowGrain)
	// The ledger's time may still be that of the last stop.
	isRecent := q.window.From >= fsm.HourlyBefore(&record.Query{NotAfter: s.now * 1000})
	return q, ok && isRecent && s.isAuthorised(q)
}

// windowAround returns a window on a query's grain around some patients' recordings. Its ends are whole
// hours where these have passed, because no others remain valid after 90 days.
func (s study) windowAround(patients []string, q query) record.Span {
	window := s.enclose(patients, uint64(q.rule.Grain.CommonStep(hour)))
	window.From = max(window.From, firstProvenStart(s.state, q.grain()))
	if window.To+queryLag > s.now {
		window.To = s.enclose(patients, q.grain()).To
	}
	return window
}

// enclose returns the shortest span on multiples of step that has some patients' recordings. One whose
// end is unknown lasts as long as a window can.
func (s study) enclose(patients []string, step uint64) record.Span {
	all := record.Span{From: record.Always}
	for _, p := range patients {
		span := onGrain(s.recordings[p].span, step)
		if s.recordings[p].span.To == record.Always {
			span.To = max(min(s.now-queryLag, span.From+maxWindow)/step*step, span.From+step)
		}
		all = record.Span{From: min(all.From, span.From), To: max(all.To, span.To)}
	}
	return all
}

// onGrain returns the shortest span that has s, and whose ends are multiples of grain.
func onGrain(s record.Span, grain uint64) record.Span {
	return record.Span{From: s.From / grain * grain, To: (s.To + grain - 1) / grain * grain}
}

// isAuthorised reports whether the query has a recording, and the verifiers' rules allow it.
func (s study) isAuthorised(q query) bool {
	if len(q.patients) == 0 || q.window.Empty() {
		return false
	}
	draft := &record.Query{Statistic: string(q.spec.Statistic), Params: q.spec.Params(), Cohort: q.cohort,
		From: q.window.From, To: q.window.To, Purpose: q.rule.Purpose, PolicyLeaf: s.state.Policy().Leaf}
	if q.cohort == "" {
		for _, p := range q.patients {
			draft.Pseudonyms = append(draft.Pseudonyms, s.pseudonym(p))
		}
		draft.Pseudonyms = record.SortPseudonyms(draft.Pseudonyms)
	}
	querier := record.RoleQuerier + "/" + q.rule.Querier
	s.state.SetSubject(querier, draft)
	plan, err := s.state.Authorise(querier, draft)
	return err == nil && plan.Cost <= plan.Budget
}

// cautions returns a sentence for each way in which the queries lack recordings.
func (s study) cautions(queries []query) (lines []string) {
	windowed := slices.DeleteFunc(slices.Clone(queries), func(q query) bool { return q.hasDefaultWindow })
	if undated := without(s.recordings.patients(), s.datedPatients()); len(undated) > 0 && len(windowed) > 0 {
		lines = append(lines, fmt.Sprintf("The queries below may lack the recording of %s, whose dates up cannot read.", strings.Join(undated, ", ")))
	}
	if lacking := without(s.datedPatients(), patientsOf(queries)); len(lacking) > 0 {
		lines = append(lines, fmt.Sprintf("No query below has the recording of %s. A rule must grant the patient, or a cohort that has min_cohort patients and had her from its start.",
			strings.Join(lacking, ", ")))
	}
	if s.isCutByProofs(windowed) {
		lines = append(lines, proofsCaution(s.state))
	}
	for _, q := range windowed {
		whole := q.window.To + queryLag
		line := fmt.Sprintf("Until %s, a query of %s lacks the newest heartbeats, because its window has not ended.", formatUnix(whole), q.rule.Querier)
		if whole > s.now && !slices.Contains(lines, line) {
			lines = append(lines, line)
		}
	}
	return lines
}

// isCutByProofs reports whether a recording begins before the cluster's proofs, or before the first
// window that they and a rule's grain allow.
func (s study) isCutByProofs(queries []query) bool {
	beginsLate := func(q query) bool { return s.enclose(q.patients, 1).From < q.window.From }
	return s.enclose(s.datedPatients(), 1).From < s.state.ProofsFrom() || slices.ContainsFunc(queries, beginsLate)
}

func cohortsOf(rules []config.Rule) (ids []string) {
	for _, r := range rules {
		ids = append(ids, without(r.Cohorts, ids)...)
	}
	return ids
}

func patientsOf(queries []query) (patients []string) {
	for _, q := range queries {
		patients = append(patients, q.patients...)
	}
	return patients
}

// among returns the ids that others has too.
func among(ids, others []string) []string { return without(ids, without(ids, others)) }

// without returns the ids that others lacks.
func without[T comparable](ids, others []T) []T {
	return slices.DeleteFunc(slices.Clone(ids), func(id T) bool { return slices.Contains(others, id) })
}

func formatUnix(at uint64) string { return filesource.FormatTime(time.Unix(int64(at), 0)) }

// cohortQueries returns a pooled query and one of the statistic patients for each cohort, as far as the rules allow
// them. They have no window yet.
func cohortQueries(c *config.Cluster, rules []config.Rule) (queries []query) {
	for _, specs := range [][]stat.Spec{sumSpecs(), {grants.PatientsSpec()}} {
		for _, id := range cohortsOf(rules) {
			cohort, exists := c.Cohort(id)
			if !exists {
				continue
			}
			q, ok := grantedQuery(rules, specs, id, cohort.Patients)
			unnamed, _ := grants.UnnamedIn(rules, q.spec, id, cohort.Patients)
			if ok && len(q.patients) >= q.rule.MinCohort && (q.isResearch() || !q.countsPatients() || len(unnamed) == 0) {
				queries = append(queries, q)
			}
		}
	}
	return queries
}

func (q query) countsPatients() bool { return q.spec.Statistic == stat.Patients }

// isResearch reports whether the query is one sum of a cohort under a research rule. Its default window has whole recordings.
func (q query) isResearch() bool {
	return q.rule.IsResearch() && q.cohort != "" && q.spec.Statistic != stat.Profile
}

// predatesDefault reports whether a member's recording lies before the default window, as one may that has kept its dates.
func (s study) predatesDefault(cohort string) bool {
	return s.enclose(s.membersOf(cohort), 1).From < s.created-uint64(fsm.MaxSampleAge.Seconds())
}

// wholeQueries returns the queries of whole cohorts: those for research, and a doctor's of the statistic patients. A window
// encloses all recordings or, if these lie too far apart, those of the cohort.
func (s study) wholeQueries(rules []config.Rule) (queries []query) {
	for _, q := range cohortQueries(s.state.Cluster(), rules) {
		if q.isResearch() && !s.predatesDefault(q.cohort) {
			q.hasDefaultWindow = true
			queries = append(queries, q)
			continue
		}
		q.patients = s.membersOf(q.cohort)
		q.window = s.windowAround(s.datedPatients(), q)
		if !fits(q.window) {
			q.window = s.windowAround(q.patients, q)
		}
		if (q.isResearch() || q.countsPatients() && s.state.CountsAll()) && fits(q.window) && s.isAuthorised(q) {
			queries = append(queries, q)
		}
	}
	return queries
}
