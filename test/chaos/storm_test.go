//go:build e2e && linux

package chaos

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// writers send the records that they are given until each is acknowledged.
type writers struct {
	c    *cluster
	due  chan []byte
	sent int
	wg   sync.WaitGroup

	mu    sync.Mutex
	acked map[uint64][]byte // by leaf index
	moved []uint64          // indexes that were acknowledged for two records
}

// write starts n writers. A record whose outcome is unknown is sent again, the
// same bytes, to another node.
func (c *cluster) write(n int) *writers {
	w := &writers{c: c, due: make(chan []byte, auditDays*three.Gateways), acked: map[uint64][]byte{}}
	for k := range n {
		w.wg.Go(func() {
			for leaf := range w.due {
				w.one(k, leaf)
			}
		})
	}
	return w
}

// more hands out n records. How many are written in a time is the machine's affair; how
// many there are is not, as the supply is limited.
func (w *writers) more(n int) {
	w.c.t.Helper()
	for range n {
		w.due <- w.c.audit(w.sent)
		w.sent++
	}
}

// one submits a record to each node in turn until one acknowledges it.
func (w *writers) one(k int, leaf []byte) {
	for try := k; ; try++ {
		index, err := w.c.submit(w.c.ids[try%len(w.c.ids)], leaf, 2*time.Second)
		if err == nil {
			w.mu.Lock()
			if w.acked[index] != nil {
				w.moved = append(w.moved, index)
			}
			w.acked[index] = leaf
			w.mu.Unlock()
			return
		}
		if _, refused := fsm.AsRefusal(err); refused {
			w.c.t.Errorf("a record is refused: %v", err) // for good: no other node takes it
			return
		}
		time.Sleep(5 * time.Millisecond) // the node may be dead: do not spin
	}
}

func (w *writers) count() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.acked)
}

// allIn reports whether every record is acknowledged.
func (w *writers) allIn() bool { return w.count() == w.sent }

// end stops the writers once every record is acknowledged.
func (w *writers) end() map[uint64][]byte {
	w.c.t.Helper()
	w.c.eventually("acknowledgement of every record", w.allIn)
	close(w.due)
	w.wg.Wait()
	if len(w.moved) > 0 {
		w.c.t.Errorf("leaves %v were acknowledged for two records each", w.moved)
	}
	return w.acked
}

// TestStorm kills verifiers with SIGKILL while eight writers wait: a third
// of the rounds all of them, a third the leader, a third a follower. Nothing
// acknowledged is lost or moved, nothing is in twice, all nodes agree.
func TestStorm(t *testing.T) {
	parallel(t)
	const each = 200
	rounds := 3
	if level.Long {
		rounds = auditDays * three.Gateways / each
	}
	c := newCluster(t, three)
	c.start()
	w := c.write(8)
	for round := range rounds {
		goal := w.count() + 60 + 17*(round%5)
		w.more(each)
		c.eventually("progress", func() bool { return w.count() >= goal })
		victims := c.ids
		if leader := c.leader(); round%3 == 1 {
			victims = []string{leader}
		} else if round%3 == 2 {
			victims = c.others(leader)[:1]
		}
		c.kill(victims...)
		c.start(victims...)
	}
	acked := w.end()
	c.check(acked)
	r, _ := c.agree()
	t.Logf("%d rounds: %d records acknowledged, %d leaves, 0 lost or moved", rounds, len(acked), r.Status.Size)
}

