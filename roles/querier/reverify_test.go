package querier

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"statnet/chain/record"
	"statnet/chain/samples"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/querier/report"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/queriertest"
)

// provenCluster is a cluster on one computer whose first proof keys are test keys. Two of its gateways answer,
// with one epoch of two patients each.
type provenCluster struct {
	*fakeCluster
	world *fsmtest.Real
	pack  record.Hash // the name of that epoch's proofs
}

// secureKeys accept every proof, but are no test keys.
type secureKeys struct{ *queriertest.Keys }

func (secureKeys) Insecure() bool { return false }

func newProvenCluster(t *testing.T) (*provenCluster, *Querier) {
	cluster := fsmtest.ClusterOf(t, fsmtest.Options{Proofs: true})
	cluster.SharedComputer = []string{"server/s1", "server/s2", "server/s3"}
	l := fsmtest.NewCluster(t, cluster)
	w := &provenCluster{world: fsmtest.NewReal(l)}
	w.commit(l.LastEpoch() - 5)
	var q *Querier
	w.fakeCluster, q = fakeClusterOf(t, l)
	w.Blobs = w.world.Blobs
	w.OnQuery = func(id record.Hash) { w.Change(func(*fsmtest.Ledger) { w.play(w.world, id) }) }
	q.Proofs = func(_ context.Context, manifest record.Hash) (ProofKeys, error) {
		keys := &queriertest.Keys{Digest: manifest}
		if manifest == record.Hash(cluster.Proofs.Manifest) {
			return keys, nil
		}
		return secureKeys{keys}, nil
	}
	return w, q
}

func (w *provenCluster) commit(epoch uint64) {
	l, proof := w.world.Ledger, bytes.Repeat([]byte{1}, record.EpochProofSize)
	var all []*record.Sample
	var pack []byte
	for _, g := range l.Gateways {
		s := l.SampleRecord(g, epoch)
		for i := range s.Patients {
			s.Patients[i].Proof, pack = sha256.Sum256(proof), append(pack, proof...)
		}
		all = append(all, s)
	}
	body, err := samples.Reader{Leaf: l.LeafAt}.Batch(l.Batch(l.Gateways, all...))
	must.OK(l.T, err)
	w.pack = samples.PackName(w.world.Put(l.Index.List(body.List)))
	w.world.Blobs[w.pack] = pack
	l.Cut(1000)
}

// verificationOf runs a query, and returns its verification and its text in the terminal.
func (w *provenCluster) verificationOf(t *testing.T, q *Querier, flags Request) (report.Verification, string) {
	t.Helper()
	q.Ledger = w.Follower(t)
	ask := lastHour(q)
	ask.Reverify, ask.WithBlobs = flags.Reverify, flags.WithBlobs
	a, err := q.Run(t.Context(), ask)
	must.OK(t, err)
	var text strings.Builder
	must.OK(t, report.Print(&text, cli.Table, q.output(a)))
	return q.output(a).Verification, strings.Join(strings.Fields(text.String()), " ")
}

func TestAResultCountsItsVerifiedEpochs(t *testing.T) {
	level.SkipIfQuick(t)
	const absent = "warning epochs: no verifier supplied 4 of 4 proofs"
	for _, tt := range []struct {
		name    string
		flags   Request
		hasPack bool
		want    *report.Epochs
		said    string
	}{
		{"no flag", Request{}, false, nil, ""},
		{"only collected", Request{WithBlobs: true}, true, nil, ""},
		{"verified", Request{Reverify: true}, true, &report.Epochs{Verified: 4}, "epochs all 4 proofs verified again"},
		{"absent", Request{Reverify: true}, false, &report.Epochs{Missing: 4}, absent},
		{"absent, only collected", Request{WithBlobs: true}, false, nil, absent},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w, q := newProvenCluster(t)
			if !tt.hasPack {
				delete(w.Blobs, w.pack)
			}
			hasProgress := false
			q.Checking = func(string, ...any) { hasProgress = true }
			v, text := w.verificationOf(t, q, tt.flags)
			must.Equal(t, v.Epochs, tt.want)
			must.Equal(t, hasProgress, tt.flags.wantsProofs())
			must.Equal(t, strings.Contains(text, "all 4 proofs"), tt.name == "verified")
			if !strings.Contains(text, tt.said) || strings.Contains(text, "epochs") != (tt.said != "") {
				t.Errorf("want %q of the epochs in: %s", tt.said, text)
			}
		})
	}
}

func TestWarningsLastUntilTheCollectiveKeyIsReplacedToo(t *testing.T) {
	level.SkipIfQuick(t)
	w, q := newProvenCluster(t)
	v, _ := w.verificationOf(t, q, Request{})
	must.Equal(t, slices.Contains(v.Warnings, replacedKeysWarning), false)
	w.Change(func(l *fsmtest.Ledger) {
		l.Must("operator/op-1", l.Roster(record.RosterBody{Kind: record.RosterProofs, Manifest: bytes.Repeat([]byte{7}, 32), System: l.State.ProofSystem()}))
		l.Cut(20)
	})
	v, text := w.verificationOf(t, q, Request{})
	must.Equal(t, v.Keys, report.InsecureKeys)
	if !slices.Contains(v.Warnings, replacedKeysWarning) || !slices.Contains(v.Warnings, config.SharedKeysWarning) {
		t.Errorf("a warning about the keys is missing: %s", text)
	}
	v, _ = w.verificationOf(t, q, Request{Reverify: true})
	must.Equal(t, v.Epochs, &report.Epochs{Verified: 4, ReplacedKeys: 4})
}

func TestMissingKeysAreNoFailedVerification(t *testing.T) {
	level.SkipIfQuick(t)
	w, q := newProvenCluster(t)
	q.Proofs = func(context.Context, record.Hash) (ProofKeys, error) { return nil, errors.New("no verifier has them") }
	ask := lastHour(q)
	ask.Reverify = true
	_, err := q.Run(t.Context(), ask)
	checkError(t, err, cli.Usage, fmt.Sprintf("manifest %x", []byte(w.L.Cluster.Proofs.Manifest[:8])), "no verifier has them", "statnet report")
}

func TestASeriesCountsTheEpochsOfEveryHour(t *testing.T) {
	level.SkipIfQuick(t)
	var hours []*Result
	for _, hasPack := range []bool{false, true} {
		w, q := newProvenCluster(t)
		if !hasPack {
			delete(w.Blobs, w.pack)
		}
		ask := lastHour(q)
		ask.Reverify = true
		a, err := q.Run(t.Context(), ask)
		must.OK(t, err)
		hours = append(hours, a)
	}
	joined := joinResults(hours)
	must.Equal(t, verifiedEpochs(joined), &report.Epochs{Verified: 4, Missing: 4})
	must.Equal(t, joined.Report.Epochs.Warnings(), []string{"epochs: no verifier supplied 4 of 8 proofs"})
}
