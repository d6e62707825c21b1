package intake

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"statnet/roles/node/filesource"
)

// Cutoff is the time before which a gateway can no longer prove a patient's heartbeats. The zero
// value excludes nothing, as in a cluster without proofs.
type Cutoff struct {
	At  time.Time
	Why string // a clause that follows "because"

	// IsLost is set if an earlier store of the gateway has committed to a recording of the patient.
	IsLost bool
}

// remedy says how a recording that lies before the cutoff can still enter a result.
func (c Cutoff) remedy() string {
	if c.IsLost {
		return "restore a backup file that has the recordings (statnet restore FILE)"
	}
	return "give it a start from then on, if its dates do not matter"
}

// checkProvable refuses a recording that would be joined to an earlier one, or of which nothing can be proven. It notes
// the part of one that begins too early. That one is stored whole, so that results state the time that they lack.
func (s *fileSource) checkProvable(im *importer, p filesource.Period) (err error) {
	if n := len(im.finished); s.refusesOverlap && n > 0 && p.Start.UnixMicro() < im.finished[n-1].Until {
		return errors.New(overlapWarning(sourceState{Until: im.finished[n-1].Until}) + "; otherwise put the earlier file back")
	}
	var cutoff Cutoff
	if s.cutoff != nil {
		if cutoff, err = s.cutoff(im.ctx, p); err != nil {
			return err
		}
	}
	var notes []string
	if until := time.UnixMicro(im.before.Until); im.before.Done && p.Start.Before(until) {
		notes = append(notes, "results keep the earlier import, which differs from this one and ends at "+filesource.FormatTime(until))
	}
	switch {
	case !p.Start.Before(cutoff.At):
	case !p.End().After(cutoff.At):
		refusal := fmt.Sprintf("the recording from %s is refused: nothing before %s can be proven, because %s. To query it, %s",
			p, filesource.FormatTime(cutoff.At), cutoff.Why, cutoff.remedy())
		return errors.New(strings.Join(slices.Insert(notes, 0, refusal), "; "))
	default:
		notes = append(notes, fmt.Sprintf("this import adds only its part from %s to results: nothing earlier can be proven, because %s",
			filesource.Period{Start: cutoff.At, Length: p.End().Sub(cutoff.At)}, cutoff.Why))
	}
	if notes != nil {
		s.warn(strings.Join(notes, "; "))
	}
	return nil
}
