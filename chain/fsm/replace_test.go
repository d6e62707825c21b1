package fsm_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// replacers are exactly the approvers that replacing s3 needs with the default options.
var replacers = []string{"officer/dpo-1", "officer/dpo-2", "operator/op-1", "operator/op-2", "server/s1", "server/s2"}

func replacersWithout(paths ...string) []string {
	return slices.DeleteFunc(slices.Clone(replacers), func(p string) bool { return slices.Contains(paths, p) })
}

func wantRefusal(t *testing.T, l *fsmtest.Ledger, r *record.Roster, want fsm.Code, says string) {
	t.Helper()
	before := l.State.Digest()
	if _, err := l.Post("operator/op-1", r); code(err) != want || !strings.Contains(fmt.Sprint(err), says) {
		t.Errorf("got %v, want %s with %q", err, want, says)
	}
	if l.State.Digest() != before {
		t.Error("the state has changed")
	}
}

func TestReplacingAServerNeedsEveryQuorum(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{})
	body := l.Replacement("server/s3", "server/s4")
	for _, tt := range []struct {
		name string
		by   []string
		code fsm.Code
		says string
	}{
		{"operators alone", []string{"operator/op-1", "operator/op-2"}, fsm.WrongRole, "0 approvals by servers, 2 are needed"},
		{"one server too few", replacersWithout("server/s2"), fsm.WrongRole, "1 approvals by servers, 2 are needed"},
		{"one server twice", append(replacersWithout("server/s2"), "server/s1"), fsm.Malformed, "twice"},
		{"the lost server's signature", append(replacersWithout("server/s2"), "server/s3"), fsm.UnknownSigner, "server/s3 may not approve"},
		{"the newcomer's signature", append(replacersWithout("server/s2"), "server/s4"), fsm.UnknownSigner, "server/s4 may not approve"},
		{"a verifier in a server's place", append(replacersWithout("server/s2"), "verifier/v1"), fsm.UnknownSigner, "verifier/v1 may not approve"},
		{"no officers", replacersWithout("officer/dpo-1", "officer/dpo-2"), fsm.WrongRole, "0 approvals by officers"},
		{"one officer too few", replacersWithout("officer/dpo-2"), fsm.WrongRole, "1 approvals by officers"},
		{"one operator too few", replacersWithout("operator/op-2"), fsm.WrongRole, "1 approvals by operators"},
	} {
		t.Run(tt.name, func(t *testing.T) { wantRefusal(t, l, l.Roster(body, tt.by...), tt.code, tt.says) })
	}
	refused(t, l, "gateway/gw-1", l.Roster(body, replacers...), fsm.WrongRole, "")
	refused(t, l, "server/s1", l.Roster(record.RosterBody{Kind: record.RosterMembers, Removed: []string{"gateway/gw-1"}}), fsm.WrongRole, "")
	l.Must("server/s2", l.Roster(body, replacers...))
}

func TestApprovalsOfAReplacementAreNotReplayed(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{Servers: 4})
	approved := l.Roster(l.Replacement("server/s3", "server/s5"), replacers...)
	for name, change := range map[string]func(*record.Replacement){
		"predecessor": func(r *record.Replacement) { r.Old = "server/s4" },
		"id":          func(r *record.Replacement) { r.New = "server/s6" },
		"key":         func(r *record.Replacement) { r.Key = fsmtest.Member("server/s6").Key },
		"address":     func(r *record.Replacement) { r.Address = "other.example:7000" },
	} {
		t.Run(name, func(t *testing.T) {
			body := l.Replacement("server/s3", "server/s5")
			change(body.Replace)
			wantRefusal(t, l, &record.Roster{Body: body, Approvals: approved.Approvals}, fsm.BadSignature, "")
		})
	}
	other := fsmtest.New(t, fsmtest.Options{Servers: 4, Gateways: 4}) // the same keys in another cluster
	wantRefusal(t, other, approved, fsm.BadSignature, "")

	l.Must("verifier/v1", l.Roster(record.RosterBody{Kind: record.RosterMembers, Removed: []string{"gateway/gw-1"}}))
	wantRefusal(t, l, approved, fsm.Stale, "seq 1")
	approved.Body.Seq++
	wantRefusal(t, l, approved, fsm.BadSignature, "")
}

