package gateway

import (
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/internal/node/metrics"
	"statnet/roles/gateway/intake"
)

// metrics is what this gateway shows its operator's monitoring. No figure is
// about one patient.
func (g *Gateway) metrics() []metrics.Sample {
	var size, committed uint64
	g.Ledger.View(func(l *fsm.State) {
		size = l.Size()
		for _, ps := range g.own.pseudonyms() {
			committed = max(committed, l.Head(ps).Epoch)
		}
	})
	rows := g.Buffer.Total()
	out := []metrics.Sample{
		{Name: "ledger_size", Help: "records of the ledger that this node has checked", Value: float64(size)},
		{Name: "healthy", Help: "1 if this node finds nothing wrong with itself: else statnet status says what", Value: metrics.Bool(g.healthy())},
		{Name: "link_up", Help: "1 if the stream to the home server is up", Value: metrics.Bool(g.Link.Attached())},
		{Name: "beats_stored_total", Help: "heartbeats written since the start of the process", Counter: true, Value: float64(rows.Stored)},
		{Name: "beats_late_total", Help: "heartbeats refused because their epoch was closed", Counter: true, Value: float64(rows.Late)},
	}
	out = append(out, patchMetrics(g.collector.Status())...)
	if !g.is(commits) {
		return out
	}
	out = append(out, metrics.Sample{Name: "committed_through_seconds", Help: "end of the newest epoch that verifiers accepted, Unix time, 0 for none",
		Value: float64(secondsThrough(committed))})
	open, err := g.committer.undecided()
	if err != nil {
		return out
	}
	return append(out, metrics.Sample{Name: "samples_open", Help: "epochs that are proven and not judged yet", Value: float64(len(open))})
}

// patchMetrics is how the patches are, and the radio if there are Bluetooth
// patches. Patches go by their ids in node.yaml, which name no patient.
func patchMetrics(s intake.Status) (out []metrics.Sample) {
	for _, p := range s.Patches {
		out = append(out, metrics.Sample{Name: "patch_failed", Help: "1 if nothing is taken from the patch: the log says why",
			Value: metrics.Bool(p.State == intake.Failed), Label: "patch", Of: p.ID})
	}
	if s.Radio != nil {
		out = append(out,
			metrics.Sample{Name: "radio_up", Help: "1 if the radio child has its adapter", Value: metrics.Bool(s.Radio.Up)},
			metrics.Sample{Name: "radio_starts_total", Help: "radio children started since the start of the process", Counter: true, Value: float64(s.Radio.Starts)})
	}
	for _, p := range s.Patches {
		if p.Link != nil {
			out = append(out, linkMetrics(p.ID, *p.Link)...)
		}
	}
	return out
}

func linkMetrics(patch string, l intake.LinkStatus) (out []metrics.Sample) {
	add := func(name, help string, counter bool, value float64) {
		out = append(out, metrics.Sample{Name: name, Help: help, Counter: counter, Value: value, Label: "patch", Of: patch})
	}
	add("patch_up", "1 if the patch is connected", false, metrics.Bool(l.Up))
	add("patch_left_out", "1 if the patch is left out because it comes before every crash of the radio", false, metrics.Bool(l.Excluded))
	add("patch_links_total", "connections of the patch", true, float64(l.Links))
	add("patch_frames_total", "frames of the patch that were used", true, float64(l.Counts.Frames))
	add("patch_frames_lost_total", "frames of the patch that are known to be lost", true, float64(l.Counts.Lost))
	add("patch_frames_unreadable_total", "frames of the patch that its profile cannot read", true, float64(l.Unreadable))
	add("patch_gaps_total", "stretches of time that the patch missed", true, float64(l.Gaps))
	if l.Battery >= 0 {
		add("patch_battery_percent", "battery of the patch as it last said", false, float64(l.Battery))
	}
	return out
}

// secondsThrough is the Unix time at which epoch k ends, 0 for no epoch.
func secondsThrough(k uint64) uint64 {
	if k == 0 {
		return 0
	}
	return (k + 1) * record.WindowGrain
}
