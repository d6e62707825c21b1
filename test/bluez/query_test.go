//go:build e2e && linux

package bluez

import (
	"encoding/json"
	"errors"
	"math"
	"testing"
	"time"
)

const (
	querierFile = "/tmp/ward/dr-a/node.yaml"
	epochDelay  = 3 * time.Minute // querier.EpochDelay; importing it would double the size of the tests
)

// query starts a server and a verifier, without proofs, and asks for the mean RR interval of the
// first patient. The result must account for every beat that finishEpoch has checked in that epoch.
func (w *strapGateway) query(t *testing.T) {
	time.Sleep(time.Until(w.epochEnd.Add(epochDelay)))
	w.background(t, "systemd-cat", "statnet", "verifier", "--config", "/tmp/ward/v1/node.yaml")
	w.background(t, "systemd-cat", "statnet", "server", "--config", "/tmp/ward/s1/node.yaml")
	var result struct {
		Value float64
		Beats int
	}
	await(t, "the query has a complete result", func() error {
		out, err := execute("statnet", "query", "--config", querierFile, "--output", "json", "--stat", "mean", "--patient", first.patient(),
			"--from", w.epochEnd.Add(-10*time.Minute).Format(time.RFC3339), "--to", w.epochEnd.Format(time.RFC3339))
		if err != nil {
			t.Log(err)
			time.Sleep(10 * time.Second) // the policy limits repeated queries
		}
		return errors.Join(err, json.Unmarshal([]byte(out), &result))
	})
	beats := first.stored(t).between(time.Unix(0, 0), w.epochEnd)
	recorded := w.epochEnd.Sub(time.UnixMicro(beats[0].At))
	want := len(beats) - 1 // the first beat has no interval
	check(t, unless(math.Abs(result.Value-800) < 0.5 && result.Beats == want, "the result is %+v, want a mean of 800 ms over %d beats", result, want))
	t.Logf("query: mean RR interval %.1f ms over %d beats in %v of ECG", result.Value, result.Beats, recorded.Round(time.Second))

	patches := statnet[struct{ Patches []linkStatus }](t, "status", "--patches", "--config", querierFile).Patches
	check(t, unless(len(patches) == 2 && patches[0].Encrypted && patches[1].Encrypted, "status --patches reports %+v, want two encrypted links", patches))
}
