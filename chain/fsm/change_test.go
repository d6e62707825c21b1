package fsm_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// TestPolicyAt checks that each list of verifiers cosigns the sizes below the handover, and both
// cosign the handover.
func TestPolicyAt(t *testing.T) {
	list := func(from, q uint64, ids ...string) fsm.Roster {
		r := fsm.Roster{From: from, Q: q}
		for i, id := range ids {
			r.Verifiers = append(r.Verifiers, verifierOf(id, byte(i)))
		}
		return r
	}
	lists := []fsm.Roster{list(0, 1, "v1"), list(10, 2, "v2", "v3"), list(20, 3, "v4", "v5", "v6"), list(fsm.Pending, 4, "v7")}
	for _, tt := range []struct {
		size, quorum uint64
		handover     string // the list before
	}{{0, 1, ""}, {9, 1, ""}, {10, 2, "v1"}, {11, 2, ""}, {19, 2, ""}, {20, 3, "v2"}, {21, 3, ""}, {1 << 40, 3, ""}} {
		p := fsm.PolicyAt("o", lists, tt.size)
		before := ""
		if p.Handover != nil {
			before = p.Handover.Cosigners[0].ID
		}
		if uint64(p.Quorum) != tt.quorum || uint64(len(p.Cosigners)) != tt.quorum || before != tt.handover {
			t.Errorf("size %d: %d of %d verifiers, handed over by %q; want %d of %d, %q", tt.size, p.Quorum, len(p.Cosigners), before, tt.quorum, tt.quorum, tt.handover)
		}
	}
}

// TestNextRostersAtACut checks that a pending list takes effect at the first CUT that reaches its
// size, also for a reader that applies no leaves.
func TestNextRostersAtACut(t *testing.T) {
	l := newLedger(t)
	cut := l.Leaves[l.State.LastCut()]
	waits := func(from uint64) []fsm.Roster { return []fsm.Roster{{}, {From: from, Effective: 10}} }
	for _, tt := range []struct {
		from, index, want uint64
	}{{fsm.Pending, 8, fsm.Pending}, {fsm.Pending, 9, 10}, {fsm.Pending, 30, 31}, {10, 30, 10}} {
		lists := waits(tt.from)
		if got := fsm.NextRosters(l.State.Origin(), lists, tt.index, cut); got[1].From != tt.want || lists[1].From != tt.from {
			t.Errorf("CUT at leaf %d: in force from %d, want %d; the argument says %d", tt.index, got[1].From, tt.want, lists[1].From)
		}
	}
	if got := fsm.NextRosters(l.State.Origin(), waits(10), 3, []byte("junk")); len(got) != 2 {
		t.Errorf("junk made %d lists", len(got))
	}
}

