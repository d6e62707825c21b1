package fsm_test

import (
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

var upgradeTo8 = record.RosterBody{Kind: record.RosterProtocol, Rules: 8}

func TestGenesisNamesTheThirdProofSystemOnlyInVersion8(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{Proofs: true, ProofSystem: record.ProofAllIntervals})
	g := fsm.Genesis(l.Cluster, fsmtest.StartMS)
	for version, want := range map[uint64]fsm.Code{7: fsm.Malformed, 8: ""} {
		g.FSM = version
		leaf, err := record.Seal("", fsmtest.Signer("operator/op-1"), g)
		must.OK(t, err)
		must.Equal(t, code(step(fsm.New(l.Cluster), 0, leaf)), want)
	}
}

func TestOlderKeysCannotReturn(t *testing.T) {
	l := withProofs(t)
	for _, system := range []string{"", record.ProofRhythm} {
		refused(t, l, "operator/op-1", l.Roster(keysIn(system, 1)), fsm.Unsupported, "")
	}
	l.Must("operator/op-1", l.Roster(keysIn(record.ProofAllIntervals, 1)))
}

func TestVersion8AcceptsEvidenceWithTheThirdProofSystem(t *testing.T) {
	l := newLedger(t)
	l.Must("verifier/v1", twoRosters(l, l.Roster(keysIn(record.ProofRhythm, 1)), l.Roster(keysIn(record.ProofAllIntervals, 1))))
}

// TestAllFrom logs one ROSTER in each hour after GENESIS.
func TestAllFrom(t *testing.T) {
	level.SkipIfQuick(t)
	const start, never = fsmtest.StartMS / 1000, -1
	type rosters = []record.RosterBody
	second, third, another := keysIn(record.ProofRhythm, 1), keysIn(record.ProofAllIntervals, 2), keysIn(record.ProofAllIntervals, 3)
	backdated := third
	backdated.From = start - 86400
	old, oldProofs := fsmtest.Options{Protocol: 7}, fsmtest.Options{Protocol: 7, Proofs: true}
	for name, tt := range map[string]struct {
		cluster fsmtest.Options
		rosters rosters
		want    int64
	}{
		"a new cluster":                     {fsmtest.Options{}, nil, 0},
		"a new cluster with proofs":         {fsmtest.Options{Proofs: true}, nil, 0},
		"its first keys":                    {fsmtest.Options{}, rosters{backdated}, 0},
		"its first keys are older":          {fsmtest.Options{}, rosters{second}, never},
		"those are replaced":                {fsmtest.Options{}, rosters{second, third}, start + 7500},
		"keys of the first release":         {fsmtest.Options{Proofs: true, ProofSystem: record.ProofGroth16}, rosters{third}, start + 3900},
		"before the upgrade":                {old, nil, never},
		"the upgrade without proofs":        {old, rosters{upgradeTo8}, start + 3900},
		"first keys after the upgrade":      {old, rosters{upgradeTo8, backdated}, start + 3900},
		"older keys in between":             {old, rosters{upgradeTo8, second, third}, start + 11100},
		"the upgrade with proofs":           {oldProofs, rosters{upgradeTo8}, never},
		"older keys replace older ones":     {oldProofs, rosters{upgradeTo8, second}, never},
		"new keys, whatever time they name": {oldProofs, rosters{upgradeTo8, backdated}, start + 7500},
		"new keys replace new ones":         {oldProofs, rosters{upgradeTo8, third, another}, start + 7500},
	} {
		t.Run(name, func(t *testing.T) {
			l := fsmtest.New(t, tt.cluster)
			for _, body := range tt.rosters {
				l.Cut(3600_000)
				l.Must("operator/op-1", l.Roster(body))
			}
			for _, s := range []*fsm.State{l.State, l.Restored()} {
				got := int64(s.AllFrom())
				if !s.CountsAll() {
					got = never
				}
				must.Equal(t, got, tt.want)
			}
		})
	}
}

// TestOlderKeysProveNoEpochFromAllFromOn gives the verifiers a clock that is far ahead of the ledger.
func TestOlderKeysProveNoEpochFromAllFromOn(t *testing.T) {
	for _, intoEpochMS := range []uint64{0, 1, 299_999} {
		l := fsmtest.Keyed(t, fsmtest.Options{Proofs: true, ProofSystem: record.ProofRhythm})
		l.Cut(300_000 - l.NowMS%300_000 + intoEpochMS)
		isAccepted := func(epoch uint64) bool {
			_, err := l.State.CheckSample(l.Seal(gw1, l.SampleRecord(gw1, epoch)), l.NowMS+oneDay, func(fsm.ChainID) fsm.Link { return fsm.Link{} })
			return err == nil
		}
		running := l.NowMS / 300_000
		must.Equal(t, isAccepted(running), true)
		must.Equal(t, isAccepted(running+1), false)
		l.Must("operator/op-1", l.Roster(keysIn(record.ProofAllIntervals, 1)))
		must.Equal(t, l.State.AllFrom(), (running+1)*300)
	}
}

func TestTheUpgradeTo8OnlyAbortsOpenQueries(t *testing.T) {
	l := ledgerOf(t, fsmtest.Options{Protocol: 7, Proofs: true})
	open := l.Ask(l.QueryRecord())
	unchanged := func() []any {
		key, _ := l.State.CurrentKey()
		return []any{key.Generation, key.ActiveLeaf, l.State.Manifest(), l.State.ProofSystem(), l.State.ProofsFrom(),
			l.State.Rosters(), l.State.Policy(), l.State.StaysAt(gw1), l.State.LastBatch()}
	}
	before := unchanged()
	l.Must("operator/op-1", l.Roster(upgradeTo8))
	must.Equal(t, unchanged(), before)
	must.Equal(t, l.Query(open).Outcome, record.OutcomeRosterChanged)

	next, _ := l.Run(l.QueryRecord())
	must.Equal(t, l.Query(next).Outcome.Opened(), true)
	must.Equal(t, l.Query(next).ProofSystem(), record.ProofRhythm)
	must.Equal(t, l.Query(next).Truncated(), false)
}
