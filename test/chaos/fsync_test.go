//go:build e2e && linux

package chaos

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"statnet/test/must"
	"statnet/test/testkit"
)

// needStrace ends the test where system calls cannot be watched.
func needStrace(t *testing.T) {
	t.Helper()
	testkit.NeedProgram(t, "strace")
	out, err := exec.Command("strace", "-f", "-o", filepath.Join(t.TempDir(), "trace"), "-e", "trace=fsync", "true").CombinedOutput()
	if err != nil {
		testkit.Unavailable(t, "strace cannot be used here: %v: %s", err, out)
	}
}

// TestNothingLeavesBeforeItIsOnDisk watches a verifier's system calls. A record
// is acknowledged only after raft.db and ledger.db have each written a meta page
// and synced it; a checkpoint's line goes out only after signer.journal has it
// and was synced; a blob is acknowledged after its file, its rename and its
// directory. A SIGKILL cannot show a removed fsync: the page cache survives it.
func TestNothingLeavesBeforeItIsOnDisk(t *testing.T) {
	parallel(t)
	needStrace(t)
	c := newCluster(t, three)
	trace := func(id string) string { return filepath.Join(c.sockets, id+".trace") }
	for _, id := range c.ids {
		c.specs[id].Marks = filepath.Join(c.sockets, id+".marks")
		c.wrap[id] = []string{"strace", "-f", "-y", "-s", "64", "-o", trace(id), "-e", "trace=write,pwrite64,fsync,fdatasync,renameat,renameat2,rename,mkdirat"}
	}
	c.start()
	leader := c.leader() // acknowledges records that are on its own disk; a follower waits for it
	for i := range 20 {
		c.must(c.audit(i), leader)
		if i%10 == 0 {
			must.OK(t, c.blob(leader, "PutBlob", fmt.Appendf(nil, "blob %d", i)))
		}
	}
	r, _ := c.agree()
	c.eventually("checkpoint", func() bool {
		s, err := c.status(leader)
		return err == nil && s.Status.Cosigned >= r.Status.Size
	})
	total := map[string]int{}
	for _, id := range c.ids {
		c.killTraced(id)
		faults, seen := judge(readTrace(testkit.Read(t, trace(id))))
		for _, f := range faults {
			t.Errorf("%s: %s", id, f)
		}
		for k, n := range seen {
			total[k] += n
		}
	}
	if total["ack"] < 20 || total["blob"] < 2 || total["note"] < len(c.ids) {
		t.Errorf("marks in the traces: %v, want 20 acknowledgements, 2 blobs, a note of each verifier", total)
	}
	t.Logf("marks: %v", total)
}

// killTraced kills the process that strace runs, which also ends strace.
func (c *cluster) killTraced(id string) {
	c.t.Helper()
	strace := c.pid(id)
	data, err := os.ReadFile(fmt.Sprintf("/proc/%d/task/%d/children", strace, strace))
	if err != nil && !errors.Is(err, os.ErrNotExist) { // it may have ended by itself
		c.t.Fatal(err)
	}
	for _, f := range strings.Fields(string(data)) {
		pid, err := strconv.Atoi(f)
		must.OK(c.t, err)
		if p, err := os.FindProcess(pid); err == nil {
			_ = p.Kill() // gone already is as good
		}
	}
	c.gone(id)
}

// sysCall is one finished call: lines of a trace, in the order in which calls
// began and ended.
type sysCall struct {
	name, file string
	text       string // the line
	began      int    // line numbers
	ended      int
}

var (
	traceLine = regexp.MustCompile(`^(\d+) +(\w+)\((.*)$`)
	resumed   = regexp.MustCompile(`^(\d+) +<\.\.\. (\w+) resumed>(.*)$`)
	fdPath    = regexp.MustCompile(`^\d+<([^>]*)>`)
)

func readTrace(data []byte) []*sysCall {
	var calls []*sysCall
	open := map[string]*sysCall{} // by thread
	for i, line := range strings.Split(string(bytes.TrimSpace(data)), "\n") {
		if m := resumed.FindStringSubmatch(line); m != nil {
			if c := open[m[1]]; c != nil {
				c.ended, c.text = i, c.text+m[3]
				delete(open, m[1])
			}
			continue
		}
		m := traceLine.FindStringSubmatch(line)
		if m == nil {
			continue
		}
		c := &sysCall{name: m[2], text: m[3], began: i, ended: i}
		if f := fdPath.FindStringSubmatch(m[3]); f != nil {
			c.file = f[1]
		}
		if strings.Contains(line, "<unfinished ...>") {
			c.ended, c.text = 1<<30, strings.TrimSuffix(c.text, " <unfinished ...>")
			open[m[1]] = c
		}
		calls = append(calls, c)
	}
	return calls
}

