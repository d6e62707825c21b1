package dashboard

import (
	"slices"
	"strings"
	"time"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/stat"
)

// noECG says why a result has no ECG of a patient, and whom to ask.
func (s *server) noECG(d day, who patient) string {
	cluster := s.workspace.roster()
	switch {
	case d.Spec().ECG:
		return "The gateway has no strips of this time. Either the patch sends no ECG, or the strips were not kept."
	case mayECG(cluster, s.workspace.querier.ID, who.Patient):
		return "This query did not ask for the ECG. Query again on the dashboard to see it."
	case len(cluster.OfficersInForce()) == 0:
		return "The access policy does not allow you to see the ECG."
	}
	var officers []string
	for _, o := range cluster.OfficersInForce() {
		officers = append(officers, o.ID)
	}
	return "The access policy does not allow you to see the ECG. Ask " + strings.Join(officers, " or ") + ", who signs the policy."
}

// mayECG reports whether a rule of the policy lets a querier see the trend of a present or former patient with its ECG.
func mayECG(c *config.Cluster, id, patient string) bool {
	isKept := func(f config.FormerPatient) bool { return f.Patient == patient && !f.Expired(time.Now()) }
	return slices.ContainsFunc(c.Rules(id), func(r config.Rule) bool {
		named := slices.Contains(r.Patients, patient) || slices.ContainsFunc(r.Former, isKept)
		return named && grantsECG(r)
	})
}

func grantsECG(r config.Rule) bool {
	return fsm.Covers(r, stat.Spec{Statistic: stat.Trend, Signal: stat.RR, ECG: true})
}

// A query without ECG, as from the terminal, gives the page Today its findings. It must not take
// away the strips that the doctor already has of the same events.

// maxStripSources bounds the results that are opened for one patient's strips.
const maxStripSources = 3

// stripSources returns the results whose strips may stand in for those that a present patient's
// source lacks, the newest day first. There are none unless the policy still grants her ECG.
func (d *workspace) stripSources(source entry, patient string, entries []entry) (out []*entry) {
	grants := func(r config.Rule) bool { return slices.Contains(r.Patients, patient) && grantsECG(r) }
	if source.Spec().ECG || !slices.ContainsFunc(d.roster().Rules(d.querier.ID), grants) {
		return nil
	}
	for i, e := range entries {
		overlaps := e.end().After(source.begin()) && e.begin().Before(source.end())
		hasHerTrend := e.hasTrends() && len(e.covered[patient]) > 0
		if overlaps && hasHerTrend && e.Spec().ECG {
			out = append(out, &entries[i])
		}
	}
	slices.SortStableFunc(out, func(a, b *entry) int { return compareDays(*b, *a) })
	return out[:min(len(out), maxStripSources)]
}

// keepStrips gives a row without ECG the strips that other results have of its events.
func (l rowLoader) keepStrips(r *row) {
	if len(r.Finding.Events) == 0 {
		return
	}
	for _, e := range l.workspace.stripSources(r.day.entry, r.Patient, l.entries) {
		other, err := l.load(e, r.Patient)
		if err != nil {
			l.workspace.node.Log.Warn("cannot read a stored result", "err", err)
			continue
		}
		r.keptStrips = append(r.keptStrips, stripsOfSameEvents(other.Unpack().ForDisplay(), r.Unpack().ForDisplay())...)
	}
	if len(r.keptStrips) == 0 {
		return
	}
	slices.SortStableFunc(r.keptStrips, func(a, b stat.ECG) int { return a.From.Compare(b.From) })
	r.keptStrips = slices.CompactFunc(r.keptStrips, func(a, b stat.ECG) bool { return a.From.Equal(b.From) })
	r.ECG = r.day.unpack(r.Trend, r.keptStrips...).leadingThumbnail(r.day.ID)
}

// stripsOfSameEvents returns the strips of an older trend that show events of a newer one.
func stripsOfSameEvents(older, newer stat.PatientTrend) (strips []stat.ECG) {
	for _, e := range newer.Events {
		isSame := func(seen stat.Event) bool { return isSameEvent(seen, e) }
		if strip := older.StripOf(e); strip != nil && slices.ContainsFunc(older.Events, isSame) {
			strips = append(strips, *strip)
		}
	}
	return strips
}
