package gateway

import (
	"slices"

	"statnet/chain/disclosure"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/roles/gateway/intake"
	"statnet/stat"
	"statnet/store"
)

// An answer for research has a patient's file whole or not at all. The difference between two parts would show who
// began or ended in between, and a window that passed over files would choose cells that no officer has signed.
// A live patch has no end, so a window may cut it.

// leavesOutFile reports whether a patient must be left out of an answer for research, whatever its window: her import has failed, the
// segments lack time that is lost, unprovable or suppressed, or she has no analysable epoch and so gives no cover for a rhythm. It
// declines if the window is at fault. Callers read the sums first, so that an import that begins in between is noticed.
func (g *Gateway) leavesOutFile(p *plan, segments []segment, omissions []record.Omission) (bool, error) {
	x := segments[0]
	if !disclosure.IsResearch(p.query) {
		return false, nil
	}
	state, err := g.Store.State(x.id)
	if err != nil || !intake.FromFile(state) {
		return false, err
	}
	if absent, err := g.Store.Absent(x.id); err != nil || absent.Erased == 0 && p.repeats(x.member) { // a deleted file is not repeated
		return false, err
	}
	if !intake.IsImported(state) || g.hasFormerFile(x.member) {
		return true, nil
	}
	runs, err := g.Store.Recorded(x.id, 0, endless)
	if err != nil || len(runs) == 0 {
		return false, err
	}
	if p.query.Proven() && g.ledgerSatisfies(func(s *fsm.State) bool { return runs[0].From < epochAt(s.ProofsFrom()) }) {
		return true, nil
	}
	file := store.Run{From: runs[0].From, To: runs[len(runs)-1].To}
	if isOutside := file.To <= p.from || p.to <= file.From; isOutside && !fsm.CountsPatients(p.query.Record) && g.hasLivePatch() {
		return true, nil // one old file must not end a ward's daily report
	}
	if err := g.checkWindow(p, x.member, file); err != nil {
		return false, err
	}
	if sums, err := g.closedBeats(x.id, 0, endless); err != nil || sums.Analysable == 0 {
		return true, err
	}
	var covered []record.Span
	for _, x := range segments {
		covered = append(covered, record.Subtract(x.span, project(omissions, record.Omission.Span)...)...)
	}
	return slices.ContainsFunc(runs, func(r store.Run) bool { return len(record.Subtract(spanOf(r), covered...)) > 0 }), nil
}

// hasFormerFile reports whether a study has disowned a patient's stored file: her patch names one that cannot
// be read, or is removed before any result has counted her.
func (g *Gateway) hasFormerFile(m member) bool {
	state := g.collector.State(m.id)
	if state != intake.Failed && state != "" || !g.IsStudy() {
		return false
	}
	_, results := g.auditedAbout(m)
	return state == intake.Failed || len(results) == 0
}

// checkWindow declines unless the window has all of a patient's file. It also allows the window of an earlier result
// that has left her out, so that her late file stops no repeat or split of that result.
func (g *Gateway) checkWindow(p *plan, m member, file store.Run) error {
	hasLeftHerOut := func(t twin) bool { return slices.Contains(t.members, m.pseudonym) && !t.counts(m) }
	switch {
	case p.query.Profile():
		return decline(record.DeclinedPolicy, "a profile would divide the file of patient %s, and a result for research has every file whole", m.logName())
	case p.from <= file.From && file.To <= p.to, slices.ContainsFunc(p.twins, hasLeftHerOut):
		return nil
	case p.from <= file.From && g.newestWindowEnd(p) < file.To:
		return decline(record.DeclinedImporting, "the file of patient %s ends later than a window can end yet", m.logName())
	}
	return decline(record.DeclinedWindow, "the window lacks all or part of the file of patient %s, and a result for research has every file whole", m.logName())
}

// newestWindowEnd returns the last epoch at which the querier's rules for research let a window end by now.
func (g *Gateway) newestWindowEnd(p *plan) (end int64) {
	now := g.Config.Clock.Now().Unix() / record.WindowGrain
	for _, r := range g.Config.Live().Policy {
		if config.RoleQuerier+"/"+r.Querier == p.query.Querier && r.Purpose == p.query.Record.Purpose {
			grain := r.Grain.CommonStep(record.WindowGrain) / record.WindowGrain
			end = max(end, now/grain*grain)
		}
	}
	return max(end, p.to)
}

// repeats reports whether a released result has this statistic, cohort and window, and counts the patient with the same gaps. She is
// then counted as she was, even if the release that counted her took a part of her file or needed no analysable epoch.
func (p *plan) repeats(m member) bool {
	gapsIn := func(gaps []record.Gap) []record.Gap {
		return slices.DeleteFunc(slices.Clone(gaps), func(x record.Gap) bool { return x.Patient != m.pseudonym })
	}
	return slices.ContainsFunc(p.twins, func(t twin) bool {
		return t.cohort == p.query.Record.CohortHash && t.counts(m) && slices.Equal(gapsIn(t.gaps), gapsIn(p.query.Record.Without))
	})
}

// closedBeats returns a patient's sums over her recorded epochs in [from, to), as far as they are closed.
func (g *Gateway) closedBeats(patient string, from, to int64) (stat.Totals, error) {
	closed, err := g.Store.ClosedThrough(patient)
	if err != nil || closed <= from {
		return stat.Totals{}, err
	}
	sums, err := g.Store.RecordedBeats(patient, from, min(to, closed))
	return sums.Totals, err
}

// leaveOut returns the omissions of a patient who is left out. They make the result partial only if a part of her file is lost.
func leaveOut(segments []segment, omissions []record.Omission) []record.Omission {
	cause := record.CauseNoBeats
	if slices.ContainsFunc(omissions, func(o record.Omission) bool { return o.Cause == record.CauseLost }) {
		cause = record.CauseLost
	}
	return project(segments, func(x segment) record.Omission { return x.omission(x.span, cause) })
}
