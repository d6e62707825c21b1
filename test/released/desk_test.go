package released

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/fxamacker/cbor/v2"

	"statnet/chain/fsm"
	"statnet/chain/merkle"
	"statnet/chain/record"
	"statnet/roles/node/numbered"
	"statnet/roles/querier"
	"statnet/roles/querier/outcome"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestPackedTrendsAreRestored restores a ledger.state of format 5, in which 4ae13a3c has packed the four trends of the day
// before. They must be those that its `ledger log` listed, and the state must be that of a replay.
func TestPackedTrendsAreRestored(t *testing.T) {
	level.SkipIfQuick(t)
	dir := unpack(t, deskWard)
	file := testkit.Read(t, dir, "gw-1/data/ledger.state")
	snapshot := file[merkle.HashSize : len(file)-4] // between root and checksum
	var stored storedState
	must.OK(t, cbor.Unmarshal(snapshot, &stored))
	must.Equal(t, stored.Format, 5)
	packed := stored.Data["Packed"].(map[any]any)

	cfg, v := verifierConfig(t, dir), openVerifier(t, dir)
	restored, err := fsm.Restore(cfg.Cluster, snapshot, v.Leaf)
	must.OK(t, err)
	must.Equal(t, restored.Digest(), replay(t, cfg, v, restored.Size()).Digest())

	clock := func(unix uint64) string { return time.Unix(int64(unix), 0).UTC().Format("2006-01-02 15:04") }
	got := map[string]string{}
	for id := range packed {
		q, found := restored.Query(record.Hash(id.(cbor.ByteString).Bytes()))
		must.Equal(t, found, true)
		got[fmt.Sprintf("%x", q.ID[:8])] = fmt.Sprintf("%d %s, %s to %s; %d %s", q.Leaf, q.Querier, clock(q.Record.From), clock(q.Record.To), q.CloseLeaf, q.Outcome)
	}
	must.Equal(t, got, map[string]string{
		"81968879e3f8dd07": "30 querier/dr-a, 2026-12-31 13:55 to 2026-12-31 14:00; 32 no_answers",
		"da81af6168152505": "34 querier/dr-a, 2026-12-31 14:00 to 2026-12-31 14:05; 36 no_answers",
		"8e81e0cb9e9d9706": "39 querier/dr-a, 2026-12-31 13:55 to 2026-12-31 14:00; 41 complete",
		"85edece4de4ab415": "43 querier/dr-a, 2026-12-31 14:00 to 2026-12-31 14:05; 45 complete",
	})
}

// TestAReleasedPolicyLendsItsPatch compares the policy in force with what `patient list` of 4ae13a3c printed.
func TestAReleasedPolicyLendsItsPatch(t *testing.T) {
	level.SkipIfQuick(t)
	dir := unpack(t, deskWard)
	var printed struct {
		Patients []struct {
			Patient string
			Cohorts []string
			Straps  []numbered.Patch
		}
	}
	must.OK(t, json.Unmarshal(testkit.Read(t, dir, "patients.json"), &printed))
	must.Equal(t, len(printed.Patients), 1)
	want := printed.Patients[0]

	openVerifier(t, dir).View(func(s *fsm.State) {
		must.Equal(t, numbered.Loans(s.Cluster()), []numbered.Loan{{Number: want.Straps[0], Patients: []string{want.Patient}}})
		var cohorts []string
		for _, c := range numbered.Cohorts(s.Cluster()) {
			cohorts = append(cohorts, c.ID)
		}
		must.Equal(t, cohorts, want.Cohorts)
	})
}

// TestAStoredPageStaysComparable renders a result of 4ae13a3c again. The dashboard compares two pages only if they have
// the same Whom, and the same name of their first figure.
func TestAStoredPageStaysComparable(t *testing.T) {
	level.SkipIfQuick(t)
	dir := unpack(t, deskWard)
	printed := readAnswer(t, filepath.Join(dir, "answer.json"))
	q := openQuerier(t, dir, openVerifier(t, dir))
	q.Now = func() time.Time { return afterReleases }
	kept, err := q.Find(printed.ID)
	must.OK(t, err)
	stored, err := outcome.Load(q, kept)
	must.OK(t, err)
	result, err := q.Fetch(t.Context(), kept, querier.Request{})
	must.OK(t, err)

	got, want := q.ReportInput(result).Page(), stored.Page
	must.Equal(t, got.Whom, want.Whom)
	must.Equal(t, got.Figures[0].Name, want.Figures[0].Name)
	must.Equal(t, got.Figures[0].Value, want.Figures[0].Value)

	caveats := want.Caveats()
	must.Equal(t, len(caveats.Faults), 0)
	must.Equal(t, len(caveats.Synthetic), 1)
	must.Equal(t, len(caveats.Permanent), 1)
}
