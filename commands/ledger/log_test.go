package ledger

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// TestLogSaysWhatHappened lists the records of one query from start to end.
func TestLogSaysWhatHappened(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{})
	l.Keygen()
	first := uint64(len(l.Leaves))
	id, _ := l.Run(l.QueryRecord())
	query := fmt.Sprintf("%x", id[:8])
	want := []string{
		"QUERY querier/dr-a " + query + " mean of rr, 2026-11-18 10:10 to 2026-11-18 11:10, clinical",
		"CUT verifier/v1  3 clocks",
		"TALLY verifier/v1 " + query + " 6 patients of 3 gateways, decrypted by servers [1 2]",
		"CUT verifier/v1  3 clocks",
		"END verifier/v1 " + query + " complete",
	}
	var got []string
	for i := first; i < first+uint64(len(want)); i++ {
		x, _, err := describeLeaf(i, l.Leaves[i])
		if err != nil || x.Index != i {
			t.Fatalf("line %d = %+v, %v", i, x, err)
		}
		got = append(got, fmt.Sprintf("%s %s %s %s", x.Type, x.Signer, x.Query, x.Summary))
	}
	if !slices.Equal(got, want) {
		t.Errorf("log =\n%q\nwant\n%q", got, want)
	}
	member := fsmtest.Member("gateway/gw-9")
	for _, tt := range []struct {
		body record.RosterBody
		want string
	}{
		{record.RosterBody{Kind: record.RosterMembers, Added: []record.Member{member}, Removed: []string{"gateway/gw-1"}}, "+gateway/gw-9, -gateway/gw-1"},
		{record.RosterBody{Kind: record.RosterProofs, Manifest: bytes.Repeat([]byte{7}, 32), From: 1_795_000_200}, "proof keys 0707070707070707, from 2026-11-18 11:10"},
	} {
		l.Must("operator/op-1", l.Roster(tt.body))
		if x, _, err := describeLeaf(9, l.Leaves[len(l.Leaves)-1]); err != nil || x.Summary != tt.want {
			t.Errorf("a ROSTER is %q, %v; want %q", x.Summary, err, tt.want)
		}
	}
	if x, _, err := describeLeaf(0, l.Leaves[0]); err != nil || x.Summary != "ward.example, n=4 f=1 q=3" {
		t.Errorf("GENESIS is %q, %v", x.Summary, err)
	}
	if _, _, err := describeLeaf(7, []byte("junk")); err == nil {
		t.Error("a leaf of junk has a line")
	}
}

func TestOnlyATableCallsACourseATrend(t *testing.T) {
	x := Line{Summary: summarisePayload(&record.Query{Statistic: "course", Params: []byte("v1 rr")})}
	must.Contains(t, x.summaryIn(cli.Table), "trend of rr")
	must.Contains(t, x.summaryIn(cli.CSV), "course of rr")
}

// TestOlderRecordsAreExplained covers the query records from before protocol version 5, which
// remain in older ledgers.
func TestOlderRecordsAreExplained(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{Proofs: true})
	id, own := record.Hash{1}, l.Own("gateway/gw-1")
	for _, tt := range []struct {
		signer string
		record record.Payload
		want   string
	}{
		{"gateway/gw-1", &record.Answer{QueryID: id, HomeServer: "server/s1", ProofSystem: record.ProofNone, Parts: []record.Part{{Patients: own}}}, "ANSWER 1 ciphertext, 2 patients"},
		{"gateway/gw-1", &record.Answer{QueryID: id, HomeServer: "server/s1", Outcome: record.DeclinedNoData}, "ANSWER declined: declined_no_data"},
		{"gateway/gw-1", l.SampleOf("gateway/gw-1", l.LastEpoch(), own...), "SAMPLE 2026-11-18 11:05, 2 patients"},
		{"verifier/v1", &record.Verdict{QueryID: id, Phase: record.PhaseAnswers, Version: "none/1", Items: []record.VerdictRun{{First: 7, Count: 3, Code: record.CodeValid}}}, "VERDICT phase 1: 3 valid "},
		{"server/s1", &record.Aggregate{QueryID: id, Attempt: record.AttemptTotal, Answers: []record.Run{{First: 7, Count: 3}}, Active: []byte{1, 2}, K: 256}, "AGGREGATE attempt 1, active servers [1 2]"},
		{"server/s1", &record.KeySwitch{QueryID: id, Share: record.Hash{0xab}, ShareSize: 1, Attempt: record.AttemptTotal}, "KEYSWITCH share ab00000000000000"},
		{"server/s1", &record.Result{QueryID: id, KeySwitches: []uint64{8}, Participants: 6}, "RESULT 6 participants, 0 excluded"},
		{"verifier/v1", &record.Close{QueryID: id, Outcome: record.OutcomeSumMissing}, "CLOSE sum_missing"},
	} {
		x, _, err := describeLeaf(9, l.Seal(tt.signer, tt.record))
		if got := x.Type + " " + x.Summary; err != nil || got != tt.want {
			t.Errorf("%q, %v; want %q", got, err, tt.want)
		}
	}
}

// TestShowPrintsTheWholeRecord checks that show prints byte strings in hexadecimal, lists as lists
// and outcomes in words, under the names that programs read.
func TestShowPrintsTheWholeRecord(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{})
	l.Keygen()
	id := l.Ask(l.QueryRecord())
	tally := l.TallyRecord(id)
	index := l.Must("verifier/v1", tally)
	s, err := decodeRecord(index, l.Leaves[index])
	must.OK(t, err)
	var got struct {
		Body struct {
			QueryID, C0, Servers string
			Gateways             int
		}
		Approvals []struct{ Path, Sig string }
	}
	if err := json.Unmarshal(s.Payload, &got); err != nil {
		t.Fatalf("%v: %s", err, s.Payload)
	}
	if b := got.Body; b.QueryID != fmt.Sprintf("%x", id) || b.C0 != fmt.Sprintf("%x", tally.Body.C0) || b.Servers != "0102" || b.Gateways != 3 ||
		len(got.Approvals) != 3 || got.Approvals[2].Path != "verifier/v3" || got.Approvals[2].Sig != fmt.Sprintf("%x", tally.Approvals[2].Sig) {
		t.Errorf("payload = %s", s.Payload)
	}
	if _, err := decodeRecord(7, []byte("junk")); err == nil {
		t.Error("a leaf of junk is shown")
	}
	if hash := record.LeafHash(l.Leaves[index]); s.LeafHash != fmt.Sprintf("%x", hash) || s.Leaf != fmt.Sprintf("%x", l.Leaves[index]) || s.Signer != "verifier/v1" {
		t.Errorf("record = %+v", s)
	}
	l.Finish(id)
	end := l.Query(id).CloseLeaf
	if s, err := decodeRecord(end, l.Leaves[end]); err != nil || !strings.Contains(string(s.Payload), `"Outcome":"complete"`) {
		t.Errorf("END = %s, %v, want its outcome in words", s.Payload, err)
	}
}
