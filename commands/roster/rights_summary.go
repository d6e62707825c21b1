package roster

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"statnet/config"
	"statnet/stat"
)

// The kinds of subject that a rule lists, as they precede an id in a sentence.
const (
	ofCohort  = "cohort "
	ofPatient = ""
	ofFormer  = "former patient "
)

// subject is a cohort, a patient or a former patient.
type subject struct{ kind, id string }

// summariseRights says in plain sentences which rights a querier loses and gains. It compares what all her rules allow
// together, so a patient who only moves to another rule is not mentioned.
func summariseRights(querier string, old, next *config.Cluster, now time.Time) (sentences []string) {
	for _, purpose := range []string{clinical, research} {
		otherPurpose := func(r config.Rule) bool { return r.Purpose != purpose }
		before, after := slices.DeleteFunc(old.Rules(querier), otherPurpose), slices.DeleteFunc(next.Rules(querier), otherPurpose)
		ending := func(s subject, statistics []string) string {
			if purpose == research {
				return " for research"
			}
			return describeStrips(s, statistics, old, next)
		}
		for _, lost := range describeSurplus(before, after, now, ending) {
			sentences = append(sentences, querier+" loses "+lost)
		}
		for _, gained := range describeSurplus(after, before, now, ending) {
			sentences = append(sentences, querier+" gains "+gained)
		}
	}
	if len(without(studiedCohorts(next, querier), studiedCohorts(old, querier))) > 0 {
		sentences = append(sentences, "one result of the statistic patients uses up its patients for any other such result, and its time for every audited pooled result")
	}
	if len(sentences) == 0 {
		return []string{querier + " neither gains nor loses a right; only the rules or their limits change"}
	}
	return sentences
}

// studiedCohorts returns the cohorts on which a querier has the statistic patients for research.
func studiedCohorts(c *config.Cluster, querier string) (cohorts []string) {
	for _, r := range c.Rules(querier) {
		if r.Purpose == research && slices.Contains(r.Statistics, config.PerPatient) {
			cohorts = union(cohorts, r.Cohorts)
		}
	}
	return cohorts
}

// describeSurplus returns phrases for what the rules allow and the others do not, such as "the ECG of p-1 and p-2".
// Subjects with the same surplus and ending share a phrase.
func describeSurplus(rules, others []config.Rule, now time.Time, ending func(subject, []string) string) (phrases []string) {
	type surplus struct{ what, ending string }
	var order []surplus
	whom := map[surplus][]string{}
	add := func(s subject, statistics []string, signal string) {
		if len(statistics) == 0 {
			return
		}
		key := surplus{nameStatistics(statistics) + signal, ending(s, statistics)}
		if whom[key] == nil {
			order = append(order, key)
		}
		whom[key] = append(whom[key], s.kind+s.id)
	}
	for _, s := range subjectsOf(rules, now) {
		var listed, kept []string // for any signal
		for _, signal := range allSignals {
			listed = union(listed, allowedStatistics(rules, s, signal, now))
			kept = union(kept, allowedStatistics(others, s, signal, now))
		}
		add(s, without(listed, kept), "")
		for _, signal := range allSignals {
			ofSignal := without(allowedStatistics(rules, s, signal, now), allowedStatistics(others, s, signal, now))
			add(s, common(ofSignal, kept), " (signal "+signal+")")
		}
	}
	for _, key := range order {
		phrases = append(phrases, key.what+" of "+enumerate(whom[key])+key.ending)
	}
	return phrases
}

// subjectsOf lists each subject of the rules once, without the former patients whose rights have expired.
func subjectsOf(rules []config.Rule, now time.Time) (subjects []subject) {
	add := func(s subject) {
		if !slices.Contains(subjects, s) {
			subjects = append(subjects, s)
		}
	}
	for _, r := range rules {
		for _, id := range r.Cohorts {
			add(subject{ofCohort, id})
		}
		for _, id := range r.Patients {
			add(subject{ofPatient, id})
		}
	}
	for _, f := range formerRights(rules, now) {
		add(subject{ofFormer, f.Patient})
	}
	return subjects
}

// allowedStatistics returns the statistics of a signal that the rules allow about a subject.
func allowedStatistics(rules []config.Rule, s subject, signal string, now time.Time) (statistics []string) {
	for _, r := range rules {
		if slices.Contains(r.Signals, signal) && isListed(r, s, now) {
			statistics = union(statistics, r.Statistics)
		}
	}
	if s.kind == ofCohort { // these are for named patients only
		return without(statistics, []string{string(stat.Trend), config.ECG})
	}
	return statistics
}

func isListed(r config.Rule, s subject, now time.Time) bool {
	switch s.kind {
	case ofCohort:
		return slices.Contains(r.Cohorts, s.id)
	case ofPatient:
		return slices.Contains(r.Patients, s.id)
	}
	return slices.ContainsFunc(r.Former, func(f config.FormerPatient) bool { return f.Patient == s.id && !f.Expired(now) })
}

// nameStatistics returns words for some statistics, such as "mean, the trend and the ECG".
func nameStatistics(statistics []string) string {
	trend := string(stat.Trend)
	words := without(statistics, []string{trend, config.ECG, config.PerPatient})
	if includes(words, without(config.Statistics(), []string{trend})) {
		words = []string{"all statistics"}
	}
	if slices.Contains(statistics, config.PerPatient) {
		words = append(words, "the statistic patients")
	}
	if slices.Contains(statistics, trend) {
		words = append(words, "the trend")
	}
	if slices.Contains(statistics, config.ECG) {
		words = append(words, "the ECG")
	}
	return enumerate(words)
}

// describeStrips says what a change of the right to a patient's ECG does to her strips. A gateway stores them while any
// querier may see them, and deletes only those of a present patient.
func describeStrips(s subject, statistics []string, old, next *config.Cluster) string {
	was, is := old.ShowsECG(s.id), next.ShowsECG(s.id)
	_, isPresent := next.GatewayOf(s.id)
	switch {
	case !slices.Contains(statistics, config.ECG), !isPresent, was == is:
		return ""
	case is:
		return "; strips are stored from now on"
	}
	return "; stored strips are deleted"
}

// enumerate joins at least one word as in "a, b and c".
func enumerate(words []string) string {
	last := len(words) - 1
	if last == 0 {
		return words[0]
	}
	return fmt.Sprintf("%s and %s", strings.Join(words[:last], ", "), words[last])
}
