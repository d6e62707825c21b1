package up

import (
	"context"
	"errors"
	"slices"
	"time"

	"statnet/chain/record"
	"statnet/config"
	"statnet/ecg/event"
	"statnet/roles/node"
	"statnet/roles/node/clock"
	"statnet/roles/node/filesource"
	"statnet/roles/node/health"
)

// reportDelay is how long after an import its gateway's report may still call the file running.
const reportDelay = 10 * time.Second

// noteImports stores what the gateways of a research cluster have imported, once they have caught up.
func (w *ward) noteImports(ctx context.Context, r *roster, c *console) {
	reports := w.recordings.awaitReports(ctx, func() []health.Patch {
		fetched, _ := health.FetchPatches(ctx, r.operator) // the next start asks again
		if fetched == nil {
			return nil
		}
		return fetched.Patches
	})
	if err := w.storeRecordings(importedPatients(reports)); err != nil {
		c.warn("store the checksums and times of the recordings: %v", err)
	}
	if err := w.shareFileEnds(reports); err != nil {
		c.warn("tell the queriers when the recordings end: %v", err)
	}
}

// awaitReports returns the first reports in which no file is running, or else those after reportDelay.
func (all catalogue) awaitReports(ctx context.Context, fetch func() []health.Patch) []health.Patch {
	isRunning := func(p health.Patch) bool {
		_, isFile := all[p.Patient]
		return isFile && p.Kind() == health.Running
	}
	ctx, cancel := context.WithTimeout(ctx, reportDelay)
	defer cancel()
	reports := fetch()
	for slices.ContainsFunc(reports, isRunning) && ctx.Err() == nil {
		clock.Sleep(ctx, time.Second)
		reports = fetch()
	}
	return reports
}

// shareFileEnds tells the queriers in the ward's folder when each imported file ends.
func (w *ward) shareFileEnds(reports []health.Patch) error {
	reports = slices.DeleteFunc(slices.Clone(reports), w.mayBeUnfinished)
	var errs []error
	for _, n := range w.folders() {
		if n.Role != config.RoleQuerier {
			continue
		}
		ends, err := node.ReadFileEnds(n.DataDir)
		if err != nil { // the reports replace a damaged file
			ends = node.FileEnds{}
		}
		w.recordings.updateEnds(ends, reports)
		errs = append(errs, ends.Write(n.DataDir))
	}
	return errors.Join(errs...)
}

// mayBeUnfinished reports whether a file is gone, and its gateway lacks its last heartbeats. The gateway
// then reports the file as ended, even if the import was interrupted.
func (w *ward) mayBeUnfinished(p health.Patch) bool {
	end, _ := w.recordings[p.Patient].end()
	if p.Kind() != health.Ended || end.Sub(p.LastBeat) <= event.MinAsystole {
		return false
	}
	return slices.ContainsFunc(w.filePatches(), func(patch config.Patch) bool {
		return patch.Patient == p.Patient && filesource.Find(patch.Source.File) != nil
	})
}

// withoutEnd lists the states in which a patient's source may still deliver heartbeats.
var withoutEnd = []health.Kind{health.Running, health.Connected, health.Down, health.Idle, health.Quarantined, health.LinkFailed}

// updateEnds adds the files that are reported as imported, and removes the patients whose source runs again. It keeps
// the others, whose state says nothing about an earlier import.
func (all catalogue) updateEnds(ends node.FileEnds, reports []health.Patch) {
	for _, p := range reports {
		end, isKnown := all[p.Patient].end()
		switch {
		case slices.Contains(withoutEnd, p.Kind()):
			delete(ends, p.Patient)
		case p.Kind() != health.Ended:
		case !isKnown, p.LastBeat.After(end): // the gateway has read another file, or with another start
			delete(ends, p.Patient)
		default:
			ends[p.Patient] = node.FileEnd{Gateway: p.Gateway, End: end}
		}
	}
}

// end returns the first whole second after the recording, and whether that is known.
func (r recording) end() (time.Time, bool) {
	if r.span.Empty() || r.span.To == record.Always {
		return time.Time{}, false
	}
	return time.Unix(int64(r.span.To), 0).UTC(), true
}
