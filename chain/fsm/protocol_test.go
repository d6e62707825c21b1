package fsm_test

import (
	"errors"
	"slices"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// TestNewerProtocol checks that a new protocol version starts at the next leaf once every verifier has
// approved it, and that older leaves keep theirs.
func TestNewerProtocol(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{Protocol: 1})
	l.Must(gw1, &record.Audit{Day: l.NowMS/oneDay - 400}) // as those of today may not say
	two := record.RosterBody{Kind: record.RosterProtocol, Rules: 2}
	f := uint64(1)
	for _, tt := range []struct {
		name string
		r    *record.Roster
		code fsm.Code
	}{
		{"a quorum, not all", l.Roster(two, l.Verifiers[:3]...), fsm.WrongRole},
		{"operators", l.Roster(two, "operator/op-1", "operator/op-2"), fsm.UnknownSigner},
		{"the rules in force", l.Roster(record.RosterBody{Kind: record.RosterProtocol, Rules: 1}), fsm.Stale},
		{"a change of members beside them", l.Roster(record.RosterBody{Kind: record.RosterProtocol, Rules: 2, Removed: []string{gw1}}), fsm.Malformed},
		{"a quorum beside them", l.Roster(record.RosterBody{Kind: record.RosterProtocol, Rules: 2, F: &f}), fsm.Malformed},
		{"rules to come, by a quorum", l.Roster(record.RosterBody{Kind: record.RosterProtocol, Rules: fsm.Version + 1}, l.Verifiers[:3]...), fsm.WrongRole},
	} {
		t.Run(tt.name, func(t *testing.T) { refused(t, l, "operator/op-1", tt.r, tt.code, "") })
	}
	leaf := l.Must("operator/op-1", l.Roster(two))
	if l.State.ProtocolVersion() != 2 || !slices.Contains(l.State.Basis(), leaf) {
		t.Errorf("rules %d, basis %v; want 2, and leaf %d in it", l.State.ProtocolVersion(), l.State.Basis(), leaf)
	}
}

// TestUnsupportedProtocol checks that a build stops at an unsupported protocol version instead of
// refusing the leaf, which other nodes accept.
func TestUnsupportedProtocol(t *testing.T) {
	l := newLedger(t)
	before := l.State.Digest()
	next := record.RosterBody{Kind: record.RosterProtocol, Rules: fsm.Version + 1}
	_, err := l.Post("operator/op-1", l.Roster(next))
	if _, refusal := fsm.AsRefusal(err); refusal || !errors.Is(err, fsm.ErrNewer) || l.State.Digest() != before {
		t.Errorf("rules %d: %v, want ErrNewer and no change", next.Rules, err)
	}
	next.Seq = l.State.RosterSeq() + 1
	if err := l.State.CheckRoster(&next); !errors.Is(err, fsm.ErrNewer) {
		t.Errorf("who is about to approve them hears %v, want ErrNewer", err)
	}
	g := fsm.Genesis(l.Cluster, fsmtest.StartMS)
	g.FSM = fsm.Version + 1
	if step(fsm.New(l.Cluster), 0, l.Seal("operator/op-1", g)) == nil {
		t.Error("a ledger that begins with them was opened")
	}
}

// fifth returns the ROSTER body that starts version 5 at the next leaf.
func fifth(size uint64) record.RosterBody {
	return record.RosterBody{Kind: record.RosterProtocol, Rules: 5, Size: size, Root: make([]byte, 32)}
}

