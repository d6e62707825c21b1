package node

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"statnet/chain/record"
	"statnet/config"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// oneByOne serves one leaf a call, as a verifier does with large leaves.
type oneByOne [][]byte

// Entries implements leafSource.
func (s oneByOne) Entries(_ context.Context, from uint64, _ int) ([][]byte, error) {
	if from >= uint64(len(s)) {
		return nil, errors.New("no such leaf")
	}
	return s[from : from+1], nil
}

func TestANewVerifierTrustsOnlyAnApprovedRosterWithItsKey(t *testing.T) {
	all := []string{"verifier/v1", "verifier/v2", "verifier/v3"}
	for _, tt := range []struct {
		name      string
		approvers []string
		id        string
		hasOwnKey bool
		want      bool
	}{
		{"approved by a quorum", all, "v4", true, true},
		{"one approval short", all[:2], "v4", true, false},
		{"approved by the new roster", []string{"verifier/v1", "verifier/v3", "verifier/v4"}, "v4", true, false},
		{"another key", all, "v4", false, false},
		{"another id", all, "v5", true, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			l := fsmtest.New(t, fsmtest.Options{Verifiers: 3})
			n := on(t, l, config.RoleVerifier, "v4")
			cosigned, size := l.State.Rosters(), l.State.Size()
			list := l.VerifierList()
			list[1].ID = tt.id
			if tt.hasOwnKey {
				list[1].RecordKey = [32]byte(n.Key.Public())
			}
			body := record.RosterBody{Seq: 1, Kind: record.RosterVerifiers, Verifiers: list, F: &cosigned[0].F, Q: &cosigned[0].Q}
			roster := &record.Roster{Body: body, Approvals: l.Approve(record.TypeRoster, body, tt.approvers...)}
			src := append(oneByOne(l.Leaves), []byte("no record"), l.Seal("verifier/v1", roster))

			got := n.findEntry(t.Context(), src, cosigned, size)
			must.Equal(t, got != nil, tt.want)
			if tt.want {
				must.Equal(t, *got, list[1])
			}
		})
	}
}

// handingOver is a verifier's ledger that waits for the cosignature of v9.
type handingOver struct{ followed }

// IsHandingOver implements handoverLedger.
func (handingOver) IsHandingOver(path string) bool { return path == "verifier/v9" }

func TestAVerifierThatCopiesTheLedgerIgnoresItsOldHandovers(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{})
	n := on(t, l, config.RoleVerifier, "v1")
	n.Follow(handingOver{followed{l: l}})
	must.Equal(t, n.isHandingOver("verifier/v9"), true)
	n.seen.Store(&view{size: l.State.Size() + 1})
	must.Equal(t, n.isHandingOver("verifier/v9"), false)
}

func TestAMajorityOfTheVerifiersMustStay(t *testing.T) {
	for _, tt := range []struct {
		verifiers, leaving, joining int
		refusal                     string
	}{
		{1, 0, 1, ""}, {2, 0, 1, ""}, {3, 1, 1, ""}, {3, 1, 0, ""}, {4, 1, 1, ""}, {5, 2, 2, ""},
		{1, 1, 1, "first add verifiers"}, {2, 1, 1, "first add verifiers"}, {2, 1, 0, "first add verifiers"},
		{3, 2, 2, "one verifier at a time"}, {4, 2, 2, "one verifier at a time"},
	} {
		c := &config.Cluster{Ledger: config.DefaultQuorum(tt.verifiers)}
		var next []record.GenesisVerifier
		for i := range tt.verifiers + tt.joining {
			id := fmt.Sprint("v", i)
			if i < tt.verifiers {
				c.Verifiers = append(c.Verifiers, config.Verifier{ID: id, Address: id + ":7100", Raft: id + ":7200"})
			}
			if i >= tt.leaving {
				next = append(next, record.GenesisVerifier{ID: id, Address: id + ":7100", Raft: id + ":7200"})
			}
		}
		if err := CheckSuccessors(c, next); (err == nil) != (tt.refusal == "") || !strings.Contains(fmt.Sprint(err), tt.refusal) {
			t.Errorf("%+v: got %v", tt, err)
		}
	}
}
