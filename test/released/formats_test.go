package released

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/chain/consensus"
	"statnet/chain/fsm"
	"statnet/chain/merkle"
	"statnet/chain/record"
	"statnet/ecg/strip"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/wire"
)

// trend is the part of a printed trend that a gateway measured; later builds may derive the
// other figures differently.
type trend struct {
	Patient string
	Beats   uint64
	Pauses  []struct {
		From time.Time
		Ms   int
	}
	Epochs []struct {
		From          time.Time
		Beats, Pauses int
	} `json:"five_minutes"`
	ECG []struct{ Microvolts []int32 }
}

func decodeTrends(t *testing.T, value []byte) (all []trend) {
	t.Helper()
	must.OK(t, json.Unmarshal(value, &all))
	if len(all) == 0 || len(all[0].Pauses) == 0 || len(all[0].ECG) == 0 {
		t.Fatalf("no trend with pauses and ECG in %.200s", value)
	}
	return all
}

func sameTrends(t *testing.T, got, want []byte) {
	t.Helper()
	if !reflect.DeepEqual(decodeTrends(t, got), decodeTrends(t, want)) {
		t.Errorf("trend %.2000s, want %.2000s", got, want)
	}
}

// TestNotesAndStrips: the gateway's store holds the pauses and the ECG that the release printed.
func TestNotesAndStrips(t *testing.T) {
	dir := unpack(t, "released-fa279e18")
	want, s := decodeTrends(t, readAnswer(t, filepath.Join(dir, "answer-course.json")).Value)[0], openStore(t, dir)
	for i, epoch := range want.Epochs {
		k := epoch.From.Unix() / record.WindowGrain
		opening, ok, err := s.Notes(want.Patient, k)
		if err != nil || !ok || len(opening.Notes.Pauses) != epoch.Pauses {
			t.Fatalf("notes of epoch %d: %d pauses, %t, %v; want %d", k, len(opening.Notes.Pauses), ok, err, epoch.Pauses)
		}
		packed, err := s.Strip(want.Patient, k)
		must.OK(t, err)
		got, err := strip.Decode(packed)
		must.OK(t, err)
		if sha256.Sum256(packed) != opening.Notes.Strip || !slices.Equal(got.Microvolts, want.ECG[i].Microvolts) {
			t.Errorf("the strip of epoch %d differs from its digest in the notes, or from the one that was printed", k)
		}
	}
}

// TestSnapshotEqualsReplay: a release's ledger.state lacks the stays and is not restored. A verifier
// that finds it applies the leaves, and has the same state as one that does not.
func TestSnapshotEqualsReplay(t *testing.T) {
	if testing.Short() {
		t.Skip("it opens five verifiers twice")
	}
	for _, release := range slices.Concat(withProtocol5, withProtocol6, []string{"released-c37d8ccb/replaced"}) {
		dir := unpack(t, release)
		snapshot := testkit.Read(t, dir, "v1/data/ledger.state")
		digest := func() (d record.Hash) {
			cfg := verifierConfig(t, dir)
			v, err := consensus.Open(cfg)
			must.OK(t, err)
			if _, err := fsm.Restore(cfg.Cluster, snapshot[merkle.HashSize:len(snapshot)-4], v.Leaf); err == nil || !strings.Contains(err.Error(), "format 3") {
				t.Errorf("%s: restore: got %v, want a refusal of format 3", release, err)
			}
			v.View(func(s *fsm.State) { d = s.Digest() })
			must.OK(t, v.Close())
			return d
		}
		withFile := digest()
		must.OK(t, os.Remove(filepath.Join(dir, "v1/data/ledger.state")))
		if replayed := digest(); withFile != replayed {
			t.Errorf("%s: the state has digest %x with ledger.state, %x without", release, withFile, replayed)
		}
	}
}

// TestProfileAnswerKeepsItsCells: without proofs, an ANSWER under protocol version 5 counts the
// patients of each cell in key 8.
func TestProfileAnswerKeepsItsCells(t *testing.T) {
	dir := unpack(t, "released-fa279e18-no-proofs")
	var got []uint64
	for _, a := range storedAnswers(t, dir, readAnswer(t, filepath.Join(dir, "answer-profile.json"))) {
		got = append(got, a.Cells...)
	}
	if want := []uint64{3, 3}; !slices.Equal(got, want) {
		t.Errorf("patients in each cell = %v, want %v", got, want)
	}
}

func TestJoinRequestOpens(t *testing.T) {
	dir := unpack(t, "released-fa279e18-no-proofs")
	j, err := wire.ParseJoin(testkit.Read(t, dir, "op-1/data/requests/gateway-gw-2.json"))
	must.OK(t, err)
	got := fmt.Sprintf("%s %v %x", j.Node, j.Patients, []byte(j.RecordKey))
	if want := "gateway/gw-2 [p-0004] 65f38394c8deb7083054629ffff3b27de91fea254b8c73dd2e8ad73fbe5a10ba"; got != want {
		t.Errorf("request = %s, want %s", got, want)
	}
}
