package gateway

import (
	"maps"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/record"
	"statnet/ecg/ble"
	"statnet/roles/gateway/intake"
)

// TestMetrics checks the gateway's own metrics before and after its backlog is accepted.
func TestMetrics(t *testing.T) {
	figures := func(g *Gateway) map[string]float64 {
		out := map[string]float64{}
		for _, s := range g.metrics() {
			out[s.Name] = s.Value
		}
		return out
	}
	synctest.Test(t, func(t *testing.T) {
		w := newCommitWorld(t)
		defer w.live(t)()
		synctest.Wait()
		want := map[string]float64{"ledger_size": float64(len(w.ledger.l.Leaves)), "healthy": 1, "link_up": 1,
			"committed_through_seconds": 0, "samples_open": 3}
		if got := figures(w.Gateway); !maps.Equal(got, want) {
			t.Errorf("figures = %v, want %v", got, want)
		}
		w.vote(t, record.CodeValid)
		w.link.down.Store(true)
		pass(time.Second)
		want["healthy"] = 0
		want["ledger_size"]++ // the BATCH
		want["link_up"], want["committed_through_seconds"], want["samples_open"] = 0, (firstEpoch+3)*300, 0
		if got := figures(w.Gateway); !maps.Equal(got, want) {
			t.Errorf("figures after the BATCH = %v, want %v", got, want)
		}
	})
	if got := figures(newGatewayUnderTest(t).Gateway); len(got) != 3 {
		t.Errorf("figures of a cluster without proofs = %v, want the first three", got)
	}
}

// TestPatchMetrics checks that each patch has metrics under its id, and that radio and link
// metrics exist only with Bluetooth.
func TestPatchMetrics(t *testing.T) {
	w := newGatewayUnderTest(t)
	w.collector = fakeCollector{collector: w.collector, status: intake.Status{
		Radio: &intake.RadioStatus{Up: true, Starts: 3},
		Patches: []intake.PatchStatus{
			{ID: "a", State: intake.Running, Link: &intake.LinkStatus{HasECG: true, Up: true, Receiving: true, Battery: 80, Links: 2, Unreadable: 1, Gaps: 4, Counts: ble.Counts{Frames: 604, Lost: 21}}},
			{ID: "b", State: intake.Failed, Link: &intake.LinkStatus{Battery: -1, Excluded: true}},
			{ID: "c", State: intake.Ended},
		},
	}}
	want := map[string]float64{
		"radio_up": 1, "radio_starts_total": 3,
		"patch_failed a": 0, "patch_up a": 1, "patch_left_out a": 0, "patch_links_total a": 2, "patch_frames_total a": 604,
		"patch_frames_lost_total a": 21, "patch_frames_unreadable_total a": 1, "patch_gaps_total a": 4, "patch_battery_percent a": 80,
		"patch_failed b": 1, "patch_up b": 0, "patch_left_out b": 1, "patch_links_total b": 0,
		"patch_frames_lost_total b": 0, "patch_frames_unreadable_total b": 0, "patch_gaps_total b": 0,
		"patch_receiving a": 1, "patch_off_skin a": 0, "patch_receiving b": 0, "patch_off_skin b": 0,
		"patch_failed c": 0,
	}
	got := map[string]float64{}
	for _, s := range w.metrics() {
		if strings.HasPrefix(s.Name, "patch_") || strings.HasPrefix(s.Name, "radio_") {
			got[strings.TrimSpace(s.Name+" "+s.Of)] = s.Value
		}
	}
	if !maps.Equal(got, want) {
		t.Errorf("figures = %v, want %v", got, want)
	}
}

// A stream or a strap without ECG may have a frame for each heartbeat.
func TestNoMetricCountsHeartbeats(t *testing.T) {
	for _, s := range linkMetrics("a", intake.LinkStatus{Counts: ble.Counts{Frames: 604}}) {
		if s.Value == 604 {
			t.Errorf("%s counts them", s.Name)
		}
	}
}
