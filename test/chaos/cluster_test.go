//go:build e2e && linux

package chaos

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"statnet/chain"
	"statnet/chain/record"
	"statnet/roles/operator/fleet"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// parallel lets short forms run beside each other: they mostly wait. The long
// ones measure, each alone.
func parallel(t *testing.T) {
	t.Helper()
	if !level.Long && !testkit.IsInside(t) {
		t.Parallel()
	}
}

// three verifiers, of which raft needs two and a checkpoint all. A GENESIS has no room for many
// more gateways, and each can write the cheap records of auditDays.
var three = fsmtest.Options{Verifiers: 3, Quorum: 3, Gateways: 1200, Patients: 1}

const auditDays = 8

// cluster is a ledger of child processes.
type cluster struct {
	t       testing.TB
	dir     string
	sockets string
	specs   map[string]*spec
	ids     []string
	keys    *fsmtest.Ledger     // has the same GENESIS, and signs records for every node
	acked   map[uint64][]byte   // the records that put has submitted, by leaf index
	wrap    map[string][]string // by id: a command that runs the node's, as strace does

	apart uintptr // namespaces of its own that each node gets
	fleet *fleet.Fleet
	to    map[string]*remote

	mu   sync.Mutex
	cmds map[string]*exec.Cmd // of running nodes; guarded by mu
}

func newCluster(t testing.TB, o fsmtest.Options) *cluster {
	t.Helper()
	return newClusterIn(t, o, t.TempDir())
}

// newClusterIn keeps data directories below dir, which may be on a small disk.
func newClusterIn(t testing.TB, o fsmtest.Options, dir string) *cluster {
	t.Helper()
	text, keys := fsmtest.ClusterYAML(o), fsmtest.New(t, o)
	c := &cluster{t: t, dir: dir, sockets: socketDir(t), specs: map[string]*spec{}, wrap: map[string][]string{},
		keys: keys, acked: map[uint64][]byte{}, cmds: map[string]*exec.Cmd{}, to: map[string]*remote{}}
	c.fleet = &fleet.Fleet{Binary: os.Args[0], LogDir: c.sockets, Launch: c.launch}
	dial, apis := map[string]string{}, map[string]string{}
	for _, v := range keys.Cluster.Verifiers {
		c.ids = append(c.ids, v.ID)
		s := &spec{ID: v.ID, Dir: filepath.Join(dir, v.ID), Cluster: text, Genesis: keys.Leaves[0], StartedMS: time.Now().UnixMilli(),
			Heartbeat: 500 * time.Millisecond, Raft: testkit.Address(t), API: testkit.Address(t),
			Socket: filepath.Join(c.sockets, v.ID)}
		c.specs[v.ID], dial[v.Raft], apis[v.ID] = s, s.Raft, s.API
		c.to[v.ID] = &remote{network: "unix", addr: s.Socket}
		must.OK(t, chain.WriteInstance(s.Dir, [16]byte(v.Instance)))
	}
	for _, s := range c.specs {
		s.Dial, s.Peers = maps.Clone(dial), maps.Clone(apis)
		delete(s.Peers, s.ID)
	}
	t.Cleanup(c.stopAll)
	return c
}

// start runs nodes, all of them if none is named, and waits until they answer.
func (c *cluster) start(ids ...string) {
	c.t.Helper()
	if ids == nil {
		ids = c.ids
	}
	for _, id := range ids {
		c.spawn(id)
	}
	for _, id := range ids {
		c.ready(id)
	}
}

func (c *cluster) ready(id string) {
	c.t.Helper()
	if !c.answers(id) {
		c.t.Fatalf("%s ended:\n%s", id, c.log(id))
	}
}

// answers waits until a node that was spawned does, or has ended.
func (c *cluster) answers(id string) bool {
	c.t.Helper()
	c.eventually("answer or end of "+id, func() bool {
		_, err := c.status(id)
		return err == nil || c.ended(id)
	})
	return !c.ended(id)
}

