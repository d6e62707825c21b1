package ward

import (
	"time"

	"statnet/chain/fsm"
	"statnet/commands/dashboard/web"
	"statnet/config"
)

// watchLimit is how long a watch for findings may have patients and make no query: three of its rounds.
const watchLimit = 45 * time.Minute

// addStoppedWatches warns of each watch that makes no queries. The state must be current. A query
// does not show that a telephone gets notices, so no page says that they are on.
func (p *wardPage) addStoppedWatches(s *fsm.State, now time.Time) {
	for _, id := range s.Cluster().MemberIDs(config.RoleQuerier) {
		if config.IsWatch(id) {
			p.addIfStopped(s, id, now)
		}
	}
}

func (p *wardPage) addIfStopped(s *fsm.State, watch string, now time.Time) {
	path, since := config.RoleQuerier+"/"+watch, now.Add(-watchLimit)
	last := s.LastQueryTime(path)
	if last.After(since) {
		return
	}
	title := "The watch for dangerous findings (" + watch + ") has made no query"
	if !last.IsZero() {
		title += " since " + web.FormatDayTime(last, now)
	}
	if isDue, err := s.HasHadPatientsSince(path, since); isDue || err != nil { // in doubt, it is due
		p.Needs = append(p.Needs, need{title + ".", "It sends no notice of a finding. Tell the doctors, and ask the operator to check the watch’s computer."})
	}
}
