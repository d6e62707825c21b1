package health

import (
	"testing"

	"statnet/roles/operator/provision"
	"statnet/test/must"
	"statnet/test/wardtest"
)

// TestStatusShowsAFailedLookup uses a name that is refused without a name server.
func TestStatusShowsAFailedLookup(t *testing.T) {
	addresses := wardtest.Addresses(t, 1, 1)
	addresses.Servers[0] = "b..example:7000"
	w := wardtest.Write(t, provision.Spec{Servers: 1, Verifiers: 1, Gateways: 1, Patients: 1, Addresses: addresses})
	for _, n := range Of(t.Context(), wardtest.Open(t, w, "dr-a")).Nodes {
		for _, text := range []string{n.Remedy, n.cell(otherKey)} {
			must.ContainsIf(t, text, "this machine cannot resolve b..example (no such host)", n.Path == "server/s1")
		}
	}
}