// TestCheckBeforeApproval checks that an approver learns in advance whether the ledger would refuse
// a change.
func TestCheckBeforeApproval(t *testing.T) {
	l := newLedger(t)
	five := verifiers(append(l.VerifierList(), verifierOf("v5", 5)), 1, 4)
	one := uint64(1)
	huge := uint64(1 << 40)
	now := uint64(l.State.LedgerTime() / 1000)
	roster := func(b record.RosterBody) error { return l.State.CheckRoster(&b) }
	policy := func(b record.PolicyBody) error { return l.State.CheckPolicy(&b) }
	for _, tt := range []struct {
		name string
		err  error
		code fsm.Code // "": allowed
	}{
		{"five verifiers", roster(five), ""},
		{"verifiers without a quorum", roster(record.RosterBody{Verifiers: five.Verifiers, F: &one}), fsm.Malformed},
		{"a quorum of 2^40", roster(record.RosterBody{Verifiers: five.Verifiers, F: &one, Q: &huge}), fsm.Malformed},
		{"verifiers and members", roster(record.RosterBody{Verifiers: five.Verifiers, F: &one, Q: five.Q, Removed: []string{"gateway/gw-1"}}), fsm.Malformed},
		{"a gateway less", roster(record.RosterBody{Kind: record.RosterMembers, Removed: []string{"gateway/gw-1"}}), ""},
		{"nothing", roster(record.RosterBody{Kind: record.RosterMembers}), fsm.Malformed},
		{"members, by force", roster(record.RosterBody{Kind: record.RosterMembers, Removed: []string{"gateway/gw-1"}, Force: true}), fsm.Malformed},
		{"a policy", policy(record.PolicyBody{Document: []byte(wards), From: now}), ""},
		{"a policy to come", policy(record.PolicyBody{Document: []byte(wards), From: now + 1}), fsm.Stale},
	} {
		r, refused := fsm.AsRefusal(tt.err)
		if (tt.err == nil) != (tt.code == "") || refused && r.Code != tt.code {
			t.Errorf("%s: %v, want %q", tt.name, tt.err, tt.code)
		}
	}
	l.Must("operator/op-1", l.Roster(five))
	if r, ok := fsm.AsRefusal(roster(five)); !ok || r.Code != fsm.WrongPhase {
		t.Errorf("while a list waits: %v, want %s", r, fsm.WrongPhase)
	}
}

// TestTooMuchEvidence checks that one fault yields at most 16 EVIDENCE records.
func TestTooMuchEvidence(t *testing.T) {
	level.SkipIfQuick(t)
	l := newLedger(t)
	id := l.Ask(l.QueryRecord())
	for i := range uint8(16) {
		l.Must("verifier/v1", twoAnswers(l, id, "gateway/gw-1", i))
	}
	refused(t, l, "verifier/v1", twoAnswers(l, id, "gateway/gw-1", 16), fsm.Late, "")
	leaf := l.Must("verifier/v1", twoAnswers(l, id, "gateway/gw-2", 0))

	// Both are out now; a ROSTER that names one ends it for that one.
	l.Must("operator/op-1", l.Roster(record.RosterBody{Kind: record.RosterMembers, Removed: []string{"gateway/gw-1"},
		Added: []record.Member{{Path: "gateway/gw-1", Key: [32]byte(fsmtest.Signer("gw-1 again").Public())}}}))
	if _, ok := l.State.Suspended("gateway/gw-1"); ok {
		t.Error("gw-1 is still suspended")
	}
	if got, ok := l.State.Suspended("gateway/gw-2"); !ok || got != leaf {
		t.Errorf("gw-2 suspended %v by leaf %d, want leaf %d", ok, got, leaf)
	}
	extra := twoAnswers(l, id, "gateway/gw-3", 0)
	extra.Extra = []byte{1}
	refused(t, l, "verifier/v1", extra, fsm.Malformed, "")
}

// TestSuspendedWhileAListWaits checks that a suspension survives the activation of a pending list
// of verifiers.
func TestSuspendedWhileAListWaits(t *testing.T) {
	l := newLedger(t)
	id := l.Ask(l.QueryRecord())
	five := verifiers(append(l.VerifierList(), verifierOf("v5", 5)), 1, 4)
	five.Force = true
	l.Must("operator/op-1", l.Roster(five))
	leaf := l.Must("verifier/v1", twoAnswers(l, id, "gateway/gw-1", 0))
	l.Cut(1000)
	if len(l.State.Rosters()) != 2 {
		t.Fatal("the new list does not count")
	}
	if got, ok := l.State.Suspended("gateway/gw-1"); !ok || got != leaf {
		t.Errorf("gw-1 suspended %v by leaf %d, want leaf %d", ok, got, leaf)
	}
	q := l.QueryRecord()
	if got := l.Query(l.Ask(q)).Asked; slices.Contains(got, "gateway/gw-1") {
		t.Errorf("asked %v, want gw-1 left out", got)
	}
}

