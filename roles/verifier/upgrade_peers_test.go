package verifier

import (
	"strings"
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/crypto/he"
	"statnet/roles/node/provision"
	"statnet/test/wardtest"
	"statnet/wire"
)

// TestOlderCallersAreNamed checks over the network that a querier of an older build must update
// before it can register a query, and that the status lists an older server until it calls with
// this build.
func TestOlderCallersAreNamed(t *testing.T) {
	w := wardtest.Small(t, provision.Spec{})
	v := orFatal(Open(wardtest.Open(t, w.Written, "v1"), w.API, w.Raft, WithHeartbeat(50*time.Millisecond)))(t)
	defer wardtest.Start(t, v.Run, &v.Ready)()
	as := func(id string, protocol uint64) *wire.VerifierClient {
		n := wardtest.Open(t, w.Written, id)
		d := wire.NewDialer(wire.DialerConfig{Credentials: n.Credentials, Addresses: map[string]string{"verifier/v1": n.Cluster.Verifiers[0].Address}, LedgerProtocol: protocol})
		t.Cleanup(func() { d.Close() })
		return d.Verifier("v1")
	}
	ctx, key := t.Context(), []byte("key")
	digest := he.DigestOf(key)
	old, current := as("dr-a", 0), wardtest.Open(t, w.Written, "dr-a").Dialer.Verifier("v1")

	_, planErr := old.Plan(ctx, []byte("query"))
	for what, err := range map[string]error{"plan": planErr, "store the key": old.PutBlob(ctx, digest[:], key)} {
		if err == nil || !strings.HasSuffix(err.Error(), updateThisMachine) {
			t.Errorf("%s for an older querier: %v, want %q", what, err, updateThisMachine)
		}
	}
	if err := current.PutBlob(ctx, digest[:], key); err != nil {
		t.Errorf("store the key of this build's querier: %v", err)
	}
	for client, want := range map[*wire.VerifierClient]string{old: updateThisMachine, current: "ok", as("op-1", 0): "ok"} {
		if got := orFatal(client.Status(ctx))(t).Health; got != want {
			t.Errorf("health = %q, want %q", got, want)
		}
	}
	for _, protocol := range []uint64{0, fsm.Version} {
		orFatal(as("s1", protocol).Checkpoint(ctx))(t)
		if _, listed := orFatal(current.Status(ctx))(t).Detail[wire.ProtocolKnown+" server/s1"]; listed != (protocol == 0) {
			t.Errorf("a server that claims rules %d is listed as older: %t", protocol, listed)
		}
	}
}
