package filesource

import (
	"fmt"
	"slices"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/internal/cli"
)

const (
	epoch = record.WindowGrain * time.Second

	// windowLag is how long ago a recording must have ended for a query's default window to reach its end.
	windowLag = 2 * epoch

	// provableAge leaves a new cluster an hour to make its keys and to import its recordings.
	provableAge = fsm.MaxSampleAge - time.Hour

	// MaxWindow is the length of the longest window of a query.
	MaxWindow = fsm.MaxProofEpochs * epoch

	// lastYear is the last whole year whose epochs the ledger and a gateway's store can number.
	lastYear = 2128
)

func (c NewCluster) hasProofs() bool { return c.Ward.Proofs == config.CeremonyAuto }

// proofsOff says how the cluster can be created without proofs.
func (c NewCluster) proofsOff() string {
	if c.Ward.IsFounding() {
		return "proofs: manual in every copy of the file"
	}
	return "--proofs=false"
}

// latestEnd returns the latest boundary of an epoch that a window can reach now under every rule.
// It disregards a grain that would make a recording of the given length too old to be proven.
func (c NewCluster) latestEnd(length time.Duration) time.Time {
	passed := c.Now.Add(-windowLag).Truncate(epoch)
	end := passed
	for _, r := range c.Ward.Policy {
		grain := int64(max(r.Grain.Std(), epoch) / time.Second)
		boundary := time.Unix(passed.Unix()/grain*grain, 0) // Truncate would count from the year 1
		isTooOld := c.hasProofs() && c.Now.Sub(startBefore(boundary, length)) > provableAge
		if boundary.Before(end) && !isTooOld {
			end = boundary
		}
	}
	return end
}

// startBefore returns the start with which a recording ends in the epoch before end. It is the start
// of an epoch, so that a gateway divides the recording as `statnet ecg` does, and finds the same events.
func startBefore(end time.Time, length time.Duration) time.Time {
	return end.Add(-length).Truncate(epoch).UTC()
}

// date gives the undated recordings starts with which they all end in the same epoch.
func (c NewCluster) date(all []*recording) {
	var undated []*recording
	var longest time.Duration
	selfDated := 0
	for _, r := range all {
		switch {
		case r.Start.IsZero():
			undated = append(undated, r)
			longest = max(longest, r.Length)
		case r.patch.Source.Start.IsZero():
			r.patch.Source.Kind = config.SourceRR // in node.yaml, only this kind keeps a list's own dates
			selfDated++
		}
	}
	if selfDated > 0 {
		c.Print(fmt.Sprintf("The cluster keeps the dates that it has found in %s.", cli.Count(selfDated, "recording")))
	}
	c.endBefore(c.latestEnd(longest), undated)
}

// endBefore gives recordings the starts with which they end in the epoch before end.
func (c NewCluster) endBefore(end time.Time, undated []*recording) {
	if len(undated) == 0 {
		return
	}
	c.Print(fmt.Sprintf("Each recording without the key start (%d) is dated to end in the five minutes before %s, so its times of day mean nothing.",
		len(undated), FormatTime(end)))
	for _, r := range undated {
		r.Start = startBefore(end, r.Length)
		r.patch.Source.Start = r.Start
		if !r.ownStart.IsZero() {
			c.Print(fmt.Sprintf("%s: the file's own start, %s, is replaced by %s; the key start chooses another.",
				r.patch.Patient, formatClock(r.ownStart), FormatTime(r.Start)))
		}
	}
}

// formatClock returns a time on a recorder's clock, which has no zone and may have no date.
func formatClock(t time.Time) string {
	if t.Year() == 0 {
		return t.Format(time.TimeOnly)
	}
	return t.Format(time.DateTime)
}

// isStorable reports whether a gateway's store accepts the times of a period.
func isStorable(p Period) bool { return p.Start.UnixMicro() > 0 && p.End().Year() <= lastYear }

// checkPeriod refuses a recording that cannot be stored or proven now, and warns of a part that
// results will lack.
func (c NewCluster) checkPeriod(patient string, p Period) error {
	oldest := c.Now.Add(-provableAge)
	advised := FormatTime(startBefore(c.latestEnd(p.Length), p.Length))
	switch {
	case !isStorable(p):
		return fmt.Errorf("it runs from %s, and a gateway stores only times after the start of 1970 and up to %d; write start: %s", p, lastYear, advised)
	case p.End().After(c.Now) && c.hasProofs(): // its gateway would not be ready until then
		return fmt.Errorf("it runs from %s, and time that has not passed cannot be proven; check its time zone, or write start: %s", p, advised)
	case p.End().After(c.Now):
		c.Warn(fmt.Sprintf("%s: the recording ends in the future, at %s, and results have only the time that has passed", patient, FormatTime(p.End())))
	case !c.hasProofs():
	case !p.End().After(oldest):
		return fmt.Errorf("it runs from %s, and only the last 7 days can be proven; write start: %s, or keep its dates with %s", p, advised, c.proofsOff())
	case p.Start.Before(oldest):
		c.Warn(fmt.Sprintf("%s: only the last 7 days can be proven, so results may lack the recording before %s. "+
			"To have all of it, create the cluster with %s", patient, FormatTime(oldest), c.proofsOff()))
	}
	return nil
}

// warnIfFarApart warns of recordings that no window holds together.
func (c NewCluster) warnIfFarApart(all []*recording) {
	if len(all) == 0 {
		return
	}
	first := slices.MinFunc(all, func(a, b *recording) int { return a.Start.Compare(b.Start) })
	last := slices.MaxFunc(all, func(a, b *recording) int { return a.End().Compare(b.End()) })
	if last.End().Sub(first.Start) > MaxWindow {
		c.Warn(fmt.Sprintf("the recording of %s begins at %s and that of %s ends at %s, but a window has at most %d days, so no result can have all recordings. "+
			"To have them in one, give them closer dates with the key start before the cluster is created",
			first.patch.Patient, FormatTime(first.Start), last.patch.Patient, FormatTime(last.End()), MaxWindow/(24*time.Hour)))
	}
}