// TestStormWithLostDisks takes a verifier's disk in each round, while eight writers wait. The seed
// chooses the victim, and whom SIGKILL hits at which stage of its return. The former disk is then
// started, and must end without a signature.
func TestStormWithLostDisks(t *testing.T) {
	parallel(t)
	seeds, rounds := uint64(2), 2
	if level.Long {
		seeds, rounds = 8, 4
	}
	for seed := range seeds {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			o, chance := three, rand.New(rand.NewPCG(seed, 0))
			o.Verifiers += int(seed % 2)
			c := newCluster(t, o)
			c.start()
			w := c.write(8)
			for range rounds {
				goal := w.count() + 20 + chance.IntN(100)
				w.more(200)
				c.eventually("progress", func() bool { return w.count() >= goal })
				victim := []string{c.leader(), c.ids[chance.IntN(len(c.ids))]}[chance.IntN(2)]
				dir, former := c.specs[victim].Dir, c.loseDisk(victim)
				w.more(100)
				c.start(victim)
				c.awaitStage(victim, 1+chance.IntN(4))
				hit := [][]string{{victim}, c.ids, c.others(victim)[:1]}[chance.IntN(3)]
				c.kill(hit...)
				c.start(hit...)
				c.awaitStage(victim, 5)

				c.kill(victim)
				c.specs[victim].Dir = former
				journal := testkit.Read(t, former, "signer.journal")
				c.spawn(victim)
				c.gone(victim)
				must.Contains(t, c.log(victim), chain.ErrSuperseded.Error())
				must.Equal(t, testkit.Read(t, former, "signer.journal"), journal)
				c.specs[victim].Dir = dir
				c.start(victim)
			}
			c.check(w.end())
			last, _ := c.agree()
			for _, id := range c.ids {
				c.eventually("a cosignature of "+id+" on all records", func() bool {
					r, err := c.status(id)
					return err == nil && min(r.Status.Signed, r.Status.Cosigned) >= last.Status.Size
				})
			}
		})
	}
}

// loseDisk kills a node and leaves it only what its backup file has. It returns where the former disk is.
func (c *cluster) loseDisk(id string) (former string) {
	c.t.Helper()
	c.kill(id)
	dir, former := c.specs[id].Dir, filepath.Join(c.t.TempDir(), id)
	must.OK(c.t, errors.Join(os.Rename(dir, former), os.Mkdir(dir, 0o700)))
	testkit.Write(c.t, filepath.Join(dir, chain.ReturningFile), testkit.Read(c.t, former, chain.InstanceFile))
	return former
}

// awaitStage waits until a node's return has reached a stage, or has ended.
func (c *cluster) awaitStage(id string, stage int) {
	c.t.Helper()
	c.eventually(fmt.Sprintf("stage %d of the return of %s", stage, id), func() bool {
		r, err := c.status(id)
		return err == nil && (r.Status.Returning == "" || r.Status.Returning >= fmt.Sprint("stage ", stage))
	})
}

// TestFailover takes the leader away, by SIGKILL and by SIGSTOP, and times
// the next acknowledgement at another node.
func TestFailover(t *testing.T) {
	parallel(t)
	n := 2
	if level.Long {
		n = 20
	}
	for _, tt := range []struct {
		name  string
		away  syscall.Signal
		again func(c *cluster, id string)
	}{
		{"killed", syscall.SIGKILL, func(c *cluster, id string) { c.gone(id); c.start(id) }},
		{"stopped", syscall.SIGSTOP, func(c *cluster, id string) { c.signal(id, syscall.SIGCONT) }},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := newCluster(t, three)
			c.start()
			c.put(c.audit(0), c.ids...)
			var took []time.Duration
			for range n {
				leader := c.leader()
				start := time.Now()
				c.signal(leader, tt.away)
				c.put(c.audit(len(c.acked)), c.others(leader)...)
				took = append(took, time.Since(start))
				tt.again(c, leader)
				c.agree()
			}
			c.check(c.acked)
			slices.Sort(took)
			median, longest := took[len(took)/2], took[len(took)-1]
			t.Logf("%d leaders %s, heartbeat 500 ms: next acknowledgement median %v, max %v", n, tt.name, median, longest)
			if level.Long && (median > 1500*time.Millisecond || longest > 5*time.Second) { // the short form runs beside other tests
				t.Errorf("median = %v, longest = %v, want < 1.5 s and < 5 s", median, longest)
			}
		})
	}
}
