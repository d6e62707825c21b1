package released

import (
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"testing"

	"github.com/fxamacker/cbor/v2"

	"statnet/chain/consensus"
	"statnet/chain/fsm"
	"statnet/chain/merkle"
	"statnet/chain/record"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestSnapshotsAcrossTheUpgrade: under protocol version 5 this build stores the state that the
// release stored, so the release can take over again. And the release's state, which ends before
// the ROSTER of the newest protocol, goes on behind that leaf like one that was replayed.
func TestSnapshotsAcrossTheUpgrade(t *testing.T) {
	for _, release := range withProtocol5 {
		dir := Unpack(t, "../../testdata/"+release+".tar.gz")
		file := testkit.Read(t, dir, "v1/data/ledger.state")
		stored := file[merkle.HashSize : len(file)-4] // between root and checksum
		must.OK(t, os.Remove(filepath.Join(dir, "v1/data/ledger.state")))
		cfg := verifierConfig(t, dir)
		v, err := consensus.Open(cfg)
		must.OK(t, err)
		defer v.Close()
		restored, err := fsm.Restore(cfg.Cluster, stored, v.Leaf)
		must.OK(t, err)
		replayed := fsm.New(cfg.Cluster)
		for i := range restored.Size() {
			leaf, err := v.Leaf(i)
			must.OK(t, err)
			step(t, replayed, leaf)
		}
		written, err := replayed.Snapshot()
		must.OK(t, err)
		var got, want any
		must.OK(t, cbor.Unmarshal(written, &got))
		must.OK(t, cbor.Unmarshal(stored, &want))
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%s: this build stores another state of %d leaves than the release", release, restored.Size())
		}

		body := record.RosterBody{Seq: restored.RosterSeq() + 1, Kind: record.RosterProtocol, Rules: fsm.Version}
		approval, err := record.Approve(restored.Origin(), cfg.RecordKey, record.TypeRoster, body)
		must.OK(t, err)
		leaf, err := record.Seal(restored.Origin(), cfg.RecordKey, &record.Roster{Body: body, Approvals: []record.Approval{approval}})
		must.OK(t, err)
		step(t, restored, leaf)
		step(t, replayed, leaf)
		if restored.ProtocolVersion() != fsm.Version || restored.Digest() != replayed.Digest() {
			t.Errorf("%s: rules %d, digest %x; want %d and %x", release, restored.ProtocolVersion(), restored.Digest(), fsm.Version, replayed.Digest())
		}
		// The release replays these leaves when it restores a state, so it refuses this one.
		if !slices.Contains(restored.Basis(), restored.Size()-1) {
			t.Errorf("%s: basis %v lacks the ROSTER of the newest rules", release, restored.Basis())
		}
	}
}

func step(t *testing.T, s *fsm.State, leaf []byte) {
	t.Helper()
	command, err := record.Command(leaf)
	must.OK(t, err)
	_, err = s.Step(s.Size(), command)
	must.OK(t, err)
}
