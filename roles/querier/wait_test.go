package querier

import (
	"testing"
	"testing/synctest"
	"time"

	"statnet/internal/cli"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/queriertest"
)

// TestAFirstQueryWaitsForTheKey checks that a query is sent as soon as the first key exists, with what
// is left of its timeout.
func TestAFirstQueryWaitsForTheKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, q := wardOf(t, fsmtest.New(t, fsmtest.Options{}))
		w.OnQuery = tooFew(w)
		ask := lastHour(q)
		ask.Timeout = 100 * time.Second
		time.AfterFunc(55*time.Second, func() { w.Change(func(l *fsmtest.Ledger) { l.Keygen() }) })
		_, err := q.Run(t.Context(), ask)
		queriertest.CheckError(t, err, cli.Refused, "only 2 patients accepted")
		must.Equal(t, len(w.Taken), 1)
		must.Equal(t, w.Taken[0].TimeoutMS, 45_000)
	})
}

func TestTheWaitForTheKeyEndsWithinTheTimeout(t *testing.T) {
	for timeout, want := range map[time.Duration]time.Duration{10 * time.Second: 10 * time.Second, 100 * time.Second: 75 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			_, q := wardOf(t, fsmtest.New(t, fsmtest.Options{}))
			ask, began := lastHour(q), time.Now()
			ask.Timeout = timeout
			_, err := q.Run(t.Context(), ask)
			queriertest.CheckError(t, err, cli.Unavailable, "still generating the collective key")
			must.Equal(t, time.Since(began), want)
		})
	}
}
