package health

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/chain/samples"
	"statnet/roles/node/nodestate"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/wire"
)

// midEpoch is a time at which no gateway is about to begin an epoch.
var midEpoch = time.Date(2027, 1, 1, 12, 3, 0, 0, time.UTC)

// saysOfGateway returns the response of a server with a report on the SAMPLEs of gw-1.
func saysOfGateway(commits string, attached ...string) response {
	return response{Health: nodestate.OKText, Attached: attached, Detail: map[string]string{wire.CommitsPrefix + "gw-1": commits}}
}

func TestNewKeysWaitForAGatewayOnlyIfItCouldLoseAnEpoch(t *testing.T) {
	const earlier = "2027-01-01T11:00:00Z"
	for name, tt := range map[string]struct {
		home, standby response
		committed     string
		pace          string
		after         time.Duration // midEpoch
		want          string        // in the reason; "" for no wait
	}{
		"all is decided":           {home: saysOfGateway("decided", "gw-1"), committed: earlier},
		"it waits for a BATCH":     {home: saysOfGateway("pending", "gw-1"), committed: earlier, want: "an epoch under way"},
		"it catches up":            {home: saysOfGateway("pending", "gw-1"), committed: earlier, pace: "{}", want: "catching up"},
		"only its standby waits":   {home: saysOfGateway("decided", "gw-1"), standby: saysOfGateway("pending"), committed: earlier, want: "an epoch under way"},
		"only its home waits":      {home: saysOfGateway("pending", "gw-1"), standby: saysOfGateway("decided"), committed: earlier, want: "an epoch under way"},
		"it left before any BATCH": {home: saysOfGateway(""), committed: wire.NeverCommitted, want: "it is away"},
		"it is with a standby":     {home: saysOfGateway(""), standby: saysOfGateway("decided", "gw-1"), committed: earlier},
		"it has left":              {home: saysOfGateway(""), committed: earlier, want: "it is away"},
		"its server is silent":     {home: response{err: errors.New("refused")}, committed: wire.NeverCommitted, want: "it is away"},
		"6 s before an epoch ends": {home: saysOfGateway("decided", "gw-1"), committed: earlier, after: 114 * time.Second},
		"5 s before":               {home: saysOfGateway("decided", "gw-1"), committed: earlier, after: 115 * time.Second, want: "an epoch under way"},
		"34 s after":               {home: saysOfGateway("decided", "gw-1"), committed: earlier, after: 154 * time.Second, want: "an epoch under way"},
		"35 s after":               {home: saysOfGateway("decided", "gw-1"), committed: earlier, after: 155 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			l := fsmtest.Keyed(t, fsmtest.Options{Proofs: true, Gateways: 1})
			c := summarise(l.Cluster, map[string]response{"server/s1": tt.home, "server/s2": tt.standby,
				"verifier/v1": says(1, map[string]string{committed + "gw-1": tt.committed, samples.PacePrefix + "gw-1": tt.pace})})
			waits := c.GatewayWaits(l.State, midEpoch.Add(tt.after))
			must.Equal(t, len(waits), min(len(tt.want), 1))
			for _, w := range waits {
				must.Equal(t, w.For, "gateway/gw-1")
				must.Contains(t, w.Reason, tt.want)
			}
		})
	}
}

func TestNewKeysWaitForNoGatewayThatCannotHaveSigned(t *testing.T) {
	first := fsmtest.Keyed(t, fsmtest.Options{Gateways: 1})
	must.Equal(t, summarise(first.Cluster, nil).GatewayWaits(first.State, midEpoch), nil)

	l := fsmtest.Keyed(t, fsmtest.Options{Proofs: true, Gateways: 1})
	withoutPatients := []record.Member{fsmtest.Member("gateway/gw-9")}
	l.Must("operator/op-1", l.Roster(record.RosterBody{Kind: record.RosterMembers, Added: withoutPatients, Removed: []string{"gateway/gw-1"}}))
	must.Equal(t, summarise(l.Cluster, nil).GatewayWaits(l.State, midEpoch), nil)
}

func TestNewKeysWaitForAnEmptiedGatewayOnlyWhileItsEpochsCouldBeAccepted(t *testing.T) {
	w := fsmtest.NewWard(fsmtest.Keyed(t, fsmtest.Options{Proofs: true}))
	for _, patient := range w.Cluster.Gateways[0].Patients {
		w.Place(patient, "gw-2")
	}
	emptied := time.UnixMilli(int64(w.NowMS))
	for after, isAwaited := range map[time.Duration]bool{fsm.MaxSampleAge - time.Hour: true, fsm.MaxSampleAge + time.Hour: false} {
		waits := summarise(w.Cluster, nil).GatewayWaits(w.State, emptied.Add(after))
		must.Equal(t, waits[0].For == "gateway/gw-1", isAwaited)
	}
}

func TestARestoreIsAdvisedBeforeARemoval(t *testing.T) {
	l := fsmtest.Keyed(t, fsmtest.Options{Proofs: true, Gateways: 1})
	c := summarise(l.Cluster, nil)
	c.operatorFile = "op-1/node.yaml"
	must.HasSuffix(t, c.GatewayWaits(l.State, midEpoch)[0].Remedy, "sudo statnet restore FILE\n"+
		"only if it cannot be restored, remove it, which takes all its recordings out of later results: "+
		"statnet roster propose --remove gateway/gw-1 --out remove-gw-1.json --config op-1/node.yaml && "+
		"statnet roster approve remove-gw-1.json --config op-1/node.yaml")
}

func TestNewKeysWaitForACollectiveKeyThatIsProvenWithThem(t *testing.T) {
	l := fsmtest.Keyed(t, fsmtest.Options{Proofs: true})
	k, _ := l.State.CurrentKey()
	c := &Cluster{Nodes: []Node{{Path: "server/s1", Role: "server", Health: nodestate.OKText}, {Path: "server/s2", Role: "server", Health: nodestate.UnreachableText}}}
	awaited := func() (all []string) {
		for _, w := range c.KeyWaits(l.State) {
			all = append(all, w.For)
		}
		return all
	}
	must.Equal(t, awaited(), []string{"server/s1"})
	c.Nodes[0].Detail = map[string]string{"key_epoch": fmt.Sprint(k.Generation)}
	must.Equal(t, awaited(), nil)

	next := fsmtest.Digest("keys")
	l.Must("operator/op-1", l.Roster(record.RosterBody{Kind: record.RosterProofs, Manifest: next[:], System: l.State.ProofSystem()}))
	must.Equal(t, awaited(), []string{"server/s2", "the servers"})
}

func TestLostProofKeysNeedACeremony(t *testing.T) {
	c := &Cluster{operatorFile: "op-1/node.yaml", manifest: record.Hash{0xab}}
	got := c.remedyFor(Node{Path: "server/s1", Role: "server", Health: wire.HealthNoProofKeys})
	must.Equal(t, got, "statnet ceremony run keys-after-ab000000 --config op-1/node.yaml")
}
