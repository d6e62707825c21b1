package querier

import (
	"fmt"
	"math/bits"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/roles/querier/failure"
	"statnet/stat"
)

// snapToHours moves a profile's window to whole hours and keeps its length as far as possible. A
// cell has one hour in windows of up to 24 hours, and two or three in longer ones.
func snapToHours(w Window) (Window, error) {
	const hour = 3600
	hours := max((w.To-w.From+hour/2)/hour, 1)
	if hours > 3*stat.NumCells {
		return w, failure.New(failure.ProfileTooLong{Hours: hours, MaxHours: 3 * stat.NumCells})
	}
	step := (hours + stat.NumCells - 1) / stat.NumCells
	to := w.To / hour * hour
	return Window{to - hours/step*step*hour, to}, nil
}

// completeSpec adds the rhythm counts to a spec if the ledger and the policy allow them,
// and all cells to a profile. The verifier's plan later closes the cells that it must. It sets
// rec.Params.
func (q *Querier) completeSpec(rec *record.Query, spec stat.Spec) (stat.Spec, error) {
	spec.Rhythm, spec.Undivided, spec.All = false, false, false // a repeated query brings the earlier values
	if spec.Statistic == stat.Profile {
		cells, err := stat.Cells(int64(rec.From), int64(rec.To))
		if err != nil {
			return spec, err
		}
		spec.Cells, spec.Closed = 1<<len(cells)-1, false
	}
	with := spec
	if with.Rhythm = true; with.Validate() == nil {
		rec.Params = with.Params()
		_, refused := q.authorise(rec)
		spec.Rhythm = refused == nil
	}
	rec.Params = spec.Params()
	return spec, nil
}

// describeClosedCells returns a note that counts the suppressed cells of a profile, or "" if there
// are none.
func describeClosedCells(spec stat.Spec, w Window) (note string) {
	cells, err := stat.Cells(w.From, w.To)
	if err != nil || spec.Statistic != stat.Profile {
		return ""
	}
	if n := len(cells) - bits.OnesCount32(spec.Cells); n > 0 {
		return fmt.Sprintf("%d of %d cells of %d h have too few patients and were suppressed", n, len(cells), (cells[0].To-cells[0].From)/int64(time.Hour/time.Second))
	}
	return ""
}

// ChooseHourlyStatistic replaces a profile by a series if the cluster's proof system cannot prove a profile or the
// window is too long for one. It returns any other request unchanged.
func (q *Querier) ChooseHourlyStatistic(ask Request) Request {
	if ask.Spec.Statistic != stat.Profile {
		return ask
	}
	known := false
	q.Ledger.View(func(s *fsm.State) { known = s.ProofSystem() != record.ProofGroth16 })
	if !known || ask.To.Sub(ask.From) > 3*stat.NumCells*time.Hour {
		ask.Spec = stat.Spec{Statistic: stat.Series, Signal: ask.Spec.Signal}
	}
	return ask
}