func TestWhichServersCannotBeReplaced(t *testing.T) {
	older := fsmtest.New(t, fsmtest.Options{Protocol: 5})
	wantRefusal(t, older, older.Roster(older.Replacement("server/s3", "server/s4"), replacers...), fsm.Unsupported, "needs protocol version 6")
	all := fsmtest.New(t, fsmtest.Options{Threshold: 3})
	wantRefusal(t, all, all.Roster(all.Replacement("server/s3", "server/s4"), replacers...), fsm.WrongRole, "the threshold is 3 of 3 servers")

	l := fsmtest.New(t, fsmtest.Options{})
	l.ReplaceServer("server/s3", "server/s4")
	for _, tt := range []struct {
		name   string
		change func(*record.RosterBody)
		code   fsm.Code
		says   string
	}{
		{"a predecessor again", func(b *record.RosterBody) { b.Replace.Old = "server/s3" }, fsm.Stale, "not a server of the roster"},
		{"a predecessor's id", func(b *record.RosterBody) { b.Replace.New = "server/s3" }, fsm.Malformed, "needs a new id"},
		{"the same id", func(b *record.RosterBody) { b.Replace.New = "server/s4" }, fsm.Malformed, "needs a new id"},
		{"a predecessor's key", func(b *record.RosterBody) { b.Replace.Key = fsmtest.Member("server/s3").Key }, fsm.Malformed, "in use before"},
		{"an officer's key", func(b *record.RosterBody) { b.Replace.Key = fsmtest.Member("officer/dpo-1").Key }, fsm.Malformed, "key"},
		{"a cosigning key", func(b *record.RosterBody) { b.Replace.Key = l.VerifierList()[0].CosignKey }, fsm.Malformed, "in use before"},
		{"a survivor's address", func(b *record.RosterBody) { b.Replace.Address = l.Cluster.Servers[0].Address }, fsm.Malformed, "address"},
		{"no address", func(b *record.RosterBody) { b.Replace.Address = "" }, fsm.Malformed, "address"},
		{"another change beside it", func(b *record.RosterBody) { b.Removed = []string{"gateway/gw-1"} }, fsm.Malformed, "nothing else"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			body := l.Replacement("server/s4", "server/s5")
			tt.change(&body)
			wantRefusal(t, l, l.Roster(body, replacers...), tt.code, tt.says)
		})
	}
	for _, b := range []record.RosterBody{ // operators alone
		{Added: []record.Member{fsmtest.Member("server/s9")}},
		{Removed: []string{"server/s1"}, Added: []record.Member{{Path: "server/s1", Key: fsmtest.Member("server/s9").Key}}},
		{Moved: []record.Moved{{Path: "server/s3", Address: "back.example:7000"}}},
	} {
		b.Kind = record.RosterMembers
		wantRefusal(t, l, l.Roster(b), fsm.Malformed, "server/s")
	}
}

func TestAReplacementRetiresTheKey(t *testing.T) {
	l := fsmtest.Keyed(t, fsmtest.Options{})
	l.Keygen() // generations 1 and 2 are both active
	open, next := l.Ask(l.QueryRecord()), l.QueryRecord()
	l.MustAll(l.KeygenRound(3, record.RoundCommit)[:2]) // s3 has died
	if got := l.State.AwaitedServers(); !slices.Equal(got, []string{"server/s3"}) {
		t.Errorf("key generation waits for %v, want server/s3", got)
	}
	l.ReplaceServer("server/s3", "server/s4")

	for generation, want := range map[uint64]fsm.Status{1: fsm.KeyRetired, 2: fsm.KeyRetired, 3: fsm.KeyAborted} {
		if k, _ := l.State.Key(generation); k.Status != want || k.Reserved != 0 || k.Servers[2].Path != "server/s3" {
			t.Errorf("generation %d: status %d, %d decryptions reserved, servers %v; want status %d, none, and s3", generation, k.Status, k.Reserved, k.Servers, want)
		}
	}
	if q := l.Query(open); q.Outcome != record.OutcomeRosterChanged || q.Released() {
		t.Errorf("the open query: outcome %s, spent %t; want roster_changed and not spent", q.Outcome, q.Released())
	}
	if l.State.IsMember("server/s3") || !l.State.IsMember("server/s4") {
		t.Error("want s3 cut off and s4 known")
	}
	refused(t, l, "querier/dr-a", next, fsm.Stale, "")
	refused(t, l, "server/s3", &record.KeyGen{Epoch: 4, Round: record.RoundCommit, Digest: record.Hash{1}}, fsm.UnknownSigner, "")
	refused(t, l, "server/s4", &record.KeyGen{Epoch: 3, Round: record.RoundCommit, Digest: record.Hash{1}}, fsm.Late, "")

	l.Keygen()
	if id, _ := l.Run(l.QueryRecord()); l.Query(id).Outcome != record.OutcomeComplete || l.Query(id).KeyGeneration != 4 || l.State.RetiredThrough() != 3 {
		t.Errorf("the next query: %s under generation %d, retired through %d; want complete, 4, 3", l.Query(id).Outcome, l.Query(id).KeyGeneration, l.State.RetiredThrough())
	}
}

func TestPoliciesMayNameAReplacedServer(t *testing.T) {
	level.SkipIfQuick(t)
	l := fsmtest.New(t, fsmtest.Options{})
	assign := func(server string) {
		l.Must("operator/op-1", l.Policy("version: 1\ngateways: [{id: gw-1, server: "+server+", patients: [p-0001, p-0002]}]\n"))
	}
	wantHome := func(want string) {
		t.Helper()
		for _, s := range []*fsm.State{l.State, l.Restored()} {
			// A policy gives gw-1 to s3, and cluster.yaml gives it gw-3.
			c := s.Cluster()
			must.Equal(t, c.Servers[2].ID, want)
			must.Equal(t, c.Gateways[0].Server, want)
			must.Equal(t, c.Gateways[1].Server, "s2")
			must.Equal(t, c.Gateways[2].Server, want)
		}
	}
	assign("s3")
	l.ReplaceServer("server/s3", "server/s4")
	wantHome("s4")
	l.ReplaceServer("server/s4", "server/s5")
	wantHome("s5")
	for _, server := range []string{"s3", "s4", "s5"} {
		assign(server)
		wantHome("s5")
	}
	if l.Cluster.Servers[2].ID != "s3" || l.Cluster.Gateways[2].Server != "s3" {
		t.Error("cluster.yaml's own value was changed")
	}
}
