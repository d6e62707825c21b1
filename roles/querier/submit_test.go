package querier

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/record"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/operator/provision"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/wardtest"
	"statnet/wire"
)

// comes maps each server to its delay in answering a liveness check. A server that is not in the
// map refuses the connection.
type comes map[string]time.Duration

func (c comes) Up(ctx context.Context, id string) error {
	after, ok := c[id]
	if !ok {
		return errors.New("connection refused")
	}
	select {
	case <-time.After(after):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// TestCoordinatorHasTimeToAnswer checks that a slow link or a busy server does not fail a query.
func TestCoordinatorHasTimeToAnswer(t *testing.T) {
	cluster := &config.Cluster{Decryption: config.Decryption{Threshold: 2},
		Servers: []config.Server{{ID: "s1"}, {ID: "s2"}, {ID: "s3"}}}
	for _, tt := range []struct {
		name    string
		servers comes
		want    string // coordinator, or words of the error
	}{
		{"first connections take more than a second", comes{"s1": 1200 * time.Millisecond, "s2": 1300 * time.Millisecond, "s3": 1400 * time.Millisecond}, "server/s1"},
		{"the first is down, the others are busy", comes{"s2": 4 * time.Second, "s3": 3 * time.Second}, "server/s2"},
		{"one hangs", comes{"s1": time.Hour, "s2": 0, "s3": 0}, "server/s2"},
		{"two are down", comes{"s3": 0}, "1 of 3 servers reachable, want 2 for threshold decryption; unreachable: s1, s2; the query was not sent"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				q := &Querier{Cluster: cluster, ServerUp: tt.servers.Up, Log: slog.New(slog.DiscardHandler)}
				got, err := q.chooseCoordinator(t.Context(), stat.Mean)
				if err != nil {
					got = textOf(err)
				}
				if !strings.Contains(got, tt.want) || err != nil && codeOf(err) != cli.Unavailable {
					t.Errorf("coordinator = %q, want %q", got, tt.want)
				}
			})
		})
	}
}

// TestServersAreReached checks that servers are reached over the network, and that one that is down
// gives an error.
func TestServersAreReached(t *testing.T) {
	level.SkipIfQuick(t)
	w := wardtest.Small(t, provision.Spec{})
	s1, q := wardtest.Open(t, w.Written, "s1"), New(wardtest.Open(t, w.Written, "dr-a"), nil)
	api := wire.NewServer(s1.Credentials, s1.Log, s1.Known)
	api.RegisterStatus(func(context.Context) (wire.NodeStatus, error) { return wire.NodeStatus{Path: "server/s1"}, nil })
	stop := wardtest.Serve(t, api, w.Server)
	if err := q.ServerUp(t.Context(), "s1"); err != nil {
		t.Error(err)
	}
	stop()
	if q.ServerUp(t.Context(), "s1") == nil {
		t.Error("a server that has stopped is up")
	}
}

func TestProgressFollowsTheLedger(t *testing.T) {
	l := fsmtest.Keyed(t, fsmtest.Options{})
	id := l.Ask(l.QueryRecord())
	must.Equal(t, progressOf(l.Query(id)), Progress{Stage: Answering, QueryID: id, Asked: 3})
	l.Must(l.Verifiers[0], l.TallyRecord(id, l.Gateways[:2]...))
	must.Equal(t, progressOf(l.Query(id)), Progress{Stage: Decrypting, QueryID: id, Asked: 3, Added: 2})
	l.Finish(id)
	must.Equal(t, progressOf(l.Query(id)), Progress{Stage: Closed, QueryID: id, Asked: 3, Added: 2})
	id = l.Ask(l.QueryRecord())
	l.EndAs(record.EndBody{QueryID: id, Outcome: record.OutcomeTooClose})
	must.Equal(t, progressOf(l.Query(id)), Progress{Stage: Replanning, QueryID: id, Asked: 3})
}
