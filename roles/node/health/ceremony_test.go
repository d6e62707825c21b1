package health

import (
	"errors"
	"strings"
	"testing"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node/contributor"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// reporting returns the status of a cluster whose first verifier responds as given, and whose other
// nodes are healthy.
func reporting(c *config.Cluster, first response) *Cluster {
	responses := map[string]response{}
	for _, m := range c.Members() {
		responses[m.Path()] = response{Role: m.Role, Health: "ok"}
	}
	responses["verifier/v1"] = first
	out := summarise(c, responses)
	out.expectCeremony()
	return out
}

func printed(t *testing.T, c *Cluster, f cli.Format) string {
	t.Helper()
	var out strings.Builder
	must.OK(t, c.Print(&out, f))
	return strings.Join(strings.Fields(out.String()), " ")
}

func TestTheCeremonyIsShown(t *testing.T) {
	says := func(progress string) response {
		return response{Health: "ok", Detail: map[string]string{contributor.StatusKey: progress}}
	}
	for name, tt := range map[string]struct {
		first     response
		row, note string
	}{
		"running":     {says(`{"state":"running","step":9,"steps":43,"waiting_for":"server/s2"}`), "proofs setting up, step 9 of 43, waiting for server/s2", "answer only patient trends"},
		"old history": {says(`{"state":"blocked","reason":"too old"}`), "proofs blocked: too old", "statnet ceremony run keys --since 7d"},
		"a cheat": {says(`{"state":"stopped","invalid_contribution":"server/s2"}`),
			"proofs stopped: the contribution of server/s2 is invalid", "next for proofs: replace server/s2"},
		"no coordinator": {response{err: errors.New("refused")}, "proofs setting up, waiting for verifier/v1: it is unreachable", "answer only patient trends"},
	} {
		c := reporting(fsmtest.ClusterOf(t, fsmtest.Options{}), tt.first)
		if got := printed(t, c, cli.Table); !strings.Contains(got, tt.row) || !strings.Contains(got, tt.note) || strings.Contains(got, "ceremony=") {
			t.Errorf("%s: %s\nwant %q and %q", name, got, tt.row, tt.note)
		}
		if got := printed(t, c, cli.JSON); !strings.Contains(got, `"proofs": "none"`) || !strings.Contains(got, `"ceremony": { "state": `) {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func TestAnOpenHandoverCountsAsAHold(t *testing.T) {
	for health, want := range map[string]bool{"the ledger waits for v4 to run and cosign the change of verifiers": true, "ok": false} {
		c := reporting(fsmtest.ClusterOf(t, fsmtest.Options{}), response{Health: health})
		c.addRemedies()
		n, holds := c.Holding()
		must.Equal(t, holds, want)
		must.ContainsIf(t, n.Remedy, "start the verifiers", want)
	}
}

func TestASharedComputerIsNamed(t *testing.T) {
	cluster := fsmtest.ClusterOf(t, fsmtest.Options{})
	cluster.SharedComputer = []string{"server/s1", "server/s2", "server/s3", "verifier/v1"}
	c := reporting(cluster, response{err: errors.New("refused")})
	c.addRemedies()
	got := printed(t, c, cli.Table)
	for _, want := range []string{"All servers run on one computer. Its administrator can decrypt every gateway's sums.", "next for verifier/v1: on the shared computer: sudo statnet up"} {
		if !strings.Contains(got, want) {
			t.Errorf("%s\nwant %q", got, want)
		}
	}
}
