package querier

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"statnet/chain"
	"statnet/chain/note"
	"statnet/chain/record"
	"statnet/config"
	"statnet/crypto/pki"
	"statnet/internal/cli"
	"statnet/roles/querier/report"
	"statnet/test/level"
	"statnet/test/released"
	"statnet/test/testkit"
)

// printed is the output of `statnet query --output json` at that time.
type printed struct {
	ID     string `json:"query_id"`
	Window report.OutputWindow
	Sums   json.RawMessage
}

// asked returns a querier of the first release with its one stored query.
func asked(t *testing.T) (*fakeCluster, *Querier, StoredQuery, printed) {
	t.Helper()
	dir := released.Unpack(t, "../../testdata/released-cluster.tar.gz")
	check := func(err error) {
		if err != nil {
			t.Helper()
			t.Fatal(err)
		}
	}
	var then printed
	check(json.Unmarshal(testkit.Read(t, dir, "answer.json"), &then))
	cluster, err := config.ReadCluster(filepath.Join(dir, "cluster.yaml"))
	check(err)
	policy, err := note.ParsePolicy(testkit.Read(t, dir, "record-3.proof.policy"))
	check(err)
	ledger, err := chain.NewFollower(chain.FollowerConfig{Genesis: testkit.Read(t, dir, "genesis.cbor"), Cluster: cluster, File: filepath.Join(dir, "dr-a/data/ledger.db"), Log: slog.New(slog.DiscardHandler)})
	check(err)
	t.Cleanup(func() { check(ledger.Close()) })
	key, err := pki.LoadRecordKey(filepath.Join(dir, "dr-a/record.key"), "querier/dr-a")
	check(err)
	w, q := newFakeCluster(t)
	w.Fail(errBusy, "Checkpoint") // their ledger is another one
	files, err := filepath.Glob(filepath.Join(dir, "v1/data/blobs/??/*"))
	check(err)
	for _, file := range files {
		data := testkit.Read(t, file)
		w.Blobs[sha256.Sum256(data)] = data
	}
	q.Dir, q.Cluster, q.Origin, q.Policy, q.Signer, q.Ledger = filepath.Join(dir, "dr-a/data"), cluster, policy.Origin, policy, key, ledger
	q.Now = func() time.Time { return then.Window.To.Add(30 * 24 * time.Hour) } // too late to wait for a blob
	kept, err := q.Find(then.ID)
	check(err)
	return w, q, kept, then
}

// TestNoNumberWithoutEveryCheck fetches a result again after its files were changed, and wants
// either the same result or an error.
func TestNoNumberWithoutEveryCheck(t *testing.T) {
	// blob names one of the verifier's that has this size in bytes.
	blob := func(w *fakeCluster, size int) (found record.Hash) {
		for digest, data := range w.Blobs {
			if len(data) == size {
				found = digest
			}
		}
		return found
	}
	gone := func(size int) func(*fakeCluster, *Querier, *StoredQuery) {
		return func(w *fakeCluster, _ *Querier, _ *StoredQuery) { delete(w.Blobs, blob(w, size)) }
	}
	const share, ciphertext = 57_712, 108_592
	for name, tt := range level.Cases(t, map[string]struct {
		again  Request
		change func(*fakeCluster, *Querier, *StoredQuery)
		code   cli.Code
		words  string
	}{
		"nothing changed":   {Request{}, nil, cli.OK, ""},
		"checked here, too": {Request{Reverify: true}, nil, cli.OK, ""},
		"ciphertexts are gone, which only a check here needs": {Request{}, gone(ciphertext), cli.OK, ""},
		"ciphertexts are gone":                                {Request{Reverify: true}, gone(ciphertext), cli.Unavailable, "fetch the ciphertexts and proofs"},
		"ciphertexts for the receipt are gone":                {Request{WithBlobs: true}, gone(ciphertext), cli.OK, ""},
		"the share is gone":                                   {Request{}, gone(share), cli.Unavailable, "fetch the aggregate and its key-switch shares"},
		"the share is another one":                            {Request{}, func(w *fakeCluster, _ *Querier, _ *StoredQuery) { w.Blobs[blob(w, share)][1000] ^= 1 }, cli.VerificationFailed, "VERIFICATION FAILED: shares"},
		"the key is gone": {Request{}, func(_ *fakeCluster, q *Querier, k *StoredQuery) {
			_ = os.Remove(filepath.Join(q.queryDir(k.ID), keyName))
		}, cli.Unexpected, "of which there is no other copy"},
		"the key is of another query": {Request{}, func(_ *fakeCluster, _ *Querier, k *StoredQuery) { k.Record.QuerierKey[0] ^= 1 }, cli.Unexpected, "is not the key that the query names"},
		"another cluster's verifiers": {Request{}, func(_ *fakeCluster, q *Querier, _ *StoredQuery) { q.Policy.Quorum = 2 }, cli.VerificationFailed, "VERIFICATION FAILED: "},
	}, "nothing changed", "the share is another one", "another cluster's verifiers") {
		t.Run(name, func(t *testing.T) {
			w, q, kept, then := asked(t)
			if tt.change != nil {
				tt.change(w, q, &kept)
			}
			a, err := q.Fetch(t.Context(), kept, tt.again)
			if code := codeOf(err); code != tt.code || (a == nil) != (err != nil) || err != nil && !strings.Contains(textOf(err), tt.words) {
				t.Fatalf("answer %v, error %v (exit code %d), want %d with %q", a != nil, err, code, tt.code, tt.words)
			}
			if err != nil {
				return
			}
			o := q.output(a)
			var want bytes.Buffer
			got, err := json.Marshal(o.Sums)
			if err := errors.Join(err, json.Compact(&want, then.Sums)); err != nil || string(got) != want.String() {
				t.Errorf("sums = %s, %v, want %s", got, err, &want)
			}
			if !o.Window.Requested.From.Equal(then.Window.Requested.From) || o.Verification.Reverified != tt.again.Reverify || a.Partial() {
				t.Errorf("window %+v, reverified %t, partial %t", o.Window, o.Verification.Reverified, a.Partial())
			}
		})
	}
}

func TestOnlyARecentQueryIsSaidNeverToHaveReachedTheLedger(t *testing.T) {
	level.SkipIfQuick(t)
	for _, tt := range []struct {
		days       uint64
		isRead     bool
		what, next string
	}{
		{89, false, "never reached the ledger", "repeat the query"},
		{90, false, "is too old to be fetched", "repeat the query"},
		{90, true, "is too old to be fetched", "the stored result: tar"},
	} {
		_, q, k, _ := asked(t)
		k.Record.NotAfter -= tt.days * 24 * 3600_000
		k.ID, k.Read = record.Hash{1}, tt.isRead
		_, err := q.Fetch(t.Context(), k, Request{})
		checkError(t, err, cli.Unavailable, tt.what, tt.next)
	}
}
