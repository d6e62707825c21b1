//go:build e2e

package update

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"statnet/config"
	"statnet/roles/gateway"
	"statnet/roles/node"
	"statnet/roles/node/clock"
	"statnet/roles/node/health"
	"statnet/test/harness"
	"statnet/test/must"
	"statnet/test/program"
	"statnet/test/testkit"
)

// says repeats a command until its output has a text.
func (u *rolling) says(text, command string, args ...string) {
	u.T.Helper()
	u.WaitFor(func() error {
		if out, errs, code := harness.Run(u.T, append([]string{command, "--config", u.File("dr-a")}, args...)...); !strings.Contains(out+errs, text) {
			return fmt.Errorf("%s = %d, want %q\n%s%s", command, code, text, out, errs)
		}
		return nil
	})
}

// watchGateways has gateways write every second.
func (u *rolling) watchGateways(gateways []string) {
	u.T.Helper()
	for _, gw := range gateways {
		data := regexp.MustCompile(`(?m)^flush_interval:.*\n`).ReplaceAll(testkit.Read(u.T, u.File(gw)), nil)
		testkit.Write(u.T, u.File(gw), append(data, "\nflush_interval: 1s\n"...))
	}
}

// record waits until every gateway has written more heartbeats.
func (u *rolling) record(gateways ...string) {
	u.T.Helper()
	for _, gw := range gateways {
		cfg, err := config.ReadNode(u.File(gw))
		must.OK(u.T, err)
		var first time.Time
		testkit.Eventually(u.T, "new heartbeats of "+gw, func() bool {
			patches, err := gateway.ReadPatches(u.T.Context(), cfg.DataDir)
			if err != nil {
				return false
			}
			last := slices.MaxFunc(patches, func(a, b health.PatchState) int { return a.LastBeat.Compare(b.LastBeat) }).LastBeat
			first = cmp.Or(first, last)
			return last.After(first)
		})
	}
}

// leaves are the records that a verifier shows.
func (u *rolling) leaves(verifier string) (all [][]byte) {
	u.T.Helper()
	cfg, err := config.ReadNode(u.File("dr-a"))
	must.OK(u.T, err)
	cluster, err := config.ReadCluster(cfg.Cluster)
	must.OK(u.T, err)
	genesis := testkit.Read(u.T, cfg.Genesis)
	n, err := node.Open(cfg, cluster, genesis, slog.New(slog.DiscardHandler))
	must.OK(u.T, err)
	defer n.Close()
	for {
		more, err := n.Verifier(verifier).Entries(u.T.Context(), uint64(len(all)), 500)
		if err != nil {
			u.T.Fatalf("records of %s: %v", verifier, err)
		}
		if len(more) == 0 {
			return all
		}
		all = append(all, more...)
	}
}

// sameLedger: all verifiers have the same records, and those of before are among them.
func (u *rolling) sameLedger(before [][]byte, verifiers []string) {
	u.T.Helper()
	all := before
	for _, v := range verifiers {
		now := u.leaves(v)
		for i := range min(len(now), len(all)) { // one may be a moment behind
			if !bytes.Equal(now[i], all[i]) {
				u.T.Fatalf("%s has another record at %d", v, i)
			}
		}
		if len(now) < len(before) {
			u.T.Fatalf("%s has %d records, there were %d", v, len(now), len(before))
		}
		if len(now) > len(all) {
			all = now
		}
	}
}

// asking is a querier that repeats one query in the background.
type asking struct {
	answers atomic.Int64
	awaited atomic.Int64 // the number of answers for which [asking.again] waits
	stop    func()
}

// repeatQuery has this build repeat the older build's first query until stop. It counts the complete
// results, each of which must have the same sums. After half of the repeats that the policy allows,
// it asks only for [asking.again], so that a slow update does not use them up.
func (u *rolling) repeatQuery() *asking {
	a, want := &asking{}, fmt.Sprint(u.results[0].Sums)
	query := []string{"query", "--config", u.File("dr-a"), "--data-dir", filepath.Join(u.T.TempDir(), "asking")}
	a.stop = testkit.Run(u.T, func(ctx context.Context) error {
		for clock.Sleep(ctx, 500*time.Millisecond) {
			if a.answers.Load() >= max(config.DefaultMaxRepeats/2, a.awaited.Load()) {
				continue
			}
			out, _, code := program.Run(harness.MaxWait, harness.Binary, slices.Concat(query, u.yesterday)...)
			var got harness.Answer
			err := json.Unmarshal([]byte(out), &got)
			if code != 0 || got.Gateways.Included < got.Gateways.Asked {
				continue
			}
			if err != nil || fmt.Sprint(got.Sums) != want {
				u.T.Errorf("sums = %v, %v; want %s", got.Sums, err, want)
			}
			a.answers.Add(1)
		}
		return nil
	})
	return a
}

// again waits for the result of a query that starts after this call.
func (a *asking) again(t testing.TB) {
	t.Helper()
	was := a.answers.Load()
	a.awaited.Store(was + 2)
	for deadline := time.Now().Add(harness.MaxWait); a.answers.Load() < was+2; time.Sleep(200 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("no query is answered; %d were", was)
		}
	}
}
