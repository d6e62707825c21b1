//go:build e2e

package network

import (
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/roles/querier"
	"statnet/roles/server"
	"statnet/stat"
	"statnet/test/testkit"
)

// TestNodesLostOnTheWay kills nodes after the query has reached them. The ledger by then holds enough
// for the remaining nodes, so the querier gets the complete result.
func TestNodesLostOnTheWay(t *testing.T) {
	t.Parallel()
	n := Start(t, Options{Timeout: time.Minute}) // of which 5 % are for a share in the place of a missing one
	for _, tt := range []struct {
		name  string
		cheat func(*server.Server) // of the first of lost, so that it cannot be done before it is killed
		at    querier.Stage
		lost  []string
	}{
		{"Q5 a verifier that judges", nil, querier.Answering, []string{"v2"}},
		{"Q6 the coordinator once its gateway has answered", nil, querier.Answering, []string{"s1"}},
		{"Q7 a decrypting server before its share", keepsShares, querier.Decrypting, []string{"s2"}},
		{"Q8 a verifier before the end", nil, querier.Decrypting, []string{"v2"}},
		{"Q9 all servers once it is closed", nil, querier.Closed, []string{"s1", "s2", "s3"}},
		{"Q9 all gateways once it is closed", nil, querier.Closed, everybody},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if tt.cheat != nil {
				n.Restart(tt.cheat, tt.lost[0])
			}
			reached, killed := make(chan struct{}), make(chan struct{})
			go func() {
				defer close(killed)
				select {
				case <-reached:
				case <-t.Context().Done():
					return
				}
				n.Kill(tt.lost...)
			}()
			q := n.ByName(stat.Variance, stat.RR)
			handedIn := func() int { return strings.Count(n.Logs("gw-1"), "answer submitted") }
			seen, before := false, handedIn()
			a, err := n.AskAs(t.Context(), "dr-a", q, func(q *querier.Querier) {
				q.Progress = func(p querier.Progress) {
					if p.Stage >= tt.at && !seen {
						seen = true
						if slices.Contains(tt.lost, "s1") { // otherwise gw-1 must first move to its standby
							testkit.Eventually(t, "answer of gw-1", func() bool { return handedIn() > before })
						}
						close(reached)
					}
				}
			})
			if !seen {
				t.Fatalf("the query did not come to stage %d: %v", tt.at, err)
			}
			<-killed
			if err != nil {
				t.Fatalf("ask: %v", err)
			}
			check(t, n, a, everybody...)
			n.Restart(nil, tt.lost...)
		})
	}
}
