package record

import (
	"fmt"
	"strings"
	"testing"

	"statnet/test/must"
)

// TestEachRuleHasItsMessage breaks one rule at a time in a valid payload.
func TestEachRuleHasItsMessage(t *testing.T) {
	proofs := func(edit func(*RosterBody)) Payload {
		b := RosterBody{Seq: 1, Kind: RosterProofs, Manifest: []byte(strings.Repeat("m", 32))}
		edit(&b)
		return &Roster{Body: b}
	}
	upgrade := func(size uint64, root []byte) Payload {
		return &Roster{Body: RosterBody{Seq: 1, Kind: RosterProtocol, Rules: 5, Size: size, Root: root}}
	}
	declined := func(a Answer) Payload {
		a.QueryID, a.Outcome, a.HomeServer = Hash{1}, DeclinedBudget, "server/s1"
		return &a
	}
	gaps := func(g ...Gap) Payload { return edited(func(q *Query) { q.To, q.Without = 1200, g }) }
	stays := func(s ...Stay) Payload { return edited(func(q *Query) { q.To, q.Stays = 1200, s }) }
	runs := func(r ...VerdictRun) Payload { return edited(func(v *Verdict) { v.Items = r }) }
	notes := func(n ...Note) Payload { return edited(func(v *Verdict) { v.Notes = n }) }
	for _, tt := range []struct {
		p    Payload
		want string
	}{
		{edited(func(b *Batch) { b.Body.Count = MaxBatch + 1 }), "BATCH: 2001 SAMPLEs, limit 2000"},
		{edited(func(b *Batch) { b.Body.Refused = make([]Refused, MaxBatch+1) }), "BATCH: 2001 refusals, limit 2000"},
		{&Batch{}, "BATCH: no SAMPLE, refusal or key share"},
		{edited(func(b *Batch) { b.Body.Keys = append(b.Body.Keys, b.Body.Keys[0]) }), "BATCH: key shares are not ascending"},
		{edited(func(b *Batch) { b.Body.Keys[0].Code = CodeUnavailable }), "BATCH: key share 0 is neither valid nor rejected"},
		{edited(func(b *Batch) { b.Body.Refused[0].Gateway = "server/s1" }), "BATCH: refusal 0 names no gateway"},
		{edited(func(b *Batch) { b.Body.Refused[0].Code = CodeValid }), "BATCH: refusal 0 has no rejecting code"},
		{edited(func(b *Batch) { b.Body.Refused = append(b.Body.Refused, b.Body.Refused[0]) }), "BATCH: refusals are not ascending"},

		{edited(func(r *Roster) { r.Body.From = 300 }), "ROSTER: kind 0 with proving keys"},
		{proofs(func(b *RosterBody) { b.Manifest = b.Manifest[1:] }), "ROSTER: manifest of 31 bytes"},
		{proofs(func(b *RosterBody) { clear(b.Manifest) }), "ROSTER: manifest of zeros"},
		{proofs(func(b *RosterBody) { b.From = 301 }), "ROSTER: proofs from 301 s, which is no multiple"},
		{proofs(func(b *RosterBody) { b.From = 300 << 40 }), "s, limit"},
		{proofs(func(b *RosterBody) { b.System = "other" }), "ROSTER: proof system"},
		{upgrade(0, make([]byte, 32)), "ROSTER: a root without a size"},
		{upgrade(7, make([]byte, 31)), "ROSTER: root of 31 bytes"},
		{edited(func(r *Roster) { r.Body.Size, r.Body.Root = 7, make([]byte, 32) }), "ROSTER: kind 0 with a size"},

		{edited(func(k *KeySwitch) { k.QueryID = Hash{} }), "KEYSWITCH: no query id"},
		{edited(func(k *KeySwitch) { k.ShareSize = 0 }), "KEYSWITCH: share of 0 bytes"},
		{edited(func(k *KeySwitch) { k.ProofSize = 64<<20 + 1 }), "KEYSWITCH: proof of 67108865 bytes"},

		{declined(Answer{Omitted: 1}), "ANSWER: declined with data"},
		{declined(Answer{ProofSystem: ProofNone}), "ANSWER: declined with data"},
		{declined(Answer{Cells: []uint64{0}}), "ANSWER: declined with data"},
		{edited(func(a *Answer) { a.Parts = nil }), "ANSWER: no parts"},
		{edited(func(a *Answer) { a.Parts = make([]Part, MaxParts+1) }), "parts, limit"},

		{gaps(Gap{From: 600, To: 900}, Gap{From: 300, To: 600}), "QUERY: gaps are not ascending and disjoint"},
		{gaps(Gap{From: 300, To: 600}, Gap{From: 600, To: 900}), "QUERY: adjacent gaps are not merged"},
		{stays(Stay{Gateway: "gw-1", From: 300, To: 600, Access: NotAdmitted + 1}), "QUERY: stay 0 has unknown access 5"},
		{stays(Stay{Gateway: "gw-1", From: 300, To: 600, Access: NotAdmitted}), "for a patient who was not admitted"},
		{stays(Stay{From: 300, To: 600}), "QUERY: stay 0 has the invalid gateway"},
		{stays(Stay{Gateway: "gw-1", From: 600, To: 900}, Stay{Gateway: "gw-1", From: 300, To: 600}), "QUERY: stays are not ascending"},
		{stays(Stay{Gateway: "gw-1", From: 300, To: 900}, Stay{Gateway: "gw-2", From: 600, To: 900}), "QUERY: covered stays overlap"},

		{edited(func(e *End) { e.Body.Tally = 0 }), "END: outcome partial without a TALLY"},
		{edited(func(e *End) { e.Body.Shares = nil }), "END: outcome partial with 0 shares"},

		{edited(func(v *Verdict) { v.Batch = 1<<62 + 1 }), "VERDICT: batch 4611686018427387905"},
		{edited(func(v *Verdict) { v.Phase, v.Batch = PhaseShares, 1 }), "VERDICT: batch in phase"},
		{runs(VerdictRun{First: 1, Code: CodeValid}), "VERDICT: run 0 is out of range"},
		{runs(VerdictRun{First: 1, Count: 2, Code: CodeValid}, VerdictRun{First: 2, Count: 1, Code: CodeInvalid}), "VERDICT: run 1 is out of order"},
		{notes(Note{Code: CodeValid, Text: strings.Repeat("x", MaxText+1)}), "VERDICT: note 0 has"},
		{notes(Note{Code: CodePolicy + 1}), "VERDICT: note 0 has unknown code"},
		{notes(Note{Code: CodeValid}, Note{Code: CodeValid}), "VERDICT: notes are not ascending"},
	} {
		checkMessage(t, tt.p.check(), tt.want)
	}
}

func TestEachRuleOfAReplyHasItsMessage(t *testing.T) {
	one := [][]byte{{1}}
	for want, r := range map[string]Reply{
		"list: 3 answers of gateway/gw-1, limit 2": {Code: CodeMalformed, Answers: [][]byte{{1}, {2}, {3}}},
		"list: objections to gateway/gw-1":         {Code: CodeValid, Answers: one, Objections: one},
		"list: 0 answers of gateway/gw-1":          {Code: CodeValid},
	} {
		r.Gateway = "gateway/gw-1"
		checkMessage(t, r.check(nil), want)
	}
}

func checkMessage(t *testing.T, err error, want string) {
	t.Helper()
	if !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("check() = %v, want %q", err, want)
		return
	}
	must.Is(t, err, ErrMalformed)
}
