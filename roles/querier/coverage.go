package querier

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/internal/report"
)

// patientTime is how much of one patient's time a query requests and its result covers, in seconds.
type patientTime struct {
	requested, covered uint64
	bounds             record.Span // of the covered time
}

func (t *patientTime) addCovered(s record.Span) {
	if !s.Empty() {
		t.addTime(patientTime{covered: s.To - s.From, bounds: s})
	}
}

func (t *patientTime) addTime(o patientTime) {
	if t.covered == 0 {
		t.bounds = o.bounds
	} else if o.covered > 0 {
		t.bounds = record.Span{From: min(t.bounds.From, o.bounds.From), To: max(t.bounds.To, o.bounds.To)}
	}
	t.requested, t.covered = t.requested+o.requested, t.covered+o.covered
}

// timeCovered has an entry for each patient of a query.
type timeCovered map[record.Pseudonym]patientTime

// measureTime returns the time that a result covers: the patients' stays in the cohort without
// gaps, closed cells and uncommitted epochs. holders maps each patient who counts to a gateway;
// included lists the gateways in the result.
func (q *Querier) measureTime(rec *record.Query, holders map[record.Pseudonym]string, included []string, late backlog) timeCovered {
	var stays []fsm.Membership
	q.Ledger.View(func(s *fsm.State) { stays = s.Memberships(rec.Cohort, rec.Window()) })
	for _, p := range rec.Pseudonyms {
		stays = append(stays, fsm.Membership{Patient: p, From: rec.From, To: rec.To})
	}
	included = slices.Sorted(slices.Values(included))
	out, open := timeCovered{}, fsm.Windows(rec)
	for _, stay := range stays {
		gateway, counts := holders[stay.Patient]
		if !counts {
			continue
		}
		limit, behind := late.committed[gateway]
		if !behind {
			limit = committedPart{through: record.Always, seconds: record.Always}
		}
		if _, in := slices.BinarySearch(included, gateway); !in {
			limit = committedPart{}
		}
		t := out[stay.Patient]
		t.requested += stay.To - stay.From
		for _, span := range rec.Spans(stay.Patient) {
			for _, cell := range open {
				t.addCovered(span.Intersect(cell).Intersect(record.Span{From: stay.From, To: min(stay.To, limit.through)}))
			}
		}
		t.covered = min(t.covered, limit.seconds)
		out[stay.Patient] = t
	}
	return out
}

// measureResult returns the time that the result of a closed query covers.
func (q *Querier) measureResult(a *Result, late backlog) timeCovered {
	query, holders := a.Query, map[record.Pseudonym]string{}
	if len(query.NotAsked()) > 0 { // otherwise a patient without a gateway was discharged, and does not count
		for _, p := range query.Patients {
			holders[p] = ""
		}
	}
	for _, gateway := range slices.Concat(query.Asked, query.SuppressedGateways()) {
		for _, x := range query.SegmentsAt(gateway) {
			holders[x.Patient] = gateway
		}
	}
	for _, c := range report.CoursesOf(a.Result) {
		if report.IsMissing(c) {
			holders[record.PseudonymOf(q.Cluster.Name, c.Patient)] = ""
		}
	}
	return q.measureTime(query.Record, holders, query.AcceptedGateways(), late)
}

// joinHours adds up the time covered by the hours of a series. An hour without heartbeats counts
// as covered, and a failed one as missing.
func joinHours(answered []*Result, empty, failed []record.Span) timeCovered {
	out := timeCovered{}
	for _, a := range answered {
		for p, hour := range a.time {
			t := out[p]
			t.addTime(hour)
			out[p] = t
		}
	}
	for p, t := range out {
		for _, hour := range slices.Concat(empty, failed) {
			t.requested += hour.To - hour.From
		}
		for _, hour := range empty {
			t.addCovered(hour)
		}
		out[p] = t
	}
	return out
}

// shortfall describes what is covered of a window, or returns nil if all requested time is.
func (c timeCovered) shortfall(w Window, suppressed *report.LeftOut) *report.Shortfall {
	s, all := &report.Shortfall{}, slices.Collect(maps.Values(c))
	for _, t := range all {
		s.RequestedSeconds, s.CoveredSeconds = s.RequestedSeconds+t.requested, s.CoveredSeconds+t.covered
	}
	if s.CoveredSeconds == s.RequestedSeconds {
		return nil
	}
	window, first := report.FormatSeconds(uint64(w.To-w.From)), all[0]
	if first.covered == 0 || slices.ContainsFunc(all, func(t patientTime) bool { return t != first }) {
		s.Title = "Partial result: covers " + describeGroups(all, window) + "."
	} else {
		s.Title = fmt.Sprintf("Partial result: covers %s of the %s requested.", report.FormatSeconds(first.covered), window)
		if first.bounds.To-first.bounds.From == first.covered {
			s.Text = "That is " + report.FormatWindow(unixTime(first.bounds.From), unixTime(first.bounds.To)) + "."
		}
	}
	if suppressed != nil {
		s.Text = strings.TrimSpace(s.Text + " " + suppressed.Title())
	}
	return s
}

// describeGroups says for how many patients all, some and none of the window is covered.
func describeGroups(all []patientTime, window string) string {
	var whole, none int
	var some []uint64
	for _, t := range all {
		switch t.covered {
		case t.requested:
			whole++
		case 0:
			none++
		default:
			some = append(some, t.covered)
		}
	}
	var parts []string
	of := " of " + cli.Count(len(all), "patient")
	add := func(n int, time string) {
		if n > 0 {
			parts, of = append(parts, fmt.Sprintf("%s for %d%s", time, n, of)), ""
		}
	}
	add(whole, window)
	if len(some) > 0 {
		time := report.FormatSeconds(slices.Min(some))
		if slices.Max(some) > slices.Min(some) {
			time += " to " + report.FormatSeconds(slices.Max(some))
		}
		if whole == 0 {
			time += " of " + window
		}
		add(len(some), time)
	}
	add(none, "nothing")
	return strings.Join(parts, ", ")
}
