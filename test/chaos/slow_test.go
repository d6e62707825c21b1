//go:build e2e && linux

package chaos

import (
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// link is one node's line, which all its raft connections share. A rate of 0 is
// no limit.
type link struct {
	mu   sync.Mutex
	rate float64 // bytes a second
	free time.Time
}

func (l *link) limit(rate float64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.rate, l.free = rate, time.Now()
}

// pass returns when n more bytes have gone over the line.
func (l *link) pass(n int) {
	l.mu.Lock()
	if l.rate == 0 {
		l.mu.Unlock()
		return
	}
	if now := time.Now(); l.free.Before(now) {
		l.free = now
	}
	l.free = l.free.Add(time.Duration(float64(n) / l.rate * float64(time.Second)))
	until := l.free
	l.mu.Unlock()
	time.Sleep(time.Until(until))
}

// proxied puts a proxy before every raft connection; it returns each node's line.
func (c *cluster) proxied() map[string]*link {
	c.t.Helper()
	links, raft := map[string]*link{}, map[string]string{} // raft address -> id
	for _, id := range c.ids {
		links[id], raft[c.specs[id].Raft] = &link{}, id
	}
	for _, from := range c.ids {
		for genesis, addr := range c.specs[from].Dial {
			if raft[addr] != from {
				c.specs[from].Dial[genesis] = c.proxy(addr, links[from], links[raft[addr]])
			}
		}
	}
	return links
}

// proxy listens and passes everything to addr, over both ends' lines.
func (c *cluster) proxy(addr string, lines ...*link) string {
	c.t.Helper()
	l := testkit.Listen(c.t)
	go func() {
		for {
			in, err := l.Accept()
			if err != nil {
				return // closed
			}
			out, err := net.Dial("tcp", addr)
			if err != nil {
				_ = in.Close()
				continue
			}
			go relay(in, out, lines)
			go relay(out, in, lines)
		}
	}()
	return l.Addr().String()
}

func relay(from, to net.Conn, lines []*link) {
	defer from.Close()
	defer to.Close()
	buf := make([]byte, 8<<10)
	for {
		n, err := from.Read(buf)
		for _, l := range lines {
			l.pass(n)
		}
		if _, werr := to.Write(buf[:n]); err != nil || werr != nil {
			return
		}
	}
}

// slowLine is 1 Mbit/s, in bytes a second.
const slowLine = 125_000

// TestSlowFollower sends a follower more than its 1 Mbit/s link can carry. The leader's p99 latency
// must stay below twice its baseline, and the follower must catch up. On a machine that writes more
// slowly than 1 Mbit/s, the link is throttled further until the last record is written.
func TestSlowFollower(t *testing.T) {
	parallel(t)
	const writers = 4
	each := 100
	if level.Long {
		each = 1000
	}
	c := newCluster(t, three)
	links := c.proxied()
	c.start()
	leader := c.leader()
	slow := c.others(leader)[0]
	var next atomic.Int64
	put := func() time.Duration {
		leaf, start := c.audit(int(next.Add(1))-1), time.Now()
		c.must(leaf, append([]string{leader}, c.others(leader)...)...)
		return time.Since(start)
	}
	p99, sizes := map[string]time.Duration{}, map[string]uint64{}
	written := 0.0 // bytes per second before the link was throttled
	for _, line := range []string{"fast", "slow"} {
		if line == "slow" {
			links[slow].limit(min(slowLine, written/3))
		}
		start := time.Now()
		var mu sync.Mutex
		var took []time.Duration
		var wg sync.WaitGroup
		for range writers {
			wg.Go(func() {
				for range each {
					d := put()
					mu.Lock()
					took = append(took, d)
					mu.Unlock()
				}
			})
		}
		wg.Wait()
		written = float64(len(took)*len(c.audit(0))) / time.Since(start).Seconds()
		slices.Sort(took)
		p99[line] = took[len(took)*99/100]
		r, err := c.status(slow)
		must.OK(t, err)
		sizes[line] = r.Status.Size
	}
	links[slow].limit(slowLine)
	r, caughtUp := c.agree()
	if behind := r.Status.Size - sizes["slow"]; behind < 20 {
		t.Errorf("%s was only %d leaves behind: its line was not too slow", slow, behind)
	}
	if level.Long && p99["slow"] > 2*p99["fast"] { // the short form runs beside other tests
		t.Errorf("p99 = %v with a slow follower, %v before: want less than twice", p99["slow"], p99["fast"])
	}
	t.Logf("p99 %v, with %s at 1 Mbit/s %v; it was %d leaves behind and caught up in %v",
		p99["fast"], slow, p99["slow"], r.Status.Size-sizes["slow"], caughtUp)
}