// TestNoOfficers checks that the policy cannot change if cluster.yaml has no officers.
func TestNoOfficers(t *testing.T) {
	c := fsmtest.ClusterOf(t, fsmtest.Options{})
	c.Officers = nil
	l := fsmtest.NewCluster(t, c)
	refused(t, l, "operator/op-1", l.Policy(wards, "officer/dpo-1"), fsm.WrongRole, "")
}

// TestNames pins the names that appear in messages and logs.
func TestNames(t *testing.T) {
	for _, tt := range []struct {
		got  fmt.Stringer
		want string
	}{
		{fsm.Open, "OPEN"}, {fsm.Switch, "SWITCH"}, {fsm.Closed, "CLOSED"}, {fsm.Closed + 1, "unknown"},
	} {
		if tt.got.String() != tt.want {
			t.Errorf("%q, want %q", tt.got, tt.want)
		}
	}
	for want, r := range map[string]fsm.Refusal{
		"refused by policy P3: too few": {Code: fsm.PolicyRule, Rule: "P3", Text: "too few"},
		"phase: too early":              {Code: fsm.WrongPhase, Text: "too early"},
	} {
		if r.Error() != want {
			t.Errorf("%q, want %q", r.Error(), want)
		}
	}
}

// TestAQueryKeepsItsSegments checks that a query keeps the gateways' patients of its own leaf after later changes.
func TestAQueryKeepsItsSegments(t *testing.T) {
	l := newLedger(t)
	q, own := l.Query(l.Ask(l.QueryRecord())), l.Own(gw2)
	l.Must("operator/op-1", l.Roster(record.RosterBody{Kind: record.RosterMembers, Removed: []string{gw2}}))
	want := []fsm.Segment{{Patient: own[0], Gateway: gw2, Span: q.Record.Window()}, {Patient: own[1], Gateway: gw2, Span: q.Record.Window()}}
	if got, home := q.SegmentsAt(gw2), q.HomeServer(gw2); !slices.Equal(got, want) || home != "server/s2" {
		t.Errorf("gw-2 has %v for %s, want its own patients for server/s2", got, home)
	}
	if got, home := q.SegmentsAt("gateway/gw-9"), q.HomeServer("gateway/gw-9"); got != nil || home != "" {
		t.Errorf("a stranger has %v for %q", got, home)
	}
	if none := (&fsm.Query{Record: q.Record, Patients: q.Patients}); none.SegmentsAt(gw2) != nil || none.HomeServer(gw2) != "" {
		t.Errorf("in a query of no ledger gw-2 has %v for %q", none.SegmentsAt(gw2), none.HomeServer(gw2))
	}
	if _, err := new(fsm.Query).PlanFor(l.Cluster); err == nil {
		t.Error("a query of no ledger has a plan")
	}
}

// TestReplayOfAnExcerpt checks that a replay tolerates missing leaves and superseded POLICYs, and
// that a full ledger does not.
func TestReplayOfAnExcerpt(t *testing.T) {
	l := newLedger(t)
	l.Must("operator/op-1", l.Policy(wards))
	last := l.Must("operator/op-1", l.Policy(wards+"# again\n"))
	excerpt, whole := fsm.NewReplay(l.Cluster), fsm.New(l.Cluster)
	must.OK(t, errors.Join(step(excerpt, 0, l.Leaves[0]), step(excerpt, last, l.Leaves[last]), step(whole, 0, l.Leaves[0])))
	if got := excerpt.Policy(); got.Leaf != last || got.Seq != 2 || excerpt.Size() != last+1 {
		t.Errorf("policy %+v of %d leaves, want the second, of leaf %d", got, excerpt.Size(), last)
	}
	for name, err := range map[string]error{"a leaf left out": step(whole, last, l.Leaves[last]), "a leaf of before": step(excerpt, 1, l.Leaves[1])} {
		if !errors.Is(err, fsm.ErrIndex) {
			t.Errorf("%s: %v, want ErrIndex", name, err)
		}
	}
}
