package released

import (
	"encoding/hex"
	"path/filepath"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/chain/samples"
	"statnet/store"
	"statnet/test/must"
)

// TestBeatlessEpochs follows p-0003, whose patch fell off before the epochs that the release printed
// without beats. The gateway's runs and the verifier's end there, and the SAMPLEs count the epochs since.
func TestBeatlessEpochs(t *testing.T) {
	dir := unpack(t, "released-c37d8ccb")
	printed := decodeTrendsWithEvents(t, readAnswer(t, filepath.Join(dir, "answer-events.json")).Value)[1]
	must.Equal(t, printed.Patient, "p-0003")
	must.Equal(t, printed.Beats, 0)
	end := printed.Epochs[0].From.Unix() / record.WindowGrain
	start := end - 2 // the patch stayed on for ten minutes

	runs, err := openStore(t, dir).Recorded(printed.Patient, 0, 1<<24)
	must.OK(t, err)
	must.Equal(t, runs, []store.Run{{From: start, To: end}})

	index, patient := openIndex(t, dir), record.PseudonymOf("ward.example", printed.Patient)
	spans, _, err := index.Recorded(fsm.ChainID{Patient: patient, Span: record.Span{To: record.Always}}, record.Span{To: 1 << 24}, 1<<62)
	must.OK(t, err)
	must.Equal(t, spans, []record.Span{{From: uint64(start), To: uint64(end)}})

	last := index.Last("gateway/gw-1")
	for epoch := uint64(end - 1); epoch <= uint64(end+1); epoch++ {
		sample, since := acceptedSample(t, index, epoch), map[record.Pseudonym]uint64{}
		for i, c := range sample.Patients {
			if n := sample.BeatlessAt(i); n > 0 {
				since[c.Patient] = uint64(n)
			}
		}
		want := map[record.Pseudonym]uint64{}
		if epoch >= uint64(end) {
			want[patient] = epoch - uint64(end-1)
		}
		must.Equal(t, since, want)
	}
	must.Equal(t, acceptedSample(t, index, last).Idle, true) // all recordings had ended
}

func acceptedSample(t *testing.T, index *samples.Index, epoch uint64) *record.Sample {
	t.Helper()
	_, signed, ok := index.Accepted("gateway/gw-1", epoch)
	must.Equal(t, ok, true)
	e, err := record.Decode(signed)
	must.OK(t, err)
	return e.Payload.(*record.Sample)
}

// TestAnswerDeclaresItsEpochs checks key 12 of an ANSWER without proofs, for a querier who may name no
// patient. The release printed that all three patients were observed throughout the window.
func TestAnswerDeclaresItsEpochs(t *testing.T) {
	dir := unpack(t, "released-c37d8ccb/replaced")
	printed := readAnswer(t, filepath.Join(dir, "answer.json"))
	var got [][]record.Span
	for _, a := range storedAnswers(t, dir, printed) {
		for _, epochs := range a.Recorded {
			got = append(got, epochs.Spans())
		}
	}
	window := []record.Span{{From: uint64(printed.Window.From.Unix()), To: uint64(printed.Window.To.Unix())}}
	must.Equal(t, got, [][]record.Span{window, window, window})
}

// storedAnswers returns the ANSWERs that the verifier keeps for a printed result.
func storedAnswers(t *testing.T, dir string, printed answer) (all []*record.Answer) {
	t.Helper()
	id, err := hex.DecodeString(printed.ID)
	must.OK(t, err)
	query, stored := record.Hash(id), openAnswers(t, dir)
	ids, err := stored.IDs(query)
	must.OK(t, err)
	for _, id := range ids {
		item, err := stored.Get(query, id)
		must.OK(t, err)
		e, err := record.Decode(item.Leaf)
		must.OK(t, err)
		if a, ok := e.Payload.(*record.Answer); ok {
			all = append(all, a)
		}
	}
	return all
}
