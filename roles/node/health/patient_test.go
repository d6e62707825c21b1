package health

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"statnet/config"
	"statnet/test/must"
)

var noon = time.Date(2026, 12, 22, 12, 0, 0, 0, time.UTC)

// TestEverySentenceOfAGateway lists what any build can report, with the verdict while the last heartbeat is recent.
// Status, Ward and notify treat every condition but Recorded as a problem.
func TestEverySentenceOfAGateway(t *testing.T) {
	for _, tt := range []struct {
		state string
		kind  Kind
		want  Condition
		lost  bool // listed in patients_lost
	}{
		{"running", Running, Recorded, false},
		{"ended", Ended, Recorded, false},
		{"connected", Connected, Recorded, false},
		{"connected, start refused: code 3", Connected, Recorded, false},
		{"down: out of range", Down, Recorded, false},
		{"idle: no heartbeat for over an hour; the patch may sleep until it is worn again", Idle, Silent, false},
		{"left out: it comes before every crash of the radio", Quarantined, Silent, false},
		{"no patch", NoPatch, Silent, false},
		{"waiting: the policy does not give its patient to this gateway", Waiting, Silent, false},
		{"failed", FileFailed, Silent, true},
		{"failed: open rr.txt: no such file", FileFailed, Silent, true},
		{"failed, tried again every minute: the disk is full", LinkFailed, Silent, true},
		{"in no answer: a row is damaged", Uncommitted, Omitted, true},
		{"unknown: gw-1 does not run, or does not reach its server", Offline, Unreported, false},
		{"", UnknownKind, Unknown, false},
		{"running late", UnknownKind, Unknown, false},
		{"paused: by a later build", UnknownKind, Unknown, false},
	} {
		x := Patch{PatchState{Patient: "p-1", State: tt.state, LastBeat: noon}, "gw-1", noon}
		got, lost := x.Judge(noon), len((&Patches{Patches: []Patch{x}}).lostPatients()) > 0
		if x.Kind() != tt.kind || got.Condition != tt.want || lost != tt.lost || got.IsRecorded() != (got.Cause == "") {
			t.Errorf("%q: kind %d, lost %t, %+v; want kind %d, lost %t, condition %d", tt.state, x.Kind(), lost, got, tt.kind, tt.lost, tt.want)
		}
		if x.LastBeat = noon.Add(-time.Hour); x.Judge(noon).IsRecorded() {
			t.Errorf("%q counts as recorded without a heartbeat for an hour", tt.state)
		}
	}
}

func TestOnlyACurrentReportOfARecentHeartbeatIsEvidence(t *testing.T) {
	const s = time.Second
	for name, tt := range map[string]struct {
		report, beat time.Duration // before now
		want         Condition
	}{
		"at the limits":               {Silence, Silence, Recorded},
		"an old heartbeat":            {0, Silence + s, Silent},
		"an old report":               {Silence + s, Silence + s, Unreported},
		"a report a little ahead":     {-Silence, -Silence, Recorded},
		"a report from the future":    {-Silence - s, -Silence - s, Unreported},
		"old by the gateway's clock":  {-Silence, s, Silent},
		"a heartbeat a little ahead":  {0, -maxLead, Recorded},
		"a heartbeat from the future": {0, -maxLead - s, Unknown},
	} {
		x := Patch{PatchState{Patient: "p-1", State: "connected", LastBeat: noon.Add(-tt.beat)}, "gw-1", noon.Add(-tt.report)}
		if got := x.Judge(noon); got.Condition != tt.want {
			t.Errorf("%s: %+v, want condition %d", name, got, tt.want)
		}
	}
}