// TestProtocol5Begins checks the upgrade to version 5: a quorum approves the size from which the
// ledger continues, open queries end, one with an accepted sum counts as released, and checkpoints
// get a new origin.
func TestProtocol5Begins(t *testing.T) {
	level.SkipIfQuick(t)
	cluster, leaves := olderLedger(t, "rules-4") // ends with the ROSTER that starts protocol version 5
	l := fsmtest.Continue(t, cluster, leaves[:len(leaves)-1])
	queries, now := l.State.OpenQueries(), l.State.Verifiers()
	size, before, lists := l.State.Size(), reserved(l), l.State.Rosters()
	for _, tt := range []struct {
		name string
		r    *record.Roster
		code fsm.Code
	}{
		{"all approve, no size", l.Roster(record.RosterBody{Kind: record.RosterProtocol, Rules: 5}), fsm.Malformed},
		{"rules 6 at once", l.Roster(record.RosterBody{Kind: record.RosterProtocol, Rules: 6, Size: size, Root: make([]byte, 32)}), fsm.Malformed},
		{"a leaf less", l.Roster(fifth(size - 1)), fsm.Stale},
		{"a leaf more", l.Roster(fifth(size + 1)), fsm.Stale},
		{"fewer than a quorum", l.Roster(fifth(size), now[:2]...), fsm.WrongRole},
		{"operators", l.Roster(fifth(size), "operator/op-1", "operator/op-2"), fsm.UnknownSigner},
	} {
		t.Run(tt.name, func(t *testing.T) { refused(t, l, "verifier/v1", tt.r, tt.code, "") })
	}
	leaf := l.Must("verifier/v1", l.Roster(fifth(size), now[1:]...))
	if l.State.ProtocolVersion() != 5 || len(l.State.OpenQueries()) != 0 || reserved(l) != before-2 {
		t.Errorf("rules %d, %d open queries, %d openings; want 5, none, %d", l.State.ProtocolVersion(), len(l.State.OpenQueries()), reserved(l), before-2)
	}
	for _, was := range queries {
		if q := l.Query(was.ID); q.Released() != (was.Phase == fsm.Switch) || q.Outcome != record.OutcomeRosterChanged {
			t.Errorf("a query in %s: it counts: %t, outcome %s; want that of one with a sum only, roster changed", was.Phase, q.Released(), q.Outcome)
		}
	}
	read := fsm.NextRosters(l.State.Origin(), lists, leaf, l.Leaves[leaf])
	rosters := l.State.Rosters()
	must.Equal(t, len(rosters), 3)
	must.Equal(t, len(read), 3)
	must.Equal(t, rosters[2].From, leaf+1)
	must.Equal(t, read[2].From, leaf+1)
	if basis := l.State.Basis(); !slices.Contains(basis, leaf) {
		t.Errorf("got basis %v, want it to contain leaf %d", basis, leaf)
	}
	for at, suffix := range map[uint64]string{leaf: "", leaf + 1: "/5", leaf + 100: "/5"} {
		if p := fsm.PolicyAt(l.State.Origin(), read, at); p.Origin != l.State.Origin()+suffix || p.Handover != nil || p.Quorum != 3 {
			t.Errorf("checkpoint of %d leaves: origin %s, %d sign, handover %v; want suffix %q, 3, none", at, p.Origin, p.Quorum, p.Handover, suffix)
		}
	}
	if few := l.Roster(fifth(leaf), now[:2]...); len(fsm.NextRosters(l.State.Origin(), lists, leaf, l.Seal("verifier/v1", few))) != 2 {
		t.Error("a reader goes over with two approvals")
	}
	l.Run(l.QueryRecord())
	refused(t, l, "verifier/v1", l.Roster(fifth(l.State.Size())), fsm.Stale, "")

	// Two roots of one size under one origin are evidence, under two they are not.
	signed := func(origin string, root byte) []byte { return noteUnder(origin, "v1", leaf, [32]byte{root}) }
	for _, tt := range []struct {
		first, second string
		want          bool
	}{{"", "", true}, {"/5", "/5", true}, {"", "/5", false}, {"/6", "/6", false}} {
		e := &record.Evidence{Kind: record.EvidenceTwoRoots, Accused: "verifier/v1"}
		e.First, e.Second = ordered(signed(l.State.Origin()+tt.first, 1), signed(l.State.Origin()+tt.second, 2))
		if err := l.State.CheckEvidence(e); (err == nil) != tt.want {
			t.Errorf("two roots under origins %q and %q: %v, want evidence: %t", tt.first, tt.second, err, tt.want)
		}
	}
}
