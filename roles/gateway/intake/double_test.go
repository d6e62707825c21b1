package intake

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"statnet/config"
	"statnet/ecg"
	"statnet/store"
	"statnet/test/must"
	"statnet/test/testkit"
)

// pass advances the bubble's clock and lets every goroutine finish the work that is due.
func pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// memory is a Store and a Buffer in memory. Errors set in fail are returned by
// the method of that name.
type memory struct {
	mu      sync.Mutex
	calls   map[string]int // by method; guarded by mu, as are all fields
	pending []store.Batch
	beats   map[string][]ecg.Beat
	gaps    map[string][]store.Gap
	segs    map[string][]store.Segment
	state   map[string][]byte
	closed  map[string]int64 // epochs before it are closed
	erased  []string
	late    int // of Total
	fail    map[string]error
}

func newMemory() *memory {
	return &memory{calls: map[string]int{}, beats: map[string][]ecg.Beat{}, gaps: map[string][]store.Gap{}, segs: map[string][]store.Segment{},
		state: map[string][]byte{}, closed: map[string]int64{}, fail: map[string]error{}}
}

func (m *memory) call(name string) (unlock func(), err error) {
	m.mu.Lock()
	m.calls[name]++
	return m.mu.Unlock, m.fail[name]
}

func (m *memory) count(name string) int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.calls[name]
}

func (m *memory) Add(b store.Batch) error {
	unlock, err := m.call("Add")
	defer unlock()
	m.pending = append(m.pending, b)
	return err
}

func (m *memory) Flush() (store.Report, error) {
	unlock, err := m.call("Flush")
	defer unlock()
	if err != nil {
		return store.Report{}, err
	}
	for _, batch := range m.pending {
		for patient, b := range batch {
			m.beats[patient] = append(m.beats[patient], b.Beats...)
			m.gaps[patient] = append(m.gaps[patient], b.Gaps...)
			m.segs[patient] = append(m.segs[patient], b.Segments...)
			if b.State != nil {
				m.state[patient] = b.State
			}
			m.closed[patient] = max(m.closed[patient], (b.Until-microsPerSecond)/microsPerEpoch)
		}
	}
	m.pending = nil
	return store.Report{}, nil
}

func (m *memory) Total() store.Report {
	m.mu.Lock()
	defer m.mu.Unlock()
	return store.Report{Late: m.late}
}

func (m *memory) Run(ctx context.Context) error {
	<-ctx.Done()
	return ctx.Err()
}

func (m *memory) Forget(patient string) error {
	unlock, err := m.call("Forget")
	defer unlock()
	m.erased = append(m.erased, patient)
	delete(m.beats, patient)
	delete(m.gaps, patient)
	delete(m.segs, patient)
	delete(m.state, patient)
	delete(m.closed, patient)
	return err
}

func (m *memory) Patients() ([]string, error) {
	unlock, err := m.call("Patients")
	defer unlock()
	return slices.AppendSeq(slices.Clone(m.erased), maps.Keys(m.state)), err
}

func (m *memory) Absent(patient string) (a store.Absent, err error) {
	unlock, err := m.call("Absent")
	defer unlock()
	if slices.Contains(m.erased, patient) {
		a.Erased = 1
	}
	return a, err
}

func (m *memory) State(patient string) ([]byte, error) {
	unlock, err := m.call("State")
	defer unlock()
	return m.state[patient], err
}

func (m *memory) closedThrough(patient string) int64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.closed[patient]
}

// put commits batches at once.
func (m *memory) put(patient string) func(store.PatientBatch) error {
	return func(b store.PatientBatch) error {
		if err := m.Add(store.Batch{patient: b}); err != nil {
			return err
		}
		_, err := m.Flush()
		return err
	}
}

// testClock stands still unless now is set.
type testClock struct {
	now     func() time.Time
	unknown bool // whether it is right
}

func (c testClock) Trusted() bool { return !c.unknown }

func (c testClock) Now() time.Time {
	if c.now == nil {
		return time.Date(2026, 12, 26, 12, 0, 0, 0, time.UTC) // after every recording of these tests
	}
	return c.now()
}

// collectorOf collects into mem and logs into the buffer that it returns.
func collectorOf(t *testing.T, mem *memory, patches ...config.Patch) (*Collector, *testkit.Log) {
	t.Helper()
	logs := &testkit.Log{}
	c, err := New(Config{Patches: patches, Store: mem, Buffer: mem, Clock: testClock{}, Log: slog.New(slog.NewTextHandler(logs, nil))})
	must.OK(t, err)
	return c, logs
}
