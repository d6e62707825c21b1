package gateway

import (
	"bytes"
	"errors"
	"slices"
	"testing"
	"time"

	"statnet/chain/record"
	"statnet/config"
	"statnet/crypto/pki"
	"statnet/ecg"
	"statnet/roles/gateway/intake"
	"statnet/roles/node/health"
	"statnet/store"
	"statnet/test/must"
)

// TestPatchesForTheirReaders checks that an operator sees every patient and a doctor those that
// a rule names. No reader accepts a report sealed for another reader or by another gateway.
func TestPatchesForTheirReaders(t *testing.T) {
	operator, doctor := keyOf(t, "operator/op-1"), keyOf(t, "querier/dr-a")
	w := newGatewayUnderTest(t, func(_ *gatewayUnderTest, cfg *Config, _ *record.Query) {
		live := *cfg.Cluster
		live.Operators, live.Queriers = slices.Clone(live.Operators), slices.Clone(live.Queriers)
		live.Operators[0].RecordKey, live.Queriers[0].RecordKey = config.Hex(operator.Public()), config.Hex(doctor.Public())
		cfg.Live = func() *config.Cluster { return &live }
	})
	w.collector = fakeCollector{collector: w.collector, status: intake.Status{Patches: []intake.PatchStatus{
		{ID: "patch-1", Patient: "p-0001", State: intake.Running, Link: &intake.LinkStatus{Up: true, Encrypted: true, Battery: 80}},
		{ID: "patch-2", Patient: "p-0002", State: intake.Failed, Why: "no such file"},
	}}}
	now := time.Unix(1_790_000_000, 0).UTC()
	sealed, err := w.sealPatches(w.patchStates(), now)
	if err != nil || len(sealed) != 1+len(w.Config.Cluster.Operators) {
		t.Fatalf("%d reports, %v, want one for each operator and one for dr-a", len(sealed), err)
	}
	from := [32]byte(w.Config.Cluster.Gateways[0].RecordKey)
	all, err := health.OpenPatches(sealed["operator/op-1"], operator, w.origin, "gw-1", from)
	if err != nil || !all.At.Equal(now) || len(all.Patches) != 2 {
		t.Fatalf("the operator reads %+v, %v", all, err)
	}
	first, second := all.Patches[0], all.Patches[1]
	if first.Patient != "p-0001" || first.State != "connected" || *first.Battery != 80 || first.LastBeat.Unix() != (firstEpoch+3)*300-1 || second.State != "failed: no such file" || second.Battery != nil {
		t.Errorf("the operator reads %+v", all.Patches)
	}
	if first.Encrypted == nil || !*first.Encrypted || second.Encrypted != nil {
		t.Errorf("encrypted: %v and %v, want true for the link and nothing for the file", first.Encrypted, second.Encrypted)
	}
	named, err := health.OpenPatches(sealed["querier/dr-a"], doctor, w.origin, "gw-1", from)
	if err != nil || len(named.Patches) != 1 || named.Patches[0].Patient != "p-0001" {
		t.Errorf("the doctor reads %+v, %v, want p-0001 alone", named, err)
	}
	if _, err := health.OpenPatches(sealed["operator/op-1"], doctor, w.origin, "gw-1", from); err == nil {
		t.Error("the doctor reads the operator's report")
	}
	short, err := pki.Seal(doctor.Public(), []byte("{}"))
	must.OK(t, err)
	for name, tt := range map[string]struct {
		sealed          []byte
		origin, gateway string
		from            [32]byte
	}{
		"another ledger":  {sealed["querier/dr-a"], "other", "gw-1", from},
		"another gateway": {sealed["querier/dr-a"], w.origin, "gw-2", from},
		"another key":     {sealed["querier/dr-a"], w.origin, "gw-1", [32]byte{1}},
		"no signature":    {short, w.origin, "gw-1", from},
	} {
		if _, err := health.OpenPatches(tt.sealed, doctor, tt.origin, tt.gateway, tt.from); !errors.Is(err, health.ErrPatchReport) {
			t.Errorf("%s: %v, want %v", name, err, health.ErrPatchReport)
		}
	}
	if bytes.Contains(sealed["operator/op-1"], []byte("p-0001")) {
		t.Error("not sealed")
	}
}

func keyOf(t *testing.T, path string) *pki.RecordKey {
	t.Helper()
	k, err := pki.GenerateKey(path)
	must.OK(t, err)
	return k
}

// TestGist checks which changes trigger an early report. The first heartbeat, a patch going off
// and a low battery do, and a further heartbeat does not.
func TestGist(t *testing.T) {
	high, low := 80, 9
	state := health.PatchState{Patient: "p-0001", Patch: "patch-1", State: "connected", Battery: &high, LastBeat: time.Unix(100, 0)}
	same, first, off, empty := state, state, state, state
	same.LastBeat, first.LastBeat, off.State, empty.Battery = time.Unix(200, 0), time.Time{}, "down: out of range", &low
	if changeKey([]health.PatchState{same}) != changeKey([]health.PatchState{state}) {
		t.Error("another heartbeat is told at once")
	}
	for name, changed := range map[string]health.PatchState{"a first heartbeat": first, "a patch that is off": off, "a low battery": empty} {
		if changeKey([]health.PatchState{changed}) == changeKey([]health.PatchState{state}) {
			t.Errorf("%s is not told at once", name)
		}
	}
}

// TestIdlePatchHidesItsLink checks that an idle patch's state does not reveal its link. An event
// keeps the link up, and servers see the size of a report.
func TestIdlePatchHidesItsLink(t *testing.T) {
	w := newGatewayUnderTest(t)
	var states [][]health.PatchState
	for _, up := range []bool{true, false} {
		link := &intake.LinkStatus{Idle: true, Up: up, Encrypted: up, Battery: 80}
		w.collector = fakeCollector{collector: w.collector, status: intake.Status{Patches: []intake.PatchStatus{{ID: "patch-1", Patient: "p-0001", Link: link}}}}
		states = append(states, w.patchStates())
	}
	must.Equal(t, states[0], states[1]) // while connected, and afterwards
}

// TestPatchStatesReportTheLastHeartbeatBeforeNoise has a run that takes two polls to search.
func TestPatchStatesReportTheLastHeartbeatBeforeNoise(t *testing.T) {
	w := newGatewayUnderTest(t)
	const from, to = firstEpoch + 3, firstEpoch + 203
	noise := store.PatientBatch{Until: to * microsPerEpoch}
	for k := int64(from); k <= to; k++ {
		noise.Beats = append(noise.Beats, ecg.Beat{At: k*microsPerEpoch + 1e6, RR: 400, Flags: ecg.Quality})
	}
	_, err := w.Store.Append(store.Batch{patient: noise})
	must.OK(t, err)
	must.Equal(t, w.patchStates()[0].LastBeat, time.Time{})
	must.Equal(t, w.patchStates()[0].LastBeat, time.Unix(from*300-1, 0).UTC())
}
