package querier

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestKeep checks that the file is written atomically, for its owner only, and leaves no other file
// behind.
func TestKeep(t *testing.T) {
	q := &Querier{Dir: t.TempDir()}
	id := record.Hash{1}
	for _, text := range []string{"first", "second"} {
		must.OK(t, q.storeFile(id, "querier.key", []byte(text)))
		path := filepath.Join(q.queryDir(id), "querier.key")
		info, err := os.Stat(path)
		if err != nil || info.Mode() != 0o600 {
			t.Errorf("mode = %v, %v, want 0600", info.Mode(), err)
		}
		if got, err := os.ReadFile(path); err != nil || string(got) != text {
			t.Errorf("kept %q, %v, want %q", got, err, text)
		}
	}
	if left, err := os.ReadDir(q.queryDir(id)); err != nil || len(left) != 1 {
		t.Errorf("%d files, %v, want the key alone", len(left), err)
	}
}

// keepOne stores a query that was planned at the given time.
func keepOne(t *testing.T, q *Querier, asked time.Time) record.Hash {
	t.Helper()
	rec := &record.Query{Statistic: "mean", Params: []byte("v1 rr"), From: 300, To: 900, Cohort: "all", MinCohort: 1,
		Purpose: "clinical", NotAfter: uint64(asked.Add(maxAhead).UnixMilli()), TimeoutMS: 60_000, Coordinator: "server/s1"}
	leaf, err := record.Seal("ward/00", fsmtest.Signer("querier/dr-a"), rec)
	must.OK(t, err)
	e, err := record.Decode(leaf)
	must.OK(t, err)
	r := &registeredQuery{draftQuery: &draftQuery{record: rec, ask: Request{From: time.Unix(299, 0), To: time.Unix(901, 0)}}, id: e.QueryID(), leaf: leaf}
	must.OK(t, q.storeQuery(r, []byte("secret")))
	return r.id
}

// TestFind checks that a unique prefix finds a query, and that every error gives a prefix that
// would.
func TestFind(t *testing.T) {
	q := &Querier{Dir: t.TempDir(), Log: slog.New(slog.DiscardHandler)}
	if _, err := q.Find("12"); codeOf(err) != cli.Usage || !strings.Contains(textOf(err), "no query is stored in") {
		t.Errorf("Find in an empty directory = %v", err)
	}
	now := time.Date(2026, 11, 20, 12, 0, 0, 0, time.UTC)
	byDigit := map[byte][]string{}
	var newest string
	for i := range 17 { // two of them begin alike
		newest = hexOf(keepOne(t, q, now.Add(time.Duration(i)*time.Minute)))
		byDigit[newest[0]] = append(byDigit[newest[0]], newest)
	}
	for digit, ids := range byDigit {
		k, err := q.Find(string(digit))
		switch {
		case len(ids) == 1 && (err != nil || hexOf(k.ID) != ids[0]):
			t.Errorf("Find(%c) = %x, %v, want %s", digit, k.ID, err, ids[0])
		case len(ids) > 1 && (codeOf(err) != cli.Usage || !strings.Contains(textOf(err), "queries have this prefix, give more digits, e.g. "+string(digit))):
			t.Errorf("Find(%c) = %v, want an error that names %d", digit, err, len(ids))
		}
	}
	k, err := q.Find(strings.ToUpper(newest))
	if err != nil || !k.From.Equal(time.Unix(299, 0)) || !k.To.Equal(time.Unix(901, 0)) || k.Read || !askedAt(k.Record).Equal(now.Add(16*time.Minute)) {
		t.Errorf("Find(all digits) = %+v, %v", k, err)
	}
	if _, err := q.Find("xyz"); codeOf(err) != cli.Usage || !strings.Contains(textOf(err), "ID xyz: no stored query has this prefix; try ") {
		t.Errorf("Find(xyz) = %v", err)
	}
	// A damaged query is an error for Find, but hides no other query from the list.
	testkit.Write(t, filepath.Join(q.queryDir(k.ID), QueryName), "?")
	if _, err := q.Find(newest); err == nil || !strings.Contains(textOf(err), QueryName) {
		t.Errorf("Find of a damaged query = %v", err)
	}
	kept, err := q.History()
	if err != nil || len(kept) != 16 || !askedAt(kept[0].Record).Equal(now.Add(15*time.Minute)) || !askedAt(kept[15].Record).Equal(now) {
		t.Errorf("Kept = %d queries, %v; want 16, newest first", len(kept), err)
	}
}

// theQuery is the one that was asked.
func theQuery(t *testing.T, q *Querier) StoredQuery {
	t.Helper()
	kept, err := q.History()
	if err != nil || len(kept) != 1 {
		t.Fatalf("%d queries kept, %v; want one", len(kept), err)
	}
	return kept[0]
}

func hexOf(id record.Hash) string { return fmt.Sprintf("%x", id) }

// TestKeptFilesAreChecked covers a directory without a query, one with another query's record, and
// a query of an earlier release without the requested window.
func TestKeptFilesAreChecked(t *testing.T) {
	q := &Querier{Dir: t.TempDir(), Log: slog.New(slog.DiscardHandler)}
	if kept, err := q.History(); err != nil || len(kept) != 0 {
		t.Errorf("before the first query: %v, %v", kept, err)
	}
	now := time.Date(2026, 11, 20, 12, 0, 0, 0, time.UTC)
	id := keepOne(t, q, now)
	must.OK(t, errors.Join(
		os.Remove(filepath.Join(q.queryDir(id), requestName)),
		q.storeFile(id, receiptName, nil),
		q.storeFile(record.Hash{1}, keyName, nil),
		q.storeFile(record.Hash{2}, QueryName, testkit.Read(t, q.queryDir(id), QueryName)),
		os.Mkdir(filepath.Join(q.Dir, "queries", "0123"), 0o700), // no id
	))
	testkit.Write(t, filepath.Join(q.Dir, "queries", "notes"), "")
	if _, err := q.LoadQuery(record.Hash{2}); err == nil || !strings.Contains(textOf(err), "holds another record") {
		t.Errorf("another query's record = %v", err)
	}
	kept, err := q.History()
	if err != nil || len(kept) != 1 || kept[0].ID != id || !kept[0].Read || kept[0].From.Unix() != 300 || kept[0].To.Unix() != 900 {
		t.Errorf("kept = %+v, %v; want one query that was read, of 300 s to 900 s", kept, err)
	}
}

// TestNothingIsAskedThatCannotBeKept checks that a query is not sent if its one-time key cannot be
// stored.
func TestNothingIsAskedThatCannotBeKept(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, q := newFakeCluster(t)
		q.Dir = filepath.Join(q.Dir, "file")
		testkit.Write(t, q.Dir, "")
		_, err := q.Run(t.Context(), lastHour(q))
		if err == nil || !strings.Contains(textOf(err), "store the query and its key") || len(w.Taken) != 0 || len(w.Blobs) != 0 {
			t.Errorf("Answer = %v; %d queries on the ledger", err, len(w.Taken))
		}
		if _, err := q.History(); err == nil {
			t.Error("a directory that cannot be read is listed")
		}
	})
}