func TestTheLastLinesSayWhoIsRecorded(t *testing.T) {
	cluster := &config.Cluster{
		Gateways:  []config.Gateway{{ID: "gw-1", Patients: []string{"p-1", "p-2", "p-3"}}, {ID: "gw-2", Patients: []string{"p-4"}}, {ID: "gw-3", Patients: []string{"p-5"}, Removed: true}},
		Operators: []config.Operator{{ID: "op-1"}}, Queriers: []config.Querier{{ID: "dr-a"}, {ID: "res-1"}},
		Policy: []config.Rule{{Querier: "dr-a", Patients: []string{"p-1"}}},
	}
	reports := &Patches{Patches: []Patch{
		{PatchState{Patient: "p-1", State: "connected", LastBeat: noon}, "gw-1", noon},
		{PatchState{Patient: "p-2", State: "down: out of\x1b range", LastBeat: noon.Add(-time.Hour)}, "gw-1", noon},
		{PatchState{Patient: "p-4", State: "connected", LastBeat: noon}, "gw-1", noon}, // she has moved
	}}
	for reader, want := range map[string][]string{
		"operator/op-1": {
			"1 of 5 patients is recorded.",
			"NOT RECORDED at gw-1: patient p-2: no heartbeat for 60 min (down: out of",
			"NOT RECORDED at gw-1: patient p-3: the last report of gw-1 lacks a patient",
			"NOT RECORDED at gw-2: patient p-4: no report has come from gw-2",
			"NOT RECORDED at gw-3: patient p-5: gw-3 has left the roster",
		},
		"querier/dr-a":  {"1 of 1 patient is recorded. This node cannot judge 4 other patients."},
		"querier/res-1": {"This node cannot judge whether patients are recorded."},
		"server/s1":     {"This node cannot judge whether patients are recorded."},
	} {
		c := &Cluster{}
		c.Judge(Roster{cluster: cluster, reader: reader, isCurrent: true}, reports, noon)
		got := c.Patients.notes()
		must.Equal(t, len(got), len(want))
		for i := range want {
			if !strings.HasPrefix(got[i], want[i]) || strings.Contains(got[i], "\x1b") {
				t.Errorf("%s: line %q, want %q", reader, got[i], want[i])
			}
		}
		must.Equal(t, c.Patients.IsComplete(), reader == "operator/op-1")
	}
}

func TestZeroValuesClaimNothing(t *testing.T) {
	must.Equal(t, Patient{}.IsRecorded(), false)
	must.Equal(t, Census{}.IsComplete(), false)
	must.Equal(t, Node{}.OK(), false)
	must.Equal(t, (&Cluster{}).Healthy(), false)
	must.Equal(t, (&Issuer{}).IsFaulty(), true)
	must.Equal(t, (&Backup{}).IsFaulty(), true)
	var later Patient
	must.OK(t, json.Unmarshal([]byte(`{"condition": "of a later build"}`), &later))
	must.Equal(t, later.Condition, Unknown)
}

func TestAWrongClockGivesNoEvidence(t *testing.T) {
	cluster := &config.Cluster{Gateways: []config.Gateway{{ID: "gw-1", Patients: []string{"p-1"}}}, Operators: []config.Operator{{ID: "op-1"}}}
	for name, tt := range map[string]struct {
		lead    time.Duration // of this machine
		gateway string        // its health
		age     time.Duration // of the report by this machine's clock
		want    Condition
	}{
		"a small error is corrected":       {Silence, "ok", Silence + time.Minute, Recorded},
		"so is a small lag":                {-Silence, "ok", time.Minute, Unreported},
		"an old report looks current":      {-time.Hour, "ok", 0, Unreported},
		"the gateway's clock is the fault": {0, "wrong clock: 60 min ahead of the cluster", 0, Unreported},
	} {
		c, at := &Cluster{ClockLead: tt.lead, Nodes: []Node{{Path: "gateway/gw-1", Health: tt.gateway}}}, noon.Add(-tt.age)
		reports := &Patches{Patches: []Patch{{PatchState{Patient: "p-1", State: "connected", LastBeat: at}, "gw-1", at}}}
		c.Judge(LastKnownRoster(cluster, "operator/op-1"), reports, noon)
		if got := c.Patients.Judged[0]; got.Condition != tt.want {
			t.Errorf("%s: %+v, want condition %d", name, got, tt.want)
		}
	}
}

func TestOnlyAnEndedFileWithHeartbeatsIsCalledImported(t *testing.T) {
	hourAgo := noon.Add(-time.Hour)
	for _, tt := range []struct {
		state        string
		beat, report time.Time
		want         string
	}{
		{"ended", hourAgo, noon, "IMPORTED at gw-1"},
		{"ended: only a part", hourAgo, noon, "T11:00:00Z (ended: only a part)"},
		{"ended", time.Time{}, noon, "NOT RECORDED"},
		{"ended", hourAgo, hourAgo, "NOT RECORDED"},
		{"failed: refused", hourAgo, noon, "NOT RECORDED at gw-1: patient p-1: failed: refused"},
	} {
		x := Patch{PatchState{Patient: "p-1", State: tt.state, LastBeat: tt.beat}, "gw-1", tt.report}
		must.Contains(t, x.Judge(noon).note(), tt.want)
	}
}
