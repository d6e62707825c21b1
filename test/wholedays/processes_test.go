//go:build e2e && linux && amd64

package wholedays

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// process is a running process, which may end at any time. Its figures are then 0.
type process int

func (p process) read(file string) string {
	data, _ := os.ReadFile(fmt.Sprintf("/proc/%d/%s", p, file))
	return string(data)
}

// figure returns a number from one of the process's files of named values.
func (p process) figure(file, name string) (n int64) {
	_, rest, _ := strings.Cut(p.read(file), name+":")
	fmt.Sscan(rest, &n)
	return n
}

// cpu returns the time in user and system mode.
func (p process) cpu() (total time.Duration) {
	const userTime, tick = 13, 10 * time.Millisecond // a field of proc_pid_stat(5)
	if fields := strings.Fields(p.read("stat")); len(fields) > userTime+1 {
		for _, field := range fields[userTime : userTime+2] {
			ticks, _ := strconv.Atoi(field)
			total += time.Duration(ticks) * tick
		}
	}
	return total
}

func (p process) children() (all []process) {
	lists, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", p))
	for _, list := range lists {
		data, _ := os.ReadFile(list)
		for _, field := range strings.Fields(string(data)) {
			pid, _ := strconv.Atoi(field)
			all = append(all, process(pid))
		}
	}
	return all
}

// nodeFolder finds the id of a node of the ward's computer in its command line.
var nodeFolder = regexp.MustCompile(`cluster/([^/]+)/`)

// processes returns the ward's processes by name, such as "watch", "verifier v1" or "gw-1 radio".
func (w *ward) processes() map[string]process {
	all := map[string]process{}
	for name, s := range w.services {
		p := process(s.process.Pid)
		if !strings.HasPrefix(name, "gw-") {
			all[name] = p
		}
		for _, child := range p.children() {
			line := child.read("cmdline")
			if id := nodeFolder.FindStringSubmatch(line); id != nil {
				all[strings.Split(line, "\x00")[1]+" "+id[1]] = child
				continue
			}
			all[name] = child // of a room
			for _, radio := range child.children() {
				all[name+" radio"] = radio
			}
		}
	}
	return all
}

// sample writes the size of each process and folder into the diary.
func (w *ward) sample() {
	s := sample{At: w.now(), Processes: map[string]usage{}, Disk: map[string]int64{}}
	for name, p := range w.processes() {
		descriptors, _ := os.ReadDir(fmt.Sprintf("/proc/%d/fd", p))
		s.Processes[name] = usage{int(p), p.figure("status", "RssAnon") << 10, len(descriptors), p.cpu()}
	}
	nodes, _ := filepath.Glob("ward/cluster/*/node.yaml")
	for _, file := range append(nodes, "gw-1/", "gw-2/", "dr-a/", "watch/", "nas/") {
		s.Disk[filepath.Dir(file)] = diskUsage(filepath.Dir(file))
	}
	w.diary.Samples = append(w.diary.Samples, s)
}

// readByVerifiers returns the bytes that the verifiers have read from files and sockets.
func (w *ward) readByVerifiers() (total int64) {
	for name, p := range w.processes() {
		if strings.HasPrefix(name, "verifier") {
			total += p.figure("io", "rchar")
		}
	}
	return total
}

// storedAnswers returns the bytes of the verifiers' answers.
func (w *ward) storedAnswers() (total int64) {
	folders, _ := filepath.Glob("ward/cluster/v*/data/answers")
	for _, folder := range folders {
		total += diskUsage(folder)
	}
	return total
}

// diskUsage returns the bytes of a folder's blocks, without the files that vanish meanwhile.
func diskUsage(folder string) (total int64) {
	filepath.WalkDir(folder+"/", func(path string, _ fs.DirEntry, _ error) error {
		var stat syscall.Stat_t
		if syscall.Lstat(path, &stat) == nil {
			total += stat.Blocks * 512
		}
		return nil
	})
	return total
}
