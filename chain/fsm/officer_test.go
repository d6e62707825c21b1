package fsm_test

import (
	"slices"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// The test cluster has three officers, of which two must sign, and two operators, who both must.
const dpo1, dpo2, dpo3, dpo4 = "officer/dpo-1", "officer/dpo-2", "officer/dpo-3", "officer/dpo-4"

const emptyPolicy = "version: 1\n"

func revocation(officers ...string) record.RosterBody {
	return record.RosterBody{Kind: record.RosterMembers, Removed: officers}
}

// addition adds the member at path with the key of another path, and first removes the given members.
func addition(path, keyOf string, removed ...string) record.RosterBody {
	return record.RosterBody{Kind: record.RosterMembers, Removed: removed, Added: []record.Member{{Path: path, Key: fsmtest.Member(keyOf).Key}}}
}

func operatorsAnd(officers ...string) []string {
	return slices.Concat(officers, []string{"operator/op-1", "operator/op-2"})
}

func TestAChangeOfOfficersNeedsTheOthersAndTheOperators(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{})
	for _, tt := range []struct {
		name string
		body record.RosterBody
		by   []string
		code fsm.Code
		says string
	}{
		{"operators revoke alone", revocation(dpo1), operatorsAnd(), fsm.WrongRole, "0 approvals by officers, 2 are needed"},
		{"one officer too few", revocation(dpo1), operatorsAnd(dpo2), fsm.WrongRole, "1 approvals by officers, 2 are needed"},
		{"one operator too few", revocation(dpo1), []string{dpo2, dpo3, "operator/op-1"}, fsm.WrongRole, "1 approvals by operators, 2 are needed"},
		{"the revoked key signs", revocation(dpo1), operatorsAnd(dpo1, dpo2), fsm.UnknownSigner, "dpo-1 may not approve"},
		{"the replaced key signs", addition(dpo1, "new", dpo1), operatorsAnd(dpo1, dpo2), fsm.UnknownSigner, "dpo-1 may not approve"},
		{"one officer revokes all others", revocation(dpo2, dpo3), operatorsAnd(dpo1), fsm.WrongRole, "revoke fewer keys at once"},
		{"all keys at once", revocation(dpo1, dpo2, dpo3), operatorsAnd(), fsm.WrongRole, "init --after"},
		{"an unknown officer", revocation(dpo4), operatorsAnd(dpo1, dpo2), fsm.Malformed, "dpo-4 is not in the roster"},
		{"operators add alone", addition(dpo4, dpo4), operatorsAnd(), fsm.WrongRole, "0 approvals by officers, 2 are needed"},
		{"one officer adds another", addition(dpo4, dpo4), operatorsAnd(dpo1), fsm.WrongRole, "1 approvals by officers, 2 are needed"},
		{"the newcomer signs", addition(dpo4, dpo4), operatorsAnd(dpo1, dpo4), fsm.UnknownSigner, "dpo-4 may not approve"},
		{"a new key without a revocation", addition(dpo1, "new"), operatorsAnd(dpo1, dpo2), fsm.Malformed, "in the roster already"},
		{"hidden behind another member", revocation("gateway/gw-1", dpo1), operatorsAnd(), fsm.WrongRole, "0 approvals by officers"},
	} {
		t.Run(tt.name, func(t *testing.T) { wantRefusal(t, l, l.Roster(tt.body, tt.by...), tt.code, tt.says) })
	}
	l.Must("operator/op-1", l.Roster(addition(dpo4, dpo4), operatorsAnd(dpo1, dpo2)...))
	l.Must("operator/op-1", l.Roster(revocation(dpo1, dpo2), operatorsAnd(dpo3, dpo4)...))
	l.Must("operator/op-1", l.Policy(emptyPolicy, dpo3, dpo4))
}

func TestOneOfficerRevokesIfOneSignsAPolicy(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{Approvals: 1})
	l.Must("operator/op-1", l.Roster(revocation(dpo1), dpo2, "operator/op-1"))
	l.Must("operator/op-1", l.Policy(emptyPolicy, dpo3))
}

func TestARevokedKeySignsNothing(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{})
	early := l.Policy(emptyPolicy, dpo1, dpo2)
	l.Must("operator/op-1", l.Roster(revocation(dpo1), operatorsAnd(dpo2, dpo3)...))
	refused(t, l, "operator/op-1", early, fsm.UnknownSigner, "")
	wantRefusal(t, l, l.Roster(l.Replacement("server/s3", "server/s4"), replacers...), fsm.UnknownSigner, "dpo-1 may not approve")
	wantRefusal(t, l, l.Roster(revocation(dpo2), operatorsAnd(dpo1)...), fsm.UnknownSigner, "dpo-1 may not approve")

	l.Must("operator/op-1", l.Roster(addition(dpo1, "new"), operatorsAnd(dpo2, dpo3)...))
	refused(t, l, "operator/op-1", early, fsm.BadSignature, "")
	must.Equal(t, [32]byte(l.Cluster.Officers[0].RecordKey), fsmtest.Member(dpo1).Key) // cluster.yaml's own value
}

