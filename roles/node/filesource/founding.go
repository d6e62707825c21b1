package filesource

import (
	"fmt"
	"time"

	"statnet/config"
)

// foundedWindow is the length of the window that holds the recordings of a founded cluster.
const foundedWindow = 7 * 24 * time.Hour

// FoundedPeriod returns the time in which the recordings of a founded cluster lie. It depends only on
// the policy and on the time of GENESIS, so all machines agree on it without exchanging a date.
func FoundedPeriod(w *config.Ward, created time.Time) Period {
	end := NewCluster{Ward: w, Now: created}.latestEnd(0)
	return Period{Start: end.Add(-foundedWindow), Length: foundedWindow}
}

// Undated holds the recordings of one machine of a founding, until GENESIS determines their dates.
type Undated struct {
	cluster NewCluster
	all     []*recording
}

// ReadFounder reads the files of the gateways that run here, and makes their paths absolute. It
// refuses what [NewCluster.PrepareLocal] refuses.
func (c NewCluster) ReadFounder(runsHere func(gateway string) bool) (Undated, error) {
	all, refused := c.readLocal(runsHere)
	for _, r := range all {
		if !r.patch.Source.Start.IsZero() {
			refused.add(r.patch, c.checkPeriod(r.patch.Patient, r.Period))
		}
	}
	c.warnOfCopies(all)
	c.warnOfSmallCohorts()
	return Undated{c, all}, refused.err(c.File)
}

// Date lets each recording without the key start end with the [FoundedPeriod]. It also replaces the
// dates of a list, which the other parties must not learn.
func (u Undated) Date(created time.Time) {
	window := FoundedPeriod(u.cluster.Ward, created)
	var undated []*recording
	for _, r := range u.all {
		if r.patch.Source.Start.IsZero() {
			undated = append(undated, r)
		}
	}
	u.cluster.endBefore(window.End(), undated)
	for _, r := range u.all {
		if r.Start.Before(window.Start) || r.End().After(window.End()) {
			u.cluster.Warn(fmt.Sprintf("%s: the recording runs from %s, but the printed queries cover only %s", r.patch.Patient, r.Period, window))
		}
	}
}
