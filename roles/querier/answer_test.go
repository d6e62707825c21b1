package querier

import (
	"bytes"
	"context"
	"encoding/json"
	"reflect"
	"strings"
	"testing"
	"testing/synctest"

	"statnet/chain/receipt"
	"statnet/chain/record"
	"statnet/roles/querier/report"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/queriertest"
	"statnet/test/testkit"
)

// TestAnswer checks that the querier and an auditor derive the same result from a query's records.
func TestAnswer(t *testing.T) {
	for name, tt := range level.Cases(t, map[string]struct {
		proofs          bool
		again           Request
		checked, blobs  int // proofs, and blobs in the receipt
		status, notSaid string
	}{
		"":                               {false, Request{}, 0, 1, "checked", "added again"},
		"with proofs":                    {true, Request{}, 0, 1, "verified", "added again"},
		"with proofs, checked here, too": {true, Request{Reverify: true}, 3 + 2 + 2, 1, "verified", "none was checked"},
		"and with blobs":                 {true, Request{Reverify: true, WithBlobs: true}, 3 + 2 + 2, 1 + 2*(3+2+2) + 1 + 1, "verified", "none was checked"},
	}, "with proofs, checked here, too") {
		runInVirtualTime(t, name, func(t *testing.T) { // the verifiers lack the lists of commitments, for which an audit waits
			l := fsmtest.New(t, fsmtest.Options{Proofs: tt.proofs})
			world := fsmtest.NewReal(l)
			if tt.proofs {
				l.Sample(l.LastEpoch()-20, l.LastEpoch())
				l.Cut(1000)
			}
			w, q := fakeClusterOf(t, l)
			w.Blobs = world.Blobs
			keys := &queriertest.Keys{Digest: l.State.Manifest()}
			q.Proofs = func(context.Context, record.Hash) (ProofKeys, error) { return keys, nil }
			w.OnQuery = func(id record.Hash) { w.Change(func(l *fsmtest.Ledger) { w.play(world, id) }) }
			ask := lastHour(q)
			ask.Reverify, ask.WithBlobs = tt.again.Reverify, tt.again.WithBlobs
			a, err := q.Run(t.Context(), ask)
			must.OK(t, err)
			o := q.output(a)
			if p, v := o.Gateways, o.Verification; o.Patients.Count != 4 || p.Asked != 3 || p.Included != 2 || len(p.Excluded) != 1 || p.Excluded[0] != (report.Excluded{ID: "gw-3", Reason: "no_answer"}) ||
				v.Status != tt.status || v.Answers != 2 || v.Reverified != tt.again.Reverify || !a.Partial() {
				t.Errorf("%d patients, providers %+v, verification %+v", o.Patients.Count, p, v)
			}
			said, _ := json.Marshal(o.Verification)
			if keys.Checked != tt.checked || strings.Contains(string(said), tt.notSaid) {
				t.Errorf("%d proofs checked, want %d; said %s", keys.Checked, tt.checked, said)
			}
			must.ContainsIf(t, string(said), "a second try can help", tt.again.Reverify)
			if _, err := receipt.Verify(bytes.NewReader(testkit.Read(t, a.Receipt)), q.Policy); err != nil {
				t.Error(err)
			}
			receipt, err := receipt.Read(bytes.NewReader(testkit.Read(t, a.Receipt)))
			if err != nil || len(receipt.Blobs) != tt.blobs {
				t.Errorf("%d blobs in the receipt, want %d (%v)", len(receipt.Blobs), tt.blobs, err)
			}
			kept := theQuery(t, q) // a querier that has disconnected gets the same result from statnet report
			q.Ledger = w.Follower(t)
			if later, err := q.Fetch(t.Context(), kept, tt.again); err != nil || !reflect.DeepEqual(later.Result, a.Result) {
				t.Errorf("read again: %+v, %v", later, err)
			}
		})
	}
}

func runInVirtualTime(t *testing.T, name string, f func(*testing.T)) {
	t.Run(name, func(t *testing.T) { synctest.Test(t, f) })
}

// play lets two of three gateways answer. Their ciphertexts are not stored as separate blobs.
func (w *fakeCluster) play(world *fsmtest.Real, id record.Hash) {
	query := world.Query(id)
	spec, err := stat.ParseSpec(query.Record.Statistic, query.Record.Params)
	must.OK(w.L.T, err)
	to, err := world.HE.ParseQuerierBlob(1, w.Blobs[query.Record.QuerierKey])
	must.OK(w.L.T, err)
	world.Play(id, to, func(gateway string) []uint16 {
		if gateway == "gateway/gw-3" {
			return nil
		}
		patients := []stat.Totals{queriertest.OneHour(800), queriertest.OneHour(820)}
		values, err := stat.EncodeProfile(patients, []stat.CellSums{stat.SumCell(patients)}, spec.Selection())
		must.OK(w.L.T, err)
		return values[:]
	})
	w.Hold(w.Blobs[world.Query(id).LatestTally().List])
}
