package consensus

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"sync"
	"testing"

	"statnet/chain/internal/ledgertest"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestStorm kills a process of three verifiers with SIGKILL while four writers
// wait for acknowledgements, again and again. Nothing acknowledged may be lost
// or moved. Snapshots are taken all the time, which test/chaos cannot have.
func TestStorm(t *testing.T) {
	level.SkipIfQuick(t)
	t.Parallel()
	const rounds = 3
	h := newHarness(t, stormCluster, looseState)
	h.edit = eager
	for round := range rounds {
		h.storm(uint64(round), 30+17*round)
	}
	h.start()
	h.write("v1", 99_000_000)
	h.checkAcked()
	if len(h.acked) <= 30*rounds {
		t.Errorf("only %d acknowledgements in %d rounds", len(h.acked)-1, rounds)
	}
}

// TestRestartsAfterACut takes a path that TestStorm takes only by chance: a state snapshot is due,
// and the newest leaf is one that [looseState] passes on to the real state machine.
func TestRestartsAfterACut(t *testing.T) {
	level.SkipIfQuick(t)
	t.Parallel()
	h := newHarness(t, stormCluster, looseState)
	for day := range uint64(2) {
		h.start()
		h.cosigned(h.write("v1", day) + 1)
		h.stopAll()
		h.with("v1", func(n *Node) {
			n.replica.SaveStateAt = 0
			ledgertest.Extend(t, n.replica.Ledger)
		})
	}
}

var stormCluster = fsmtest.Options{Verifiers: 3, Quorum: 3}

// storm runs a child over h's directories until it has acknowledged n records,
// then kills it.
func (h *harness) storm(round uint64, n int) {
	h.t.Helper()
	ctx := testkit.Within(h.t, testkit.Patience)
	child := exec.CommandContext(ctx, os.Args[0], "-test.run=^TestStormChild$")
	child.Env = append(os.Environ(), "STATNET_STORM_DIR="+h.dir, "STATNET_STORM_ROUND="+strconv.FormatUint(round, 10))
	child.Stderr = os.Stderr
	out, err := child.StdoutPipe()
	if err == nil {
		err = child.Start()
	}
	must.OK(h.t, err)
	lines := bufio.NewScanner(out)
	for got := 0; got < n && lines.Scan(); {
		var day, index uint64
		if _, err := fmt.Sscanf(lines.Text(), "ack %d %d", &day, &index); err == nil {
			h.acked[day] = index
			got++
		}
	}
	must.OK(h.t, child.Process.Kill())
	_ = child.Wait() // killed: that is its exit status
	if ctx.Err() != nil {
		h.t.Fatal("storm child took more than 2 min")
	}
}

// TestStormChild is the process that TestStorm kills.
func TestStormChild(t *testing.T) {
	dir := os.Getenv("STATNET_STORM_DIR")
	if dir == "" {
		t.Skip("started by TestStorm only")
	}
	round, err := strconv.ParseUint(os.Getenv("STATNET_STORM_ROUND"), 10, 32)
	must.OK(t, err)
	h := newHarnessIn(t, dir, stormCluster, looseState)
	h.edit = eager
	h.start()
	var wg sync.WaitGroup
	for w := range uint64(4) {
		wg.Go(func() {
			for i := range uint64(100_000) {
				day := (round*4+w)*100_000 + i
				index, err := h.node(h.ids[w%3]).Submit(context.Background(), h.audit("gateway/gw-1", day))
				if err != nil {
					continue // unknown outcome; this writer goes on
				}
				fmt.Printf("ack %d %d\n", day, index)
			}
		})
	}
	wg.Wait()
}
