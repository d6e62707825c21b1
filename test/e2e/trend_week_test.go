//go:build e2e

package e2e

import (
	"cmp"
	"path/filepath"
	"testing"
	"time"

	"statnet/chain/trend"
	"statnet/config"
	"statnet/ecg/event"
	"statnet/roles/operator/provision"
	"statnet/stat"
	"statnet/test/harness"
	"statnet/test/level"
)

// TestTrendOfAWeek queries the longest window with ECG about 16 patients of one gateway. The size of
// an answer depends on the window alone, so half an hour of recordings reaches every limit. In a
// long run the first patient has recorded the whole week.
func TestTrendOfAWeek(t *testing.T) {
	t.Parallel()
	const patients, week = 16, 7 * 24 * time.Hour
	window, to := harness.Latest(week)
	history := map[string]time.Duration{}
	if level.Long {
		history["p-0001"] = week
	}
	recorded := func(patient string) time.Duration { return cmp.Or(history[patient], 30*time.Minute) }
	c := provisioned(t, provision.Spec{
		Verifiers: 1, Servers: 1, Gateways: 1, Patients: patients,
		Policy: func(c *config.Cluster) []config.Rule {
			return []config.Rule{{Querier: "dr-a", Purpose: "clinical", MinCohort: 1, Patients: c.Gateways[0].Patients,
				Signals: []string{"rr"}, Statistics: []string{string(stat.Trend), config.ECG}}}
		},
		Sources: func(_ int, patient string) []config.Source {
			return []config.Source{{Kind: config.SourceSynth, RateHz: 130, Rhythm: "pause", Start: to.Add(-recorded(patient)), History: config.Duration(recorded(patient))}}
		},
	})
	if level.Long {
		c.Reading = 20 * time.Minute // the gateway is ready only when it has analysed the week
	}
	c.Start("v1", "s1", "gw-1")
	receipt := filepath.Join(t.TempDir(), "week.receipt")
	out, _ := harness.Succeeds(t, append([]string{"query", "--config", c.File("dr-a"), "--output", "json", "--stat", "course", "--ecg", "--timeout", "2m", "--receipt", receipt}, window...)...)
	trends := harness.Decode[struct{ Value []stat.PatientTrend }](t, out).Value
	if len(trends) != patients {
		t.Fatalf("%d patients, want %d", len(trends), patients)
	}
	for _, p := range trends {
		epochs := int(recorded(p.Patient) / (5 * time.Minute))
		if p.AnalysedSeconds != uint64(300*epochs) || len(p.ECG) != min(epochs, trend.MaxStrips) || len(p.Pauses) == 0 {
			t.Fatalf("%s: %d s analysed, %d strips, %d pauses; want those of %d epochs", p.Patient, p.AnalysedSeconds, len(p.ECG), len(p.Pauses), epochs)
		}
		if first := p.Events[0]; first.Kind != event.Pause || first.Source != stat.FromECG || p.StripOf(first) == nil {
			t.Errorf("%s: the first event is %+v, want a pause from the ECG with its strip", p.Patient, first)
		}
	}
	harness.Unconfirmed(t, "the epochs, because the cluster had no proofs", receipt, "--config", c.File("op-1"))
}