// spawn starts a node's process: this binary again.
func (c *cluster) spawn(id string) {
	c.t.Helper()
	data, err := json.Marshal(c.specs[id])
	if err == nil {
		err = os.WriteFile(c.specFile(id), data, 0o600)
	}
	if err == nil {
		err = c.fleet.Spawn(id)
	}
	must.OK(c.t, err)
}

func (c *cluster) specFile(id string) string { return filepath.Join(c.sockets, id+".json") }

// launch tells a process which node it is, and runs it by another command if it shall.
func (c *cluster) launch(id string, cmd *exec.Cmd) error {
	if by := c.wrap[id]; by != nil {
		path, err := exec.LookPath(by[0])
		if err != nil {
			return err
		}
		cmd.Path, cmd.Args = path, slices.Concat(by, cmd.Args)
	}
	cmd.Env = append(cmd.Env, envSpec+"="+c.specFile(id))
	cmd.SysProcAttr.Cloneflags = c.apart
	c.mu.Lock()
	defer c.mu.Unlock()
	c.cmds[id] = cmd
	return cmd.Start()
}

// pid returns the id of a node's process, or of the wrapper that runs it.
func (c *cluster) pid(id string) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.cmds[id].Process.Pid
}

// kill ends nodes as SIGKILL does.
func (c *cluster) kill(ids ...string) {
	c.t.Helper()
	for _, id := range ids {
		c.signal(id, syscall.SIGKILL)
	}
	for _, id := range ids {
		c.gone(id)
	}
}

// ended reports whether a node has ended by itself.
func (c *cluster) ended(id string) bool {
	return errors.Is(c.fleet.Signal(id, syscall.Signal(0)), os.ErrProcessDone)
}

// gone waits until a node has ended.
func (c *cluster) gone(id string) {
	c.t.Helper()
	c.eventually("end of "+id, func() bool { return c.ended(id) })
	c.fleet.Stop(id)
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.cmds, id)
}

func (c *cluster) signal(id string, s syscall.Signal) {
	c.t.Helper()
	if err := c.fleet.Signal(id, s); err != nil && !errors.Is(err, os.ErrProcessDone) {
		c.t.Fatal(err)
	}
}

func (c *cluster) stopAll() {
	c.kill(c.running()...)
	if c.t.Failed() {
		for _, id := range c.ids {
			c.t.Logf("%s:\n%s", id, c.log(id))
		}
	}
}

func (c *cluster) logFile(id string) string { return filepath.Join(c.sockets, id+".log") }

// log is the end of a node's log.
func (c *cluster) log(id string) string {
	data, err := os.ReadFile(c.logFile(id))
	if err != nil {
		return err.Error()
	}
	return string(data[max(0, len(data)-6000):])
}

// ask makes one call of a node.
func (c *cluster) ask(id, method string, q Request, wait time.Duration) (Reply, error) {
	ctx, cancel := context.WithTimeout(context.Background(), wait)
	defer cancel()
	return c.to[id].call(ctx, method, q)
}

// status asks a node, for at most two seconds.
func (c *cluster) status(id string) (Reply, error) {
	return c.ask(id, "Status", Request{}, 2*time.Second)
}

// submit offers a leaf to one node once.
func (c *cluster) submit(id string, leaf []byte, wait time.Duration) (uint64, error) {
	r, err := c.ask(id, "Submit", Request{Leaf: leaf}, wait)
	return r.Index, err
}

// blob has a node put or get one.
func (c *cluster) blob(id, method string, data []byte) error {
	digest := sha256.Sum256(data)
	_, err := c.ask(id, method, Request{Leaf: append(digest[:], data...)}, 10*time.Second)
	return err
}

// put is must of a leaf that check shall look for.
func (c *cluster) put(leaf []byte, ids ...string) {
	c.t.Helper()
	c.acked[c.must(leaf, ids...)] = leaf
}

// must offers a leaf to the given nodes in turn until one acknowledges it.
func (c *cluster) must(leaf []byte, ids ...string) uint64 {
	c.t.Helper()
	deadline := time.Now().Add(testkit.Patience)
	for i := 0; ; i++ {
		index, err := c.submit(ids[i%len(ids)], leaf, 2*time.Second)
		if err == nil {
			return index
		}
		if time.Now().After(deadline) {
			c.t.Fatalf("no acknowledgement within %v: %v", testkit.Patience, err)
		}
	}
}

