package network

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"statnet/chain"
	"statnet/chain/record"
	"statnet/config"
	"statnet/crypto/pki"
	"statnet/internal/cli"
	"statnet/roles/operator/provision"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestALostVerifierIsRemovedBeforeTheUpgrade updates every machine of a ledger of version 7, whose
// v4 is lost. The policy cannot be amended until the roster has changed and the ledger is upgraded.
func TestALostVerifierIsRemovedBeforeTheUpgrade(t *testing.T) {
	n := long(t, Options{Protocol: 7, Absent: []string{"v4"}})
	status := func() string {
		out, _ := statnet(t.Context(), n.On("op-1", "status")...)
		return out
	}
	testkit.Eventually(t, "status names v4", func() bool {
		return strings.Contains(status(), "rules 8 begin when all 4 verifiers know them; no answer: v4")
	})

	key := filepath.Join(filepath.Dir(n.Dir("op-1")), provision.OfficerKey)
	amendment := n.On("op-1", "policy", "revoke", "dr-a", "--patient", "p-0001", "--yes", "--officer-key", key)
	_, err := statnet(t.Context(), amendment...)
	refusal, ok := errors.AsType[*cli.Error](err)
	must.Equal(t, ok, true)
	must.Equal(t, refusal.Cause, chain.Updating)
	must.Equal(t, refusal.Code, cli.Unavailable)
	must.Equal(t, refusal.Next, "statnet status names the verifiers to update")

	mustRun(t, n.On("op-1", "roster", "propose", "--remove-verifier", "v4", "--out", n.File("v4.json"))...)
	for _, v := range []string{"v1", "v2", "v3"} {
		mustRun(t, n.On(v, "roster", "approve", n.File("v4.json"), "--yes")...)
	}
	testkit.Eventually(t, "the ledger is upgraded", func() bool { return strings.Contains(status(), "8, up to date") })
	answered(t, n, 3)
	must.Contains(t, mustRun(t, amendment...), "on the ledger")
}

// beginWith signs GENESIS again with an older protocol version, before any node has started.
func (n *Net) beginWith(protocol uint64) {
	e, err := record.Decode(n.written.Genesis)
	must.OK(n.t, err)
	genesis := e.Payload.(*record.Genesis)
	genesis.FSM = protocol
	operator, err := config.ReadNode(n.Config("op-1"))
	must.OK(n.t, err)
	key, err := pki.LoadRecordKey(operator.Keys.RecordKeyFile, operator.Path())
	must.OK(n.t, err)
	n.written.Genesis, err = record.Seal("", key, genesis)
	must.OK(n.t, err)
	for _, m := range n.members {
		testkit.Write(n.t, filepath.Join(m.Dir, provision.GenesisFile), n.written.Genesis)
	}
}
