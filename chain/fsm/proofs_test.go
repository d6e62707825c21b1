package fsm_test

import (
	"bytes"
	"slices"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

func TestAnswerProofRefusals(t *testing.T) {
	l := ledgerOf(t, fsmtest.Options{Proofs: true})
	id := l.Ask(l.QueryRecord())
	for name, edit := range map[string]func(*record.Answer){
		"no digest":              func(a *record.Answer) { a.Parts[0].Proof = record.Hash{} },
		"size of an epoch proof": func(a *record.Answer) { a.Parts[0].ProofSize = record.EpochProofSize },
		"one byte more":          func(a *record.Answer) { a.Parts[0].ProofSize++ },
		"one proof for two parts": func(a *record.Answer) {
			p := a.Parts[0]
			a.Parts = []record.Part{p, p}
			a.Parts[0].Patients, a.Parts[1].Patients = p.Patients[:1], p.Patients[1:]
			a.Parts[1].Ciphertext = fsmtest.Digest("second")
		},
	} {
		a := l.AnswerRecord(id, gw1)
		edit(a)
		if _, _, err := l.Query(id).ReadAnswer(l.Seal(gw1, a)); code(err) != fsm.Malformed {
			t.Errorf("%s: %v, want %s", name, err, fsm.Malformed)
		}
	}
}

// The circuits' own bounds of a window, from both sides.
func TestProofWindow(t *testing.T) {
	l := fsmtest.Keyed(t, fsmtest.Options{Proofs: true, Statistics: "mean, median"})
	for _, tt := range []struct {
		name      string
		epochs    uint64
		statistic stat.Statistic
		part      int // 0: refused
	}{
		{"the longest window", 1 << 17, "mean", 16},
		{"an epoch more", 1<<17 + 1, "mean", 0},
		{"a histogram of 16 patients, at most", 1_677_721 / 16, "median", 16},
		{"an epoch more, 15 patients", 1_677_721/16 + 1, "median", 15},
		{"the longest histogram", 1 << 17, "median", 12},
	} {
		q := fsmtest.Asking(l.QueryRecord(), tt.statistic, 0)
		q.From = q.To - tt.epochs*300
		plan, err := fsm.Allowed(l.Cluster, "querier/dr-a", q)
		switch r, _ := fsm.AsRefusal(err); {
		case tt.part == 0 && (r == nil || r.Rule != "P0"):
			t.Errorf("%s: %v, want refused by P0", tt.name, err)
		case tt.part != 0 && (err != nil || plan.PartSize != tt.part):
			t.Errorf("%s: parts of %d patients, %v; want %d", tt.name, plan.PartSize, err, tt.part)
		}
	}
}

// keysOf returns a ROSTER body that installs synthetic proving keys.
func keysOf(b byte, from uint64) record.RosterBody {
	return record.RosterBody{Kind: record.RosterProofs, Manifest: bytes.Repeat([]byte{b}, 32), From: from}
}

// TestKeysOfOneComputerStaySoUntilAnotherCeremony moves a server away, which changes nothing about the keys that exist.
func TestKeysOfOneComputerStaySoUntilAnotherCeremony(t *testing.T) {
	separate := withProofs(t)
	must.Equal(t, separate.State.MadeOnSharedComputer(separate.State.Manifest()), false)

	cluster := fsmtest.ClusterOf(t, fsmtest.Options{Proofs: true})
	cluster.SharedComputer = []string{"server/s1", "server/s2", "server/s3"}
	l := fsmtest.NewCluster(t, cluster)
	first := l.State.Manifest()
	l.Keygen()
	must.Equal(t, l.State.MadeOnSharedComputer(first), true)
	must.Equal(t, l.State.MadeOnSharedComputer(record.Hash{}), false)

	l.ReplaceServer("server/s3", "server/s4")
	l.Keygen()
	must.Equal(t, l.State.MadeOnSharedComputer(first), true)

	later := keysOf(1, 0)
	later.System = l.State.ProofSystem()
	l.Must("operator/op-1", l.Roster(later, slices.Concat(l.State.Verifiers(), []string{"server/s1", "server/s2", "server/s4"})...))
	must.Equal(t, l.State.HasSharedProofKeys(), true) // those of the collective key
	l.Keygen()
	must.Equal(t, l.State.HasSharedProofKeys(), false)
	must.Equal(t, l.State.MadeOnSharedComputer(l.State.Manifest()), false)
	must.Equal(t, l.State.MadeOnSharedComputer(first), true)
}

func TestWhoStartsProofs(t *testing.T) {
	l := newLedger(t)
	next := l.NowMS/1000/record.WindowGrain*record.WindowGrain + record.WindowGrain
	good := keysOf(1, next)
	short, odd, beside, none := good, good, good, good
	none.Manifest = make([]byte, 32)
	short.Manifest, odd.From, beside.Removed = good.Manifest[1:], next+1, []string{"gateway/gw-1"}
	upgrade := keysOf(1, next)
	upgrade.Rules = 2
	for _, tt := range []struct {
		name string
		r    record.RosterBody
		by   []string
		code fsm.Code
	}{
		{"all but one verifier", good, append(l.Verifiers[1:], l.Servers...), fsm.WrongRole},
		{"all but one server", good, append(l.Servers[1:], l.Verifiers...), fsm.WrongRole},
		{"an operator", good, []string{"operator/op-1"}, fsm.UnknownSigner},
		{"a change of members beside them", beside, nil, fsm.Malformed},
	} {
		t.Run(tt.name, func(t *testing.T) { refused(t, l, "operator/op-1", l.Roster(tt.r, tt.by...), tt.code, "") })
	}
	for name, body := range map[string]record.RosterBody{
		"no keys": none, "a short digest": short, "inside an epoch": odd, "rules beside them": upgrade,
		"keys in a change of members": {Kind: record.RosterMembers, Removed: []string{"gateway/gw-1"}, Manifest: good.Manifest},
	} {
		if _, err := record.Seal(l.State.Origin(), fsmtest.Signer("operator/op-1"), l.Roster(body)); err == nil {
			t.Errorf("%s: sealed", name)
		}
	}
	leaf := l.Must("operator/op-1", l.Roster(good))
	must.Equal(t, l.State.Proofs(), true)
	must.Equal(t, l.State.ProofsFrom(), next)
	if basis := l.State.Basis(); len(basis) == 0 || basis[len(basis)-1] != leaf {
		t.Errorf("got basis %v, want it to end with leaf %d", basis, leaf)
	}
	refused(t, l, "operator/op-1", l.Roster(good), fsm.Stale, "")
}

// TestProofsStart checks that a query started without proofs ends without them, that later queries
// need them once the key is proven and must have a committed window, and that new proving keys do
// not affect earlier proofs.
func TestProofsStart(t *testing.T) {
	l := newLedger(t)
	before := l.Ask(l.QueryRecord())
	from := l.NowMS/1000/record.WindowGrain*record.WindowGrain + record.WindowGrain
	l.Must("operator/op-1", l.Roster(keysOf(1, from)))
	l.KeepCommitments(nil)
	l.Must("verifier/v1", l.TallyRecord(before))
	l.Finish(before)

	proven := func(what string, answers, key bool) record.Hash {
		t.Helper()
		id, _ := l.Run(l.QueryRecord())
		q := l.Query(id)
		k, _ := l.State.Key(q.KeyGeneration)
		if q.Phase != fsm.Closed || !q.Outcome.Opened() || q.Proven() != answers || k.Proven() != key {
			t.Errorf("%s: %s, %s, answers proven: %t, key proven: %t; want it opened, %t, %t", what, q.Phase, q.Outcome, q.Proven(), k.Proven(), answers, key)
		}
		return q.Proofs
	}
	hour := uint64(3600 / record.WindowGrain)
	l.Cut(2 * 3600_000)
	l.Sample(l.LastEpoch()-hour, l.LastEpoch()-1)
	proven("the old key", false, false)
	l.Keygen()
	first := proven("a new key, and a window behind the start", true, true)
	old := l.QueryRecord()
	old.From, old.To = from-3600, from
	refused(t, l, "querier/dr-a", old, fsm.PolicyRule, "P9") // one malformed answer could give the key away

	l.Must("operator/op-1", l.Roster(keysOf(2, from+86_400)))
	if second := proven("other keys", true, true); second == first || l.State.ProofsFrom() != from {
		t.Errorf("proofs of keys %x since %d, want other keys than %x, since %d", second[:4], l.State.ProofsFrom(), first[:4], from)
	}
}
