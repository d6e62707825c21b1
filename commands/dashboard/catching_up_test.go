package dashboard

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// gatedVerifiers returns leaves once for each value from gate, and freely after it is closed.
type gatedVerifiers struct {
	*fsmtest.Verifiers
	gate chan struct{}
}

func (v gatedVerifiers) Entries(ctx context.Context, from uint64, most int) ([][]byte, error) {
	select {
	case <-v.gate:
		return v.Verifiers.Entries(ctx, from, most)
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func TestPagesShowTheProgressOfARead(t *testing.T) {
	level.SkipIfQuick(t)
	const title = "<h1>Reading the ledger</h1>"
	testkit.At(t, eightOClock, func(t *testing.T) {
		l := fsmtest.Keyed(t, fsmtest.Options{})
		for range 1020 {
			l.Cut(20)
		}
		s, b := morning(t)
		v := gatedVerifiers{l.Serve(), make(chan struct{}, 1)}
		v.Page = 10
		f, err := chain.NewFollower(chain.FollowerConfig{Genesis: l.Leaves[0], Cluster: l.Cluster, Sources: []chain.Source{v}, Log: s.log})
		must.OK(t, err)
		must.OK(t, s.workspace.ledger.Close())
		s.workspace.ledger, s.workspace.contacted = f, make(chan struct{})

		first := make(chan string, 1)
		go func() { first <- b.page("/") }()
		synctest.Wait()
		must.Equal(t, len(first), 0) // no verifier has said yet how long the ledger is
		v.gate <- struct{}{}
		testkit.Go(t, f.Run)
		must.Contains(t, <-first, title)
		close(s.workspace.contacted)

		b.mustSay(fmt.Sprintf("11 of %d records", len(l.Leaves)), "/", "/ask", "/ward", "/patients/p-0001")
		b.mustSay("10 patients", "/answers")
		code, _ := b.post("/today", url.Values{})
		must.Equal(t, code, http.StatusServiceUnavailable)
		must.Equal(t, len(s.workspace.currentTasks()), 0)

		<-time.After(time.Minute) // virtual time
		b.mustSay("No more records arrive", "/")

		close(v.gate)
		must.OK(t, f.WaitForCheckpoint(t.Context(), uint64(len(l.Leaves))))
		must.Lacks(t, b.page("/"), title)
	})
}
