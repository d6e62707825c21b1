package fsm_test

import (
	"crypto/ed25519"
	"slices"
	"strings"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// verifierOf is an entry of a list of verifiers with the keys of fsmtest.
func verifierOf(id string, port byte) record.GenesisVerifier {
	path := "verifier/" + id
	return record.GenesisVerifier{
		ID: id, Address: "127.0.0.1:71" + string('0'+port/10) + string('0'+port%10), Raft: "127.0.0.1:72" + string('0'+port/10) + string('0'+port%10),
		CosignKey: [32]byte(fsmtest.CosignKey(path).Public().(ed25519.PublicKey)),
		RecordKey: [32]byte(fsmtest.Signer(path).Public()), Instance: [16]byte{0xcc, port},
	}
}

func verifiers(list []record.GenesisVerifier, f, q uint64) record.RosterBody {
	return record.RosterBody{Kind: record.RosterVerifiers, Verifiers: list, F: &f, Q: &q}
}

func TestRosterRefusals(t *testing.T) {
	l := newLedger(t)
	stolen := record.RosterBody{Kind: record.RosterMembers, Removed: []string{"gateway/gw-1"}}
	five := append(l.VerifierList(), verifierOf("v5", 5))
	with := func(edit func(vs []record.GenesisVerifier)) record.RosterBody {
		vs := slices.Clone(five)
		edit(vs)
		return verifiers(vs, 1, 4)
	}
	for _, tt := range []struct {
		name string
		body record.RosterBody
		by   []string
		code fsm.Code
	}{
		{"a sequence number left out", record.RosterBody{Seq: 2, Kind: 1, Removed: stolen.Removed}, nil, fsm.Stale},
		{"one operator of two", stolen, []string{"operator/op-1"}, fsm.WrongRole},
		{"a verifier approves members", stolen, []string{"operator/op-1", "verifier/v1"}, fsm.UnknownSigner},
		{"one operator twice", stolen, []string{"operator/op-1", "operator/op-1"}, fsm.Malformed},
		{"an empty change", record.RosterBody{Kind: 1}, nil, fsm.Malformed},
		{"who is not there leaves", record.RosterBody{Kind: 1, Removed: []string{"gateway/gw-9"}}, nil, fsm.Malformed},
		{"who is there joins", record.RosterBody{Kind: 1, Added: []record.Member{fsmtest.Member("querier/dr-a")}}, nil, fsm.Malformed},
		{"a server leaves", record.RosterBody{Kind: 1, Removed: []string{"server/s1"}}, nil, fsm.Malformed},
		{"a verifier leaves by kind 1", record.RosterBody{Kind: 1, Removed: []string{"verifier/v1"}}, nil, fsm.Malformed},
		{"a key of another node", record.RosterBody{Kind: 1, Added: []record.Member{{Path: "gateway/gw-9", Key: fsmtest.Member("querier/dr-a").Key}}}, nil, fsm.Malformed},
		{"fewer operators than must sign", record.RosterBody{Kind: 1, Removed: []string{"operator/op-2"}}, nil, fsm.Malformed},
		{"kind 1 with verifiers", record.RosterBody{Kind: 1, Removed: stolen.Removed, Verifiers: five}, nil, fsm.Malformed},

		{"two verifiers of three", verifiers(five, 1, 4), []string{"verifier/v1", "verifier/v2"}, fsm.WrongRole},
		{"operators approve verifiers", verifiers(five, 1, 4), []string{"operator/op-1", "operator/op-2"}, fsm.UnknownSigner},
		{"a quorum that can fork", verifiers(five, 1, 3), nil, fsm.Malformed},
		{"a quorum that can be stopped", verifiers(five, 1, 5), nil, fsm.Malformed},
		{"no verifiers", verifiers(nil, 1, 3), nil, fsm.Malformed},
		{"one verifier twice", with(func(vs []record.GenesisVerifier) { vs[4] = vs[0] }), nil, fsm.Malformed},
		{"a wiped node under its old id", with(func(vs []record.GenesisVerifier) { vs[0].Instance[15] ^= 1 }), nil, fsm.Malformed},
		{"another node's data directory", with(func(vs []record.GenesisVerifier) { vs[4].Instance = vs[0].Instance }), nil, fsm.Malformed},
		{"another node's cosigning key", with(func(vs []record.GenesisVerifier) { vs[4].CosignKey = vs[0].CosignKey }), nil, fsm.Malformed},
		{"an address twice", with(func(vs []record.GenesisVerifier) { vs[4].Raft = vs[0].Raft }), nil, fsm.Malformed},
		{"too far ahead", func() record.RosterBody {
			b := verifiers(five, 1, 4)
			far := l.State.Size() + 100_002
			b.Effective = &far
			return b
		}(), nil, fsm.Malformed},
	} {
		t.Run(tt.name, func(t *testing.T) {
			refused(t, l, "operator/op-1", l.Roster(tt.body, tt.by...), tt.code, "")
		})
	}
	refused(t, l, "gateway/gw-1", l.Roster(stolen), fsm.WrongRole, "")
	forged := l.Roster(stolen)
	forged.Approvals[0].Sig[3] ^= 1
	refused(t, l, "operator/op-1", forged, fsm.BadSignature, "")
	other := l.Roster(stolen)
	other.Body.Removed = []string{"gateway/gw-2"} // approvals of another body
	refused(t, l, "operator/op-1", other, fsm.BadSignature, "")
}

// TestStolenGateway checks that one ROSTER revokes a gateway's key.
func TestStolenGateway(t *testing.T) {
	l := newLedger(t)
	before := l.Ask(l.QueryRecord())
	l.Must("operator/op-1", l.Roster(record.RosterBody{Kind: record.RosterMembers, Removed: []string{"gateway/gw-1"}, Reason: "stolen"}))
	if l.State.IsMember("gateway/gw-1") || !l.State.IsMember("gateway/gw-2") {
		t.Error("gw-1 is known, or gw-2 is not")
	}
	refused(t, l, "gateway/gw-1", &record.Audit{Day: l.NowMS / oneDay}, fsm.UnknownSigner, "")
	if _, _, err := l.Query(before).ReadAnswer(l.Seal(gw1, l.AnswerRecord(before, gw1))); err != nil {
		t.Errorf("a query of before, which goes on: %v", err)
	}

	q := l.QueryRecord()
	q.MinCohort = 1
	next := l.Query(l.Ask(q))
	if slices.Contains(next.Asked, "gateway/gw-1") || len(next.Patients) != 6 {
		t.Errorf("asked %v about %d patients; want gw-2 and gw-3 about the whole cohort", next.Asked, len(next.Patients))
	}
	// It may come back, with a key that it has never had.
	refused(t, l, "operator/op-1", l.Roster(record.RosterBody{Kind: 1, Added: []record.Member{fsmtest.Member("gateway/gw-1")}}), fsm.Malformed, "")
	fresh := record.Member{Path: "gateway/gw-1", Key: [32]byte(fsmtest.Signer("gateway/gw-1 again").Public())}
	l.Must("operator/op-1", l.Roster(record.RosterBody{Kind: 1, Added: []record.Member{fresh}}))
	if key, ok := l.State.RecordKey("gateway/gw-1"); !ok || key != fresh.Key {
		t.Error("gw-1 has not its new key")
	}
}

// TestVerifiersChange checks that a new list of verifiers takes effect at its CUT, whose checkpoint
// both lists sign.
func TestVerifiersChange(t *testing.T) {
	l := newLedger(t)
	five := verifiers(append(l.VerifierList(), verifierOf("v5", 5)), 1, 4)
	leaf := l.Must("verifier/v1", l.Roster(five))
	if !l.State.IsMember("verifier/v5") {
		t.Error("v5 may not connect before its list counts")
	}
	refused(t, l, "verifier/v5", &record.Audit{Day: l.NowMS / 86_400_000}, fsm.UnknownSigner, "")
	refused(t, l, "operator/op-1", l.Roster(record.RosterBody{Kind: 1, Removed: []string{"gateway/gw-1"}}), fsm.WrongPhase, "")
	refused(t, l, "operator/op-1", l.Policy("version: 1\n"), fsm.WrongPhase, "")

	cut := l.Cut(1000)
	rosters := l.State.Rosters()
	must.Equal(t, len(rosters), 2)
	must.Equal(t, rosters[1].Leaf, leaf)
	must.Equal(t, rosters[1].From, cut+1)
	must.Equal(t, rosters[1].Q, 4)
	must.Equal(t, len(rosters[1].Verifiers), 5)
	l.Must("verifier/v5", &record.Audit{Day: l.NowMS / 86_400_000})
	if got := l.State.Basis(); !slices.Equal(got, []uint64{leaf, cut}) {
		t.Errorf("Basis = %v, want %v", got, []uint64{leaf, cut})
	}

	// v1 leaves, and cannot return; v2 changes its key, and the old one cannot.
	rest := slices.Clone(l.VerifierList()[1:])
	old := rest[0].CosignKey
	rest[0].CosignKey = [32]byte(fsmtest.CosignKey("v2 new").Public().(ed25519.PublicKey))
	l.Must("operator/op-1", l.Roster(verifiers(rest, 1, 3)))
	l.Cut(1000)
	refused(t, l, "verifier/v1", &record.Audit{Day: 1}, fsm.UnknownSigner, "")
	refused(t, l, "operator/op-1", l.Roster(verifiers(append(slices.Clone(rest), verifierOf("v1", 1)), 1, 4)), fsm.Malformed, "")
	rest = slices.Clone(rest)
	rest[0].CosignKey = old
	refused(t, l, "operator/op-1", l.Roster(verifiers(rest, 1, 3)), fsm.Malformed, "")
}

// TestEffectiveSize checks that a list of verifiers takes effect at the first checkpoint that
// reaches the size its approvers named.
func TestEffectiveSize(t *testing.T) {
	l := newLedger(t)
	b := verifiers(append(l.VerifierList(), verifierOf("v5", 5)), 1, 4)
	size := l.State.Size() + 3
	b.Effective = &size
	l.Must("operator/op-1", l.Roster(b)) // leaf size-3
	l.Cut(1)                             // checkpoint size-1
	if got := l.State.Rosters()[1].From; got != fsm.Pending {
		t.Fatalf("From = %d one leaf early, want pending", got)
	}
	l.Cut(1) // checkpoint size
	if got := l.State.Rosters()[1].From; got != size {
		t.Errorf("From = %d, want %d", got, size)
	}
}

// TestNextRosters checks that a reader that applies no leaves follows a new list of verifiers only
// if a quorum of the previous list approved it.
func TestNextRosters(t *testing.T) {
	l := newLedger(t)
	five := verifiers(append(l.VerifierList(), verifierOf("v5", 5)), 1, 4)
	members := record.RosterBody{Kind: record.RosterMembers, Removed: []string{"gateway/gw-1"}}
	forged := l.Roster(five)
	forged.Approvals[2].Sig[0] ^= 1
	for _, tt := range []struct {
		name string
		r    *record.Roster
		want int // lists
	}{
		{"one verifier of four", l.Roster(five, "verifier/v1"), 1},
		{"one below the quorum", l.Roster(five, "verifier/v1", "verifier/v2"), 1},
		{"the quorum", l.Roster(five, "verifier/v1", "verifier/v2", "verifier/v4"), 2},
		{"a forged approval", forged, 1},
		{"approved by operators", l.Roster(five, "operator/op-1", "operator/op-2"), 1},
		{"a change of members", l.Roster(members), 1},
	} {
		got := fsm.NextRosters(l.State.Origin(), l.State.Rosters(), l.State.Size(), l.Seal("verifier/v1", tt.r))
		if len(got) != tt.want {
			t.Errorf("%s: %d lists, want %d", tt.name, len(got), tt.want)
		}
	}
}

// TestNotAsked checks that a gateway whose patients are missing is reported until a POLICY moves
// them, and that changes affect only later queries.
func TestNotAsked(t *testing.T) {
	l := newLedger(t)
	suspended, removed := fsm.NotAsked{Path: gw1, Reason: "suspended"}, fsm.NotAsked{Path: "gateway/gw-3", Reason: "removed"}
	check := func(when string, id record.Hash, asked []string, want ...fsm.NotAsked) {
		t.Helper()
		if q := l.Query(id); !slices.Equal(q.Asked, asked) || !slices.Equal(q.NotAsked(), want) {
			t.Errorf("%s: asked %v, not asked %v; want %v, %v", when, q.Asked, q.NotAsked(), asked, want)
		}
	}
	first := l.Ask(l.QueryRecord())
	l.Must("verifier/v1", twoAnswers(l, first, gw1, 0))
	check("gw-1 is suspended", l.Ask(l.QueryRecord()), l.Gateways[1:], suspended)
	l.Must("operator/op-1", l.Roster(record.RosterBody{Kind: record.RosterMembers, Removed: []string{"gateway/gw-3"}}))
	check("gw-3 is removed", l.Ask(l.QueryRecord()), l.Gateways[1:2], suspended, removed)
	check("a query from before", first, l.Gateways)

	_, err := l.Post("querier/dr-a", l.ByName(l.QueryRecord(), "p-0001"))
	if err == nil || !strings.Contains(err.Error(), "gateway/gw-1 is suspended") {
		t.Errorf("a patient of gw-1: %v, want to hear why nobody answers", err)
	}

	// The way back, with the same key: the manual says so.
	l.Must("operator/op-1", l.Roster(record.RosterBody{Kind: record.RosterMembers, Removed: []string{"gateway/gw-1"}, Added: []record.Member{fsmtest.Member("gateway/gw-1")}}))
	check("gw-1 came back", l.Ask(l.QueryRecord()), l.Gateways[:2], removed)
}

// TestPatientsWhoLeftARemovedGateway covers patients who have moved from gw-3 to gw-1. Only their time at
// gw-3 is missing.
func TestPatientsWhoLeftARemovedGateway(t *testing.T) {
	l := newLedger(t)
	l.Must("operator/op-1", l.Roster(record.RosterBody{Kind: record.RosterMembers, Removed: []string{gw3}}))
	l.Must("operator/op-1", l.Policy(moved))
	for _, want := range [][]fsm.NotAsked{{{Path: gw3, Reason: "removed"}}, nil} {
		q := l.QueryRecord()
		q.PolicyLeaf = l.State.Policy().Leaf
		if got := l.Query(l.Ask(q)); !slices.Equal(got.NotAsked(), want) || !slices.Equal(got.Asked, []string{gw1, gw2}) {
			t.Errorf("asked %v, not asked %v; want gw-1 and gw-2, and %v", got.Asked, got.NotAsked(), want)
		}
		l.Cut(2 * 3600_000)
	}
}

const moved = `version: 1
gateways:
  - {id: gw-1, server: s1, patients: [p-0001, p-0002, p-0005, p-0006]}
  - {id: gw-3, server: s3, patients: []}
cohorts:
  - {id: ward-a, patients: [p-0001, p-0002, p-0003, p-0004, p-0005, p-0006]}
policy:
  - {querier: dr-a, statistics: [mean], signals: [rr], cohorts: [ward-a], min_cohort: 3, purpose: clinical}
`