func TestARevokedKeyNeverReturns(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{})
	wantRefusal(t, l, l.Roster(addition(dpo1, dpo1, dpo1), operatorsAnd(dpo2, dpo3)...), fsm.Malformed, "in use before")
	l.Must("operator/op-1", l.Roster(addition(dpo1, "new", dpo1), operatorsAnd(dpo2, dpo3)...))
	l.Must("operator/op-1", l.Roster(addition("gateway/gw-1", "other", "gateway/gw-1")))
	for name, r := range map[string]*record.Roster{
		"to its officer":       l.Roster(addition(dpo1, dpo1, dpo1), operatorsAnd(dpo2, dpo3)...),
		"to another officer":   l.Roster(addition(dpo4, dpo1), operatorsAnd(dpo2, dpo3)...),
		"to an operator":       l.Roster(addition("operator/op-3", dpo1)),
		"to a server":          l.Roster(withServerKey(l.Replacement("server/s3", "server/s4"), dpo1), operatorsAnd(dpo2, dpo3, "server/s1", "server/s2")...),
		"a node's earlier key": l.Roster(addition(dpo4, "gateway/gw-1"), operatorsAnd(dpo2, dpo3)...),
	} {
		t.Run(name, func(t *testing.T) { wantRefusal(t, l, r, fsm.Malformed, "in use before") })
	}
}

func withServerKey(b record.RosterBody, keyOf string) record.RosterBody {
	b.Replace.Key = fsmtest.Member(keyOf).Key
	return b
}

// TestTooFewOfficersCanOnlyAddAnother checks that revocations never lower the policy's quorum.
func TestTooFewOfficersCanOnlyAddAnother(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{})
	l.Must("operator/op-1", l.Roster(revocation(dpo1), operatorsAnd(dpo2, dpo3)...))
	must.OK(t, l.State.CheckOfficerQuorum())
	wantRefusal(t, l, l.Roster(addition(dpo4, dpo4), operatorsAnd(dpo3)...), fsm.WrongRole, "1 approvals by officers, 2 are needed")
	l.Must("operator/op-1", l.Roster(revocation(dpo2), operatorsAnd(dpo3)...))

	refused(t, l, "operator/op-1", l.Policy(emptyPolicy, dpo3), fsm.WrongRole, "")
	wantRefusal(t, l, l.Roster(l.Replacement("server/s3", "server/s4"), operatorsAnd(dpo3, "server/s1", "server/s2")...), fsm.WrongRole, "add an officer first")
	wantRefusal(t, l, l.Roster(revocation(dpo3), operatorsAnd()...), fsm.WrongRole, "init --after")
	wantRefusal(t, l, l.Roster(addition(dpo3, "new", dpo3), operatorsAnd(dpo3)...), fsm.WrongRole, "init --after")
	wantRefusal(t, l, l.Roster(addition(dpo4, dpo4), operatorsAnd()...), fsm.WrongRole, "0 approvals by officers, 1 are needed")

	l.Must("operator/op-1", l.Roster(addition(dpo4, dpo4), operatorsAnd(dpo3)...))
	refused(t, l, "operator/op-1", l.Policy(emptyPolicy, dpo4), fsm.WrongRole, "")
	l.Must("operator/op-1", l.Policy(emptyPolicy, dpo3, dpo4))
	l.ReplaceServer("server/s3", "server/s4")
}

// TestARestoredStateKnowsTheOfficers checks that a policy which a revoked key signed stays in force.
func TestARestoredStateKnowsTheOfficers(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{})
	policy := l.Must("operator/op-1", l.Policy(emptyPolicy, dpo1, dpo2))
	l.Must("operator/op-1", l.Roster(addition(dpo1, "new", dpo1), operatorsAnd(dpo2, dpo3)...))
	l.Must("operator/op-1", l.Roster(addition(dpo4, dpo4, dpo1), operatorsAnd(dpo2, dpo3)...))
	for _, s := range []*fsm.State{l.State, l.Restored()} {
		must.Equal(t, s.Policy().Leaf, policy)
		keys, need := s.Approvers(record.TypePolicy, 0)
		must.Equal(t, keys, map[string][32]byte{dpo2: fsmtest.Member(dpo2).Key, dpo3: fsmtest.Member(dpo3).Key, dpo4: fsmtest.Member(dpo4).Key})
		must.Equal(t, need, 2)
		for keyOf, want := range map[string]bool{dpo1: true, "new": true, dpo2: false, dpo4: false, "operator/op-1": false} {
			if path, got := s.RevokedOfficerKey(fsmtest.Signer(keyOf).KeyID()); got != want || got && path != dpo1 {
				t.Errorf("the key of %s is revoked: %t, as that of %q; want %t", keyOf, got, path, want)
			}
		}
	}
}

func TestOfficersChangeFromVersion7On(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{Protocol: 6})
	for _, b := range []record.RosterBody{revocation(dpo1), addition(dpo4, dpo4)} {
		wantRefusal(t, l, l.Roster(b, operatorsAnd(dpo2, dpo3)...), fsm.Unsupported, "needs protocol version 7, the ledger has 6")
	}
	l.Must("verifier/v1", l.Roster(record.RosterBody{Kind: record.RosterProtocol, Rules: 7}))
	l.Must("operator/op-1", l.Roster(revocation(dpo1), operatorsAnd(dpo2, dpo3)...))
}

func TestOperatorsCannotAddAFirstOfficer(t *testing.T) {
	cluster := fsmtest.ClusterOf(t, fsmtest.Options{Approvals: 1})
	cluster.Officers = nil
	l := fsmtest.NewCluster(t, cluster)
	wantRefusal(t, l, l.Roster(addition(dpo1, dpo1), operatorsAnd()...), fsm.WrongRole, "init --after")
}