func (c *sysCall) base() string { return filepath.Base(c.file) }

// syncs reports a finished sync of a file that began after from and ended
// before to.
func synced(calls []*sysCall, match func(*sysCall) bool, from, to int) bool {
	for _, c := range calls {
		if (c.name == "fsync" || c.name == "fdatasync") && match(c) && c.began > from && c.ended < to {
			return true
		}
	}
	return false
}

func named(name string) func(*sysCall) bool {
	return func(c *sysCall) bool { return c.base() == name }
}

// committed reports a whole transaction of a bbolt file between two lines: pages,
// sync, meta page, sync.
func committed(calls []*sysCall, db string, from, to int) bool {
	metaAt := regexp.MustCompile(`, (0|4096) ?\) += 4096$`)
	for i, c := range calls {
		if c.base() != db || c.name != "pwrite64" || c.began < from || c.ended > to || !metaAt.MatchString(c.text) {
			continue
		}
		pages := 0
		for j := i - 1; j >= 0 && calls[j].began > from; j-- {
			if calls[j].base() == db && calls[j].name == "pwrite64" {
				pages = calls[j].ended
				break
			}
		}
		if synced(calls, named(db), pages, c.began) && synced(calls, named(db), c.ended, to) {
			return true
		}
	}
	return false
}

// judge checks each mark in a trace against the system calls that precede it.
func judge(calls []*sysCall) (faults []string, seen map[string]int) {
	seen = map[string]int{}
	begun := map[string]int{}
	var journal []int // where each entry's write ended
	sizes := map[string]int{}
	mark := regexp.MustCompile(`"(begin|ack|note) (\w+)\\n"`)
	for _, c := range calls {
		if c.base() == "signer.journal" && c.name == "write" && strings.HasSuffix(c.text, "= 116") {
			journal = append(journal, c.ended)
		}
		m := mark.FindStringSubmatch(c.text)
		if !strings.HasSuffix(c.file, ".marks") || m == nil {
			continue
		}
		switch what, key := m[1], m[2]; {
		case what == "begin":
			begun[key] = c.began
		case what == "ack" && key == "blob":
			seen["blob"]++
			if !blobOnDisk(calls, begun[key], c.began) {
				faults = append(faults, fmt.Sprintf("line %d: a blob was acknowledged before file, name and directory were on disk", c.began))
			}
		case what == "ack":
			seen["ack"]++
			for _, db := range []string{"raft.db", "ledger.db"} {
				if !committed(calls, db, begun[key], c.began) {
					faults = append(faults, fmt.Sprintf("line %d: record %s was acknowledged before %s was synced", c.began, key, db))
				}
			}
		case what == "note":
			if sizes[key]++; sizes[key] > 1 {
				continue // the same checkpoint to the second peer
			}
			seen["note"]++
			if len(journal) == 0 || !synced(calls, named("signer.journal"), journal[len(journal)-1], c.began) {
				faults = append(faults, fmt.Sprintf("line %d: the checkpoint of size %s went out before signer.journal was synced", c.began, key))
			}
		}
	}
	return faults, seen
}

// blobOnDisk: fsync of the temporary file, rename, fsync of the directory, and of its parent if it is new.
func blobOnDisk(calls []*sysCall, from, to int) bool {
	for _, c := range calls {
		isNew := c.name == "mkdirat" && c.began > from && c.ended < to && strings.Contains(c.text, "/blobs/") && strings.HasSuffix(c.text, "= 0")
		if isNew && !synced(calls, named("blobs"), c.ended, to) {
			return false
		}
	}
	for _, c := range calls {
		if !strings.HasPrefix(c.name, "rename") || c.began < from || c.ended > to || !strings.Contains(c.text, "/blobs/") {
			continue
		}
		temporary := func(s *sysCall) bool { return strings.HasPrefix(s.base(), ".tmp-") }
		directory := func(s *sysCall) bool { return strings.Contains(s.file, "/blobs/") && !temporary(s) }
		if synced(calls, temporary, from, c.began) && synced(calls, directory, c.ended, to) {
			return true
		}
	}
	return false
}
