package intake

import (
	"context"
	"fmt"
	"time"

	"statnet/roles/node/filesource"
)

// Cutoff is the time before which a gateway can no longer prove a patient's heartbeats. The zero
// value excludes nothing, as in a cluster without proofs.
type Cutoff struct {
	At  time.Time
	Why string // a clause that follows "because"

	// NeedsNewDate is set if the recording is too old for a new gateway as well.
	NeedsNewDate bool
}

// remedy says how a recording that lies before the cutoff can still enter a result.
func (c Cutoff) remedy() string {
	const newCluster = "create a new cluster with all recordings (statnet up -f FILE --dir NEW)"
	if c.NeedsNewDate {
		return newCluster + ", in which this one has a recent start, or keeps its dates with --proofs=false"
	}
	return newCluster + "; for queries by name, a new gateway with a new pseudonym suffices"
}

// checkProvable refuses a recording of which nothing can be proven, and notes the part of one that
// begins too early. That one is stored whole, so that results state the time that they lack.
func (s *fileSource) checkProvable(ctx context.Context, p filesource.Period) error {
	if s.cutoff == nil {
		return nil
	}
	cutoff, err := s.cutoff(ctx, p)
	switch {
	case err != nil:
		return err
	case !p.Start.Before(cutoff.At):
		return nil
	case !p.End().After(cutoff.At):
		return fmt.Errorf("the recording from %s is refused: nothing before %s can be proven, because %s. To query it, %s",
			p, filesource.FormatTime(cutoff.At), cutoff.Why, cutoff.remedy())
	}
	s.warn(fmt.Sprintf("this import adds only its part from %s to results: nothing earlier can be proven, because %s",
		filesource.Period{Start: cutoff.At, Length: p.End().Sub(cutoff.At)}, cutoff.Why))
	return nil
}