// running lists the nodes that have a process.
func (c *cluster) running() (ids []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, id := range c.ids {
		if c.cmds[id] != nil {
			ids = append(ids, id)
		}
	}
	return ids
}

// leader waits for a running node that leads.
func (c *cluster) leader() string {
	c.t.Helper()
	return c.leaderAmong(c.running())
}

func (c *cluster) leaderAmong(ids []string) (leader string) {
	c.t.Helper()
	c.eventually("leader", func() bool {
		return slices.ContainsFunc(ids, func(id string) bool {
			r, err := c.status(id)
			leader = id
			return err == nil && r.Status.Raft == "Leader"
		})
	})
	return leader
}

// others are all nodes but one.
func (c *cluster) others(but string) []string {
	return slices.DeleteFunc(slices.Clone(c.ids), func(id string) bool { return id == but })
}

// agree waits until all running nodes have the same size, root and state, and
// returns how long that took.
func (c *cluster) agree() (Reply, time.Duration) {
	c.t.Helper()
	var first Reply
	start := time.Now()
	c.eventually("equal roots", func() bool {
		for i, id := range c.running() {
			r, err := c.status(id)
			if err != nil || r.Status.Halted != "" {
				return false
			}
			if i == 0 {
				first = r
			}
			if r.Status.Size != first.Status.Size || r.Status.Root != first.Status.Root || r.Digest != first.Digest {
				return false
			}
		}
		return true
	})
	return first, time.Since(start)
}

// leaves reads a node's whole ledger.
func (c *cluster) leaves(id string) [][]byte {
	c.t.Helper()
	var all [][]byte
	for {
		r, err := c.ask(id, "Entries", Request{From: uint64(len(all)), Max: 1000}, 10*time.Second)
		if err != nil {
			c.t.Fatalf("leaves of %s: %v", id, err)
		}
		if len(r.List) == 0 {
			return all
		}
		all = append(all, r.List...)
	}
}

// check compares every running node's ledger with the acknowledged records: each leaf is at its index,
// each record appears once, and no record appears that was not submitted.
func (c *cluster) check(acked map[uint64][]byte) {
	c.t.Helper()
	c.agree()
	for _, id := range c.running() {
		all := c.leaves(id)
		lost := 0
		for index, leaf := range acked {
			if index >= uint64(len(all)) || !bytes.Equal(all[index], leaf) {
				lost++
			}
		}
		if lost > 0 {
			c.t.Errorf("%s: %d of %d acknowledged leaves are lost or moved", id, lost, len(acked))
		}
		seen := map[record.Hash]bool{}
		audits := 0
		for i, leaf := range all {
			if h := record.LeafHash(leaf); seen[h] {
				c.t.Errorf("%s: leaf %d stands there twice", id, i)
			} else {
				seen[h] = true
			}
			if e, err := record.Decode(leaf); err == nil && e.Type == record.TypeAudit {
				audits++
			}
		}
		if audits != len(acked) {
			c.t.Errorf("%s: %d records, %d distinct ones were sent", id, audits, len(acked))
		}
	}
}

// audit is the i-th cheap record: AUDIT of one of the last days by one of the gateways.
func (c *cluster) audit(i int, fill ...byte) []byte {
	c.t.Helper()
	if i >= auditDays*three.Gateways {
		c.t.Fatalf("there are only %d cheap records", i)
	}
	a := &record.Audit{Day: fsmtest.StartMS/86_400_000 - uint64(i%auditDays)}
	copy(a.Digest[:], fill)
	return c.keys.Seal(fmt.Sprintf("gateway/gw-%d", i/auditDays+1), a)
}

// eventually polls cond, because these tests wait for events in other processes.
func (c *cluster) eventually(what string, cond func() bool) {
	c.t.Helper()
	testkit.Eventually(c.t, what, cond)
}
