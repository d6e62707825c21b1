package released

import (
	"maps"
	"reflect"
	"slices"
	"testing"

	"github.com/fxamacker/cbor/v2"

	"statnet/chain/consensus"
	"statnet/chain/fsm"
	"statnet/chain/merkle"
	"statnet/chain/record"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// storedState is a decoded ledger.state.
type storedState struct {
	_      struct{} `cbor:",toarray"`
	Format uint64
	Data   map[string]any
}

// dropFormat4 removes what format 4 has added to format 3.
func (s storedState) dropFormat4() {
	delete(s.Data, "Stays")
	delete(s.Data, "Tenures")
	maps.DeleteFunc(s.Data["Keys"].(map[any]any), func(path, _ any) bool { return fsm.IsOfficer(path.(string)) })
	for _, q := range s.Data["Queries"].(map[any]any) {
		delete(q.(map[any]any), "Protocol")
	}
}

// TestSnapshotsAcrossTheUpgrade: from a release's leaves this build derives the state that the release
// stored, plus the stays and the officers' keys. A restored state goes on behind the ROSTER of the newest
// protocol like a replayed one.
func TestSnapshotsAcrossTheUpgrade(t *testing.T) {
	level.SkipIfQuick(t)
	for _, release := range slices.Concat(withProtocol5, withProtocol6, []string{"released-c37d8ccb/replaced"}) {
		dir := unpack(t, release)
		file := testkit.Read(t, dir, "v1/data/ledger.state")
		var got, want storedState
		must.OK(t, cbor.Unmarshal(file[merkle.HashSize:len(file)-4], &want)) // between root and checksum
		cfg, v := verifierConfig(t, dir), openVerifier(t, dir)
		replayed := replay(t, cfg, v, want.Data["Size"].(uint64))
		root, err := v.Root(replayed.Size())
		must.OK(t, err)
		must.Equal(t, root, file[:merkle.HashSize])
		written, err := replayed.Snapshot()
		must.OK(t, err)
		must.OK(t, cbor.Unmarshal(written, &got))
		if got.dropFormat4(); !reflect.DeepEqual(got.Data, want.Data) {
			t.Errorf("%s: this build stores another state of %d leaves than the release", release, replayed.Size())
		}

		restored, err := fsm.Restore(cfg.Cluster, written, v.Leaf)
		must.OK(t, err)
		upgrade(t, cfg, restored)
		upgrade(t, cfg, replayed)
		if restored.ProtocolVersion() != fsm.Version || restored.Digest() != replayed.Digest() {
			t.Errorf("%s: rules %d, digest %x; want %d and %x", release, restored.ProtocolVersion(), restored.Digest(), fsm.Version, replayed.Digest())
		}
	}
}

// restoreState returns the state in a node's ledger.state. It requires that a replay of the verifier's
// leaves gives the same state, and stores the same keys and values.
func restoreState(t *testing.T, dir, node string) *fsm.State {
	t.Helper()
	file := testkit.Read(t, dir, node, "data/ledger.state")
	snapshot := file[merkle.HashSize : len(file)-4] // between root and checksum
	var got, want storedState
	must.OK(t, cbor.Unmarshal(snapshot, &want))

	cfg, v := verifierConfig(t, dir), openVerifier(t, dir)
	replayed := replay(t, cfg, v, want.Data["Size"].(uint64))
	written, err := replayed.Snapshot()
	must.OK(t, err)
	must.OK(t, cbor.Unmarshal(written, &got))
	must.Equal(t, got.Data, want.Data)

	restored, err := fsm.Restore(cfg.Cluster, snapshot, v.Leaf)
	must.OK(t, err)
	must.Equal(t, restored.Digest(), replayed.Digest())
	return restored
}

// replay returns the state of a verifier's first leaves.
func replay(t *testing.T, cfg consensus.Config, v *consensus.Node, size uint64) *fsm.State {
	t.Helper()
	s := fsm.New(cfg.Cluster)
	for i := range size {
		leaf, err := v.Leaf(i)
		must.OK(t, err)
		step(t, s, leaf)
	}
	return s
}

// upgrade has the only verifier start the newest protocol version.
func upgrade(t *testing.T, cfg consensus.Config, s *fsm.State) {
	t.Helper()
	body := record.RosterBody{Seq: s.RosterSeq() + 1, Kind: record.RosterProtocol, Rules: fsm.Version}
	approval, err := record.Approve(s.Origin(), cfg.RecordKey, record.TypeRoster, body)
	must.OK(t, err)
	leaf, err := record.Seal(s.Origin(), cfg.RecordKey, &record.Roster{Body: body, Approvals: []record.Approval{approval}})
	must.OK(t, err)
	step(t, s, leaf)
}

func step(t *testing.T, s *fsm.State, leaf []byte) {
	t.Helper()
	command, err := record.Command(leaf)
	must.OK(t, err)
	_, err = s.Step(s.Size(), command)
	must.OK(t, err)
}
