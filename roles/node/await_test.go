package node

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain"
	"statnet/chain/record"
	"statnet/config"
	"statnet/crypto/pki"
	"statnet/internal/cli"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestTheLimitOfAJoinCountsNoReading reads 20 leaves, each of which takes 8 s of virtual time.
func TestTheLimitOfAJoinCountsNoReading(t *testing.T) {
	const reading = 20 * 8 * time.Second
	for _, tt := range []struct {
		name             string
		isListed, isDown bool
		took             time.Duration
		code             cli.Code
		says             string
	}{
		{"the last leaves enrol the node", true, false, reading, cli.OK, ""},
		{"no leaf does", false, false, reading + userWait, cli.NotAuthorised, "no ROSTER names querier/dr-new"},
		{"the verifiers are down", true, true, userWait, cli.NotAuthorised, "none can be reached"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				key, err := pki.GenerateKey("querier/dr-new")
				must.OK(t, err)
				l := fsmtest.New(t, fsmtest.Options{})
				for l.State.Size() < 20 {
					l.Cut(2000)
				}
				if tt.isListed {
					l.Must("operator/op-1", l.Roster(record.RosterBody{Kind: record.RosterMembers, Added: []record.Member{{Path: key.Path(), Key: [32]byte(key.Public())}}}))
				} else {
					l.Cut(2000)
				}
				v := l.Serve()
				v.Page, v.Say = 1, func(call string) error {
					if tt.isDown {
						return errors.New("connection refused")
					}
					if call == "Entries" {
						<-time.After(8 * time.Second)
					}
					return nil
				}
				f, err := chain.NewFollower(chain.FollowerConfig{Genesis: l.Leaves[0], Cluster: l.Cluster, Sources: []chain.Source{v}, Log: slog.New(slog.DiscardHandler)})
				must.OK(t, err)
				defer f.Close()
				var log testkit.Log
				n := &Node{Config: &config.Node{Role: config.RoleQuerier, ID: "dr-new"}, Key: key, Log: log.Logger()}
				began := time.Now()
				err = f.RunDuring(t.Context(), func(ctx context.Context) error { return n.awaitEnrolment(ctx, f, joining{limit: userWait}) })
				var said strings.Builder
				must.Equal(t, cli.Report(&said, err), tt.code)
				must.Contains(t, said.String(), tt.says)
				must.Equal(t, time.Since(began), tt.took)
				must.Equal(t, log.Count("not enrolled yet") > 0, tt.code != cli.OK)
			})
		})
	}
}
