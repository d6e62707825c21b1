package up

import (
	"context"
	"errors"
	"maps"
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

// fileEndsInterval is the time between two updates of the queriers' [node.FileEnds].
const fileEndsInterval = 5 * time.Second

// followFileEnds keeps the queriers' ends current until ctx is done. It warns once of a failure that lasts.
func (w *ward) followFileEnds(ctx context.Context, fetch func() []health.Patch, c *console) {
	for hasFailed := false; clock.Sleep(ctx, fileEndsInterval); {
		err := w.shareFileEnds(fetch())
		if err != nil && !hasFailed {
			c.warn("tell the queriers when the recordings end: %v", err)
		}
		hasFailed = err != nil
	}
}

// shareFileEnds tells the queriers in the ward's folder when each imported file ends. It writes only what has changed.
func (w *ward) shareFileEnds(reports []health.Patch) error {
	reports = slices.DeleteFunc(slices.Clone(reports), w.mayBeUnfinished)
	var errs []error
	nodes := w.folders()
	for _, n := range nodes {
		if n.Role != config.RoleQuerier {
			continue
		}
		stored, err := node.ReadFileEnds(n.DataDir)
		ends := node.FileEnds{}
		maps.Copy(ends, stored)
		w.recordings.updateEnds(ends, reports)
		maps.DeleteFunc(ends, func(patient string, end node.FileEnd) bool { return lacksFile(nodes, end.Gateway, patient) })
		if err != nil || !maps.Equal(ends, stored) { // the reports replace a damaged file
			errs = append(errs, ends.Write(n.DataDir))
		}
	}
	return errors.Join(errs...)
}

// lacksFile reports whether the gateway is among the nodes, and names no file for the patient. She then has a live
// source, or has been erased.
func lacksFile(nodes []*config.Node, gateway, patient string) bool {
	isHerFile := func(p config.Patch) bool { return p.Patient == patient && !isLive(p) }
	return slices.ContainsFunc(nodes, func(n *config.Node) bool { return n.ID == gateway && !slices.ContainsFunc(n.Patches, isHerFile) })
}

// mayBeUnfinished reports whether a file is gone, and its gateway lacks its last heartbeats. The gateway
// then reports the file as ended, even if the import was interrupted.
func (w *ward) mayBeUnfinished(p health.Patch) bool {
	end, _ := w.recordings[p.Patient].end()
	if p.Kind() != health.Ended || end.Sub(p.LastBeat) <= event.MinAsystole {
		return false
	}
	files := w.filePatches()
	i := indexOf(files, p.Patient)
	return i >= 0 && filesource.Find(files[i].Source.File) != nil
}

// withoutEnd lists the states in which a patient's source may still deliver heartbeats.
var withoutEnd = []health.Kind{health.Running, health.Connected, health.Down, health.Idle, health.Quarantined, health.LinkFailed}

// updateEnds adds the files that are reported as imported, and removes the patients whose source runs again. It keeps
// the others, whose state says nothing about an earlier import.
func (all catalogue) updateEnds(ends node.FileEnds, reports []health.Patch) {
	for _, p := range reports {
		end, isKnown := all.withReports([]health.Patch{p}, p.Patient).end()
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
