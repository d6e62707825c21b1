//go:build e2e

package e2e

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"statnet/config"
	"statnet/roles/node"
	"statnet/roles/node/clock"
	"statnet/test/must"
	"statnet/test/program"
	"statnet/test/testkit"
)

// says repeats a command until its output has a text.
func (c *cluster) says(text, command string, args ...string) {
	c.t.Helper()
	c.waitFor(func() error {
		if out, errs, code := run(c.t, append([]string{command, "--config", c.file("dr-a")}, args...)...); !strings.Contains(out+errs, text) {
			return fmt.Errorf("%s = %d, want %q\n%s%s", command, code, text, out, errs)
		}
		return nil
	})
}

// watchGateways has gateways write every second and show how much.
func (c *cluster) watchGateways(gateways []string) {
	c.t.Helper()
	for _, gw := range gateways {
		address := testkit.Address(c.t)
		data := testkit.Read(c.t, c.file(gw))
		data = regexp.MustCompile(`(?m)^(flush_interval|metrics):.*\n`).ReplaceAll(data, nil)
		data = append(data, "\nflush_interval: 1s\nmetrics: "+address+"\n"...)
		testkit.Write(c.t, c.file(gw), data)
		c.figures = append(c.figures, address)
	}
}

// record waits until every gateway has written more heartbeats.
func (c *cluster) record(gateways ...string) {
	c.t.Helper()
	for i, gw := range gateways {
		stored := func() string {
			resp, err := http.Get("http://" + c.figures[i] + "/metrics")
			if err != nil {
				return ""
			}
			defer resp.Body.Close()
			text, _ := io.ReadAll(resp.Body)
			return string(regexp.MustCompile(`beats_stored_total(\{.*\})? \d+`).Find(text))
		}
		was := ""
		testkit.Eventually(c.t, "new heartbeats of "+gw, func() bool {
			now := stored()
			was = cmp.Or(was, now)
			return now != "" && now != was
		})
	}
}

// leaves are the records that a verifier shows.
func (c *cluster) leaves(verifier string) (all [][]byte) {
	c.t.Helper()
	cfg, err := config.ReadNode(c.file("dr-a"))
	must.OK(c.t, err)
	cluster, err := config.ReadCluster(cfg.Cluster)
	must.OK(c.t, err)
	genesis := testkit.Read(c.t, cfg.Genesis)
	n, err := node.Open(cfg, cluster, genesis, slog.New(slog.DiscardHandler))
	must.OK(c.t, err)
	defer n.Close()
	for {
		more, err := n.Verifier(verifier).Entries(c.t.Context(), uint64(len(all)), 500)
		if err != nil {
			c.t.Fatalf("records of %s: %v", verifier, err)
		}
		if len(more) == 0 {
			return all
		}
		all = append(all, more...)
	}
}

// sameLedger: all verifiers have the same records, and those of before are among them.
func (c *cluster) sameLedger(before [][]byte, verifiers []string) {
	c.t.Helper()
	all := before
	for _, v := range verifiers {
		now := c.leaves(v)
		for i := range min(len(now), len(all)) { // one may be a moment behind
			if !bytes.Equal(now[i], all[i]) {
				c.t.Fatalf("%s has another record at %d", v, i)
			}
		}
		if len(now) < len(before) {
			c.t.Fatalf("%s has %d records, there were %d", v, len(now), len(before))
		}
		if len(now) > len(all) {
			all = now
		}
	}
}

// asking is a querier that repeats one query in the background.
type asking struct {
	answers atomic.Int64
	pause   time.Duration // the longest without one; to be read after stop
	stop    func()
}

// askAlways asks until stop. It counts the results that have the given exit code and include every
// gateway, and each of them must have the wanted sums.
func (c *cluster) askAlways(exit int, want string, args ...string) *asking {
	a := &asking{}
	args = append([]string{"query", "--config", c.file("dr-a"), "--data-dir", filepath.Join(c.t.TempDir(), "asking")}, args...)
	a.stop = testkit.Run(c.t, func(ctx context.Context) error {
		for last := time.Now(); clock.Sleep(ctx, 500*time.Millisecond); {
			out, _, code := program.Run(patient, binary, args...)
			var got answer
			err := json.Unmarshal([]byte(out), &got)
			if code != exit || got.Gateways.Included < got.Gateways.Asked {
				continue
			}
			if err != nil || fmt.Sprint(got.Sums) != want {
				c.t.Errorf("sums = %v, %v; want %s", got.Sums, err, want)
			}
			a.pause, last = max(a.pause, time.Since(last)), time.Now()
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
	for deadline := time.Now().Add(patient); a.answers.Load() < was+2; time.Sleep(200 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("no query is answered; %d were", was)
		}
	}
}
