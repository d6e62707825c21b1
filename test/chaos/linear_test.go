//go:build e2e && linux

package chaos

import (
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"statnet/chain/fsm"
	"statnet/test/level"
)

const registers = 12 // records of one history that compete: same signer and day

// put is one Submit of a history.
type put struct {
	register int
	value    byte // two values of one register are a conflict
}

// got is the result of an operation as its client observed it.
type got struct {
	kind  string // "in" or "conflict"
	index uint64 // if in
}

// ledger is the model: registers that are written once, and indexes that grow.
// Index 0 is absent.
type ledger struct {
	last      uint64
	registers [registers]struct {
		value byte
		index uint64
	}
}

// step applies one operation to a copy, or says that it cannot have been seen.
func (l ledger) step(p put, g got) (bool, any) {
	r := &l.registers[p.register]
	absent := r.index == 0
	switch {
	case g.kind == "conflict":
		return !absent && r.value != p.value, l
	case absent && g.index > l.last:
		r.value, r.index, l.last = p.value, g.index, g.index
		return true, l
	}
	return !absent && r.value == p.value && r.index == g.index, l
}

var model = porcupine.Model{
	Init: func() any { return ledger{} },
	Step: func(s, in, out any) (bool, any) { return s.(ledger).step(in.(put), out.(got)) },
}

// history is 200 operations of eight clients at all nodes; fault happens in the
// middle.
func history(c *cluster, first int, fault func()) []porcupine.Operation {
	start := time.Now()
	now := func() int64 { return int64(time.Since(start)) }
	var mu sync.Mutex
	var ops []porcupine.Operation
	var wg sync.WaitGroup
	for client := range 8 {
		wg.Go(func() {
			for i := range 25 {
				if client == 0 && i == 12 {
					fault()
				}
				p := put{register: (client*5 + i*7 + i/5) % registers, value: byte((client + i) % 3 / 2)}
				leaf := c.audit(first+p.register, p.value)
				op := porcupine.Operation{ClientId: client, Input: p, Call: now()}
				op.Output = c.outcome(leaf, client+i)
				op.Return = now()
				mu.Lock()
				ops = append(ops, op)
				mu.Unlock()
			}
		})
	}
	wg.Wait()
	return ops
}

// outcome sends a leaf, the same bytes again while its outcome is unknown: to a
// client that is one operation.
func (c *cluster) outcome(leaf []byte, node int) got {
	for ; ; node++ {
		index, err := c.submit(c.ids[node%len(c.ids)], leaf, 1500*time.Millisecond)
		if err == nil {
			return got{"in", index}
		}
		if r, ok := fsm.AsRefusal(err); ok && r.Code == fsm.Conflict {
			return got{kind: "conflict"}
		}
		time.Sleep(5 * time.Millisecond)
	}
}

// TestLinearizable checks that histories of 200 operations are linearizable, with the leader stopped
// in some and killed in others. It also checks that falsified histories are rejected.
func TestLinearizable(t *testing.T) {
	parallel(t)
	histories, stopped, killed := 8, 4, 6
	if level.Long {
		histories, stopped, killed = 40, 4, 6
	}
	c := newCluster(t, three)
	c.start()
	c.must(c.audit(auditDays*three.Gateways-1), c.ids...)
	kinds, refused := map[string]int{}, 0
	for h := range histories {
		var victim string
		ops := history(c, h*registers, func() {
			switch victim = c.leader(); {
			case h%stopped == stopped-1:
				c.signal(victim, syscall.SIGSTOP)
			case h%killed == killed-1:
				c.kill(victim)
			}
		})
		switch {
		case h%stopped == stopped-1:
			c.signal(victim, syscall.SIGCONT)
		case h%killed == killed-1:
			c.start(victim)
		}
		for _, op := range ops {
			kinds[op.Output.(got).kind]++
		}
		if r := porcupine.CheckOperationsTimeout(model, ops, 20*time.Second); r != porcupine.Ok {
			t.Fatalf("history %d: %s, want Ok", h, r)
		}
		for name, bad := range doctored(ops) {
			if r := porcupine.CheckOperationsTimeout(model, bad, 20*time.Second); r != porcupine.Illegal {
				t.Errorf("history %d, %s: %s, want Illegal", h, name, r)
			}
			refused++
		}
		c.agree()
	}
	if kinds["in"] == 0 || kinds["conflict"] == 0 || refused < 3*histories {
		t.Errorf("outcomes %v, %d doctored histories: too tame", kinds, refused)
	}
	t.Logf("%d histories of 200 operations are linearizable (%v), %d doctored ones are not", histories, kinds, refused)
}

// doctored are lies about a history that a client could notice.
func doctored(ops []porcupine.Operation) map[string][]porcupine.Operation {
	out := map[string][]porcupine.Operation{}
	change := func(name string, i int, g got) {
		bad := slices.Clone(ops)
		bad[i].Output = g
		out[name] = bad
	}
	firsts := map[uint64]int{} // by leaf index: an operation that returned it
	for i, op := range ops {
		g := op.Output.(got)
		if g.kind != "in" {
			continue
		}
		if j, ok := firsts[g.index]; ok {
			change("a resend gets another index", max(i, j), got{"in", g.index + 1000})
			continue
		}
		firsts[g.index] = i
	}
	for a, i := range firsts {
		for b, j := range firsts {
			if a < b && ops[i].Return < ops[j].Call && unique(ops, j) {
				swapped := slices.Clone(ops)
				swapped[i].Output, swapped[j].Output = got{"in", b}, got{"in", a}
				out["a later record gets an earlier index"] = swapped
			}
		}
	}
	for i, op := range ops {
		if g := op.Output.(got); g.kind == "conflict" {
			change("both values of a conflict are in", i, got{"in", 1 << 40})
			break
		}
	}
	last := len(ops) - 1
	for i := range ops {
		if ops[i].Call > ops[last].Call {
			last = i
		}
	}
	change("a record is in at an index of another", last, got{"in", 1})
	return out
}

// unique reports whether no other operation of the history returned j's index.
func unique(ops []porcupine.Operation, j int) bool {
	n := 0
	for _, op := range ops {
		if op.Output == ops[j].Output {
			n++
		}
	}
	return n == 1
}
