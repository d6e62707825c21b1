package querier

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

var errBusy = errors.New("no verifier has it")

// TestPaidAnswerIsFetchedAgain checks that a failed fetch is retried for a minute, and that the
// error then says how to get the result later.
func TestPaidAnswerIsFetchedAgain(t *testing.T) {
	level.SkipIfQuick(t)
	for _, tt := range []struct {
		name string
		from int // first call that succeeds
		old  time.Duration
		read bool // the answer was read once
		took [2]time.Duration
		want string // of the error
	}{
		{"the first call", 1, 0, false, [2]time.Duration{0, 0}, ""},
		{"the fourth call", 4, 0, false, [2]time.Duration{time.Second, 2 * time.Second}, ""},
		{"no call", 1000, 0, false, [2]time.Duration{50 * time.Second, time.Minute}, "next:  statnet report 0700000000000000"},
		{"lost in a restore, read before", 1000, 0, true, [2]time.Duration{50 * time.Second, time.Minute}, "receipt.tar result.json"},
		{"deleted long ago", 1000, 100 * 24 * time.Hour, false, [2]time.Duration{0, 0}, "verifiers delete this after 90 days"},
		{"deleted long ago, read before", 1000, 100 * 24 * time.Hour, true, [2]time.Duration{0, 0}, "receipt.tar result.json"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, q := newFakeCluster(t)
				calls := 0
				q.Now, w.Blobs[record.Hash{}] = time.Now, []byte("share")
				w.Say = func(string) error {
					if calls++; calls < tt.from {
						return errBusy
					}
					return nil
				}
				query := &fsm.Query{ID: record.Hash{7}, Record: &record.Query{NotAfter: uint64(time.Now().Add(maxAhead - tt.old).UnixMilli())}}
				if tt.read {
					must.OK(t, q.storeFile(query.ID, receiptName, nil))
				}
				began := time.Now()
				data, err := q.fetchBlob(t.Context(), query, record.Hash{}, 10)
				if took := time.Since(began); took < tt.took[0] || took > tt.took[1] {
					t.Errorf("took %v, want %v", took, tt.took)
				}
				if tt.want != "" && err != nil {
					checkError(t, q.fetchError("the share", query, err), cli.Unavailable, tt.want)
				} else if tt.want != "" || err != nil || string(data) != "share" {
					t.Errorf("fetched %q, %v, want the share", data, err)
				}
			})
		})
	}
}

// TestFetchEndsWithItsContext checks that Ctrl-C does not wait for the next attempt.
func TestFetchEndsWithItsContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx := testkit.Within(t, 10*time.Second)
		began := time.Now()
		_, err := retry(ctx, time.Minute, func() (int, error) { return 0, errBusy })
		if took := time.Since(began); !errors.Is(err, errBusy) || took != 10*time.Second {
			t.Errorf("retry = %v after %v, want the last error after 10 s", err, took)
		}
	})
}
