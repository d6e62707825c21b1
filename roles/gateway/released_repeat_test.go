package gateway

import (
	"encoding/hex"
	"encoding/json"
	"path/filepath"
	"testing"
	"time"

	"statnet/chain/record"
	"statnet/stat"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/released"
	"statnet/test/testkit"
)

// TestAReleasedCountOfPatientsCanBeRepeated compares the digests that a gateway of each release stored for
// a result of the statistic patients with those of a repeat, which it would decline if they differed.
func TestAReleasedCountOfPatientsCanBeRepeated(t *testing.T) {
	level.SkipIfQuick(t)
	t.Run("2e14dd07", func(t *testing.T) {
		repeatReleasedCount(t, "2e14dd07", func(digest [32]byte) [32]byte { return digest })
	})
	t.Run("d3eeadf2", func(t *testing.T) { repeatReleasedCount(t, "d3eeadf2", withCover) })
}

func repeatReleasedCount(t *testing.T, commit string, storedForm func([32]byte) [32]byte) {
	dir := filepath.Join(released.Unpack(t, "../../testdata/released-"+commit+".tar.gz"), "study/cluster")
	var printed struct {
		ID     string `json:"query_id"`
		Window struct{ From, To time.Time }
	}
	must.OK(t, json.Unmarshal(testkit.Read(t, dir, "answer-patients.json"), &printed))
	query, err := hex.DecodeString(printed.ID)
	must.OK(t, err)
	s := openReleasedStore(t, filepath.Join(dir, "gw-1/data", StoreFile))
	patients, err := s.Patients()
	must.OK(t, err)
	must.Equal(t, len(patients), 10)

	for _, id := range patients {
		closed, err := s.ClosedThrough(id)
		must.OK(t, err)
		sums, err := s.Window(id, printed.Window.From.Unix()/record.WindowGrain, min(closed, printed.Window.To.Unix()/record.WindowGrain))
		must.OK(t, err)
		got, err := figuresDigest(sums, stat.Spec{Statistic: stat.Patients, Signal: stat.RR})
		must.OK(t, err)
		want, err := s.Counted(id, [32]byte(query))
		must.OK(t, err)
		must.Equal(t, storedForm(got), want)
	}
}
