package store_test

import (
	"bufio"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	"statnet/ecg"
	"statnet/store"
	"statnet/test/level"
	"statnet/test/must"
)

const (
	childEnv   = "STATNET_STORE_CHILD" // path of the store that the child process writes
	tidyEnv    = "STATNET_STORE_TIDY"  // likewise, to pack
	crashBatch = 75                    // beats in a batch of the child
)

func TestMain(m *testing.M) {
	for env, work := range map[string]func(string) error{childEnv: writeForEver, tidyEnv: tidyAll} {
		if path := os.Getenv(env); path != "" {
			if err := work(path); err != nil {
				fmt.Fprintln(os.Stderr, err)
				os.Exit(1)
			}
			os.Exit(0)
		}
	}
	os.Exit(m.Run())
}

// writeForEver flushes batches of consecutive beats, closes epochs on the way,
// and prints the number of beats after each flush that returned.
func writeForEver(path string) error {
	s, err := store.Open(path, store.Options{Cluster: "ward.example/00"})
	if err != nil {
		return err
	}
	n := int64(0)
	if b, ok, err := s.LastBeat(patient); err == nil && ok {
		n = (b.At-start)/second + 1
	}
	b := store.NewBuffer(s, time.Hour)
	for {
		d := store.PatientBatch{State: []byte(strconv.FormatInt(n+crashBatch, 10)), Until: start + (n+crashBatch)*second}
		for range crashBatch {
			d.Beats = append(d.Beats, ecg.Beat{At: start + n*second, RR: 1000})
			n++
		}
		if err := b.Add(store.Batch{patient: d}); err != nil {
			return err
		}
		if _, err := b.Flush(); err != nil {
			return err
		}
		fmt.Println(n)
	}
}

// TestKilledWhileFlushing kills a writing process at random moments. It checks that acknowledged
// data survives, that each flush is atomic, that nothing is damaged, and that the prefix sums match
// the beats.
func TestKilledWhileFlushing(t *testing.T) {
	level.SkipIfQuick(t)
	path := filepath.Join(t.TempDir(), "beats.db")
	for round := range 4 {
		acknowledged := runAndKill(t, childEnv, path, rand.N(60*time.Millisecond))
		s := openAt(t, path)
		if err := s.Check(); err != nil {
			t.Fatalf("round %d: %v", round, err)
		}
		beats := int64(0)
		err := s.Beats(patient, 0, start+1<<40, func(b ecg.Beat) error {
			if b.At != start+beats*second {
				return fmt.Errorf("beat %d is missing", beats)
			}
			beats++
			return nil
		})
		if err != nil {
			t.Fatalf("round %d: %v", round, err)
		}
		if beats < acknowledged || beats > acknowledged+crashBatch || beats%crashBatch != 0 {
			t.Fatalf("round %d: %d beats stored, %d acknowledged, batches of %d", round, beats, acknowledged, crashBatch)
		}
		if state, err := s.State(patient); err != nil || string(state) != strconv.FormatInt(beats, 10) {
			t.Errorf("round %d: state = %q, %v, want %d", round, state, err, beats)
		}
		checkSums(t, s)
		s.edit(t)
	}
}

// runAndKill starts the writer, waits for its first flush and then for pause,
// kills it with SIGKILL and returns the last acknowledged number of beats.
func runAndKill(t *testing.T, env, path string, pause time.Duration) (acknowledged int64) {
	t.Helper()
	exe, err := os.Executable()
	must.OK(t, err)
	cmd := exec.Command(exe)
	cmd.Env = append(os.Environ(), env+"="+path)
	cmd.Stderr = os.Stderr
	out, err := cmd.StdoutPipe()
	must.OK(t, err)
	if err = cmd.Start(); errors.Is(err, syscall.ENOEXEC) {
		t.Skip("a test in an emulator cannot start itself")
	}
	must.OK(t, err)
	var timer *time.Timer
	lines := bufio.NewScanner(out)
	for lines.Scan() {
		if timer == nil {
			timer = time.AfterFunc(pause, func() { cmd.Process.Kill() })
		}
		if acknowledged, err = strconv.ParseInt(lines.Text(), 10, 64); err != nil {
			break // a line cut short by the kill: the one before counts
		}
	}
	if timer == nil {
		t.Fatal("the writer stored nothing")
	}
	cmd.Wait() // killed: the error says so
	return acknowledged
}

func checkSums(t *testing.T, s *file) {
	t.Helper()
	closed, err := s.ClosedThrough(patient)
	must.OK(t, err)
	if closed <= epoch0 {
		return
	}
	w := window(t, s, 0, closed)
	if want := uint64((closed - epoch0) * 300); w.N != want || w.S1 != 1000*want || w.M != want-1 {
		t.Errorf("prefix sums: N, S1, M = %d, %d, %d, want %d, %d, %d", w.N, w.S1, w.M, want, 1000*want, want-1)
	}
}
