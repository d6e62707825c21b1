package roster

import (
	"fmt"
	"strings"
	"testing"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/wire"
)

// TestASuccessorNeedsItsOwnAddressUnlessAQuorumStays replaces v2 by a join request, by a proposal,
// and by a proposal that a release without the check has written.
func TestASuccessorNeedsItsOwnAddressUnlessAQuorumStays(t *testing.T) {
	for _, tt := range []struct {
		name                    string
		verifiers               int
		takesAddress, takesRaft bool
		isRefused, warns        bool
	}{
		{"one of three at its addresses", 3, true, true, true, false},
		{"one of three at its API address", 3, true, false, true, false},
		{"one of three at its Raft address", 3, false, true, true, false},
		{"one of three elsewhere", 3, false, false, false, true},
		{"one of four at its addresses", 4, true, true, false, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			l := fsmtest.New(t, fsmtest.Options{Verifiers: tt.verifiers})
			old := l.VerifierList()[1]
			j := asks("verifier/v5", func(j *wire.JoinRequest) {
				j.Replaces, j.Address, j.Raft, j.Instance = "v2", "v5.example:7100", "v5.example:7200", make([]byte, 16)
				j.Instance[0], j.CosignKey = 5, config.Hex(fsmtest.Signer("verifier/other").Public())
			})
			if tt.takesAddress {
				j.Address = old.Address
			}
			if tt.takesRaft {
				j.Raft = old.Raft
			}
			unchecked, err := joinChange(*j)(l.State)
			must.OK(t, err)

			out, _, admitErr := letIn(t, l, "verifier/v1", j, true, "")
			_, proposeErr := propose(t.Context(), ledgerIn(l, "operator/op-1"), "v5.json", joinChange(*j))
			_, signErr := sign(l.State, l.State.Origin(), unchecked, nil, fsmtest.Signer("verifier/v1"), &Outcome{})
			for _, err := range []error{admitErr, proposeErr, signErr} {
				must.Equal(t, cli.CodeOf(err) == cli.Usage, tt.isRefused)
				must.ContainsIf(t, fmt.Sprint(err), "another address with --host", tt.isRefused)
			}
			must.Equal(t, len(j.Approvals) == 0, tt.isRefused)
			if !tt.isRefused {
				changes := strings.Join(out.Changes, "\n")
				must.ContainsIf(t, changes, "! keep v2 running", tt.warns)
				must.ContainsIf(t, changes, "! start v5 before", tt.warns)
			}
		})
	}
}

func TestNoToolRemovesOneOfTwoVerifiers(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{Verifiers: 2, Quorum: 2, CrashOnly: true})
	change := VerifierChange{Remove: []string{"v2"}, F: 0, Q: 1, Force: true}
	unchecked, err := change.body(l.State)
	must.OK(t, err)
	must.OK(t, unchecked.check(l.State)) // the ledger would accept it
	_, proposeErr := propose(t.Context(), ledgerIn(l, "operator/op-1"), "v2.json", change.body)
	_, signErr := sign(l.State, l.State.Origin(), unchecked, nil, fsmtest.Signer("verifier/v1"), &Outcome{})
	for _, err := range []error{proposeErr, signErr} {
		must.Equal(t, cli.CodeOf(err), cli.Usage)
		must.Contains(t, err.Error(), "only 1 of 2 verifiers would stay")
	}
}

func TestACrashOnlyClusterCanAddVerifiers(t *testing.T) {
	for verifiers, want := range map[int]uint64{1: 2, 2: 2, 3: 3} {
		l := fsmtest.New(t, fsmtest.Options{Verifiers: verifiers, Quorum: verifiers/2 + 1, CrashOnly: true})
		b, err := joinChange(*asks("verifier/v5", func(j *wire.JoinRequest) {
			j.Address, j.Raft, j.Instance = "v5.example:7100", "v5.example:7200", make([]byte, 16)
			j.Instance[0], j.CosignKey = 5, config.Hex(fsmtest.Signer("verifier/other").Public())
		}))(l.State)
		must.OK(t, err)
		must.OK(t, b.validate(l.State))
		must.Equal(t, *b.roster.Q, want)
	}
}
