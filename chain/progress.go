package chain

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/internal/ledger"
)

const (
	// readStall is how long a read may deliver nothing before time limits count again. An
	// unresponsive source keeps the others waiting for two calls.
	readStall = 3 * ledger.CallTimeout

	reportEvery = 3 * time.Second        // between the log lines of a read
	leastWait   = 100 * time.Millisecond // between two looks at a time limit that stands still
)

// Progress tells how far a [Follower] has read.
type Progress struct {
	Read uint64 // leaves in the copy
	Of   uint64 // leaves that an honest verifier is known to have; at least Read
	// Ahead is the number of leaves that were checked in advance, because the verifiers have
	// changed. It is 0 except during that check.
	Ahead   uint64
	Stalled bool // leaves are missing, and no verifier delivers them
}

// IsBehind reports whether the copy is known to lack leaves.
func (p Progress) IsBehind() bool { return p.Read < p.Of }

// IsFarBehind reports whether the copy lacks more leaves than one call returns, which a ward logs in about a day.
func (p Progress) IsFarBehind() bool { return p.Of-p.Read > ledger.MaxEntries }

// meter measures how far, and for how long, a follower reads. It believes only sizes that a quorum has
// signed or f+1 sources claim, so a Byzantine source cannot keep a reader waiting with invented leaves.
type meter struct {
	mu       sync.Mutex
	read, of uint64
	fetched  uint64
	claims   map[int]uint64 // by source: the size of its newest note
	ahead    map[int]uint64 // by source: the furthest leaf that counted when it was read ahead

	spent    time.Duration // on reading, until since
	since    time.Time     // when the copy fell behind, or last advanced
	reported time.Time     // when it fell behind, or its progress was last reported
}

// newMeter returns the meter of a copy of size leaves.
func newMeter(size uint64) *meter {
	return &meter{read: size, of: size, claims: map[int]uint64{}, ahead: map[int]uint64{}}
}

// expect records that the ledger has at least size leaves.
func (m *meter) expect(size uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.raise(size)
}

// claim records the size of a source's note, which is not verified.
func (m *meter) claim(source int, size, faulty uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.claims[source] = size
	if sizes := slices.Sorted(maps.Values(m.claims)); uint64(len(sizes)) > faulty {
		m.raise(sizes[uint64(len(sizes))-1-faulty])
	}
}

func (m *meter) raise(size uint64) {
	if m.read >= m.of {
		m.since, m.reported = time.Now(), time.Now()
	}
	m.of = max(m.of, size)
}

// store records that the copy has grown to size leaves.
func (m *meter) store(size uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.advance(size - m.read)
	m.read, m.of = size, max(m.of, size)
}

// readAhead records unverified leaves of a source, up to index end. Each index counts once for each
// source, and only if the ledger is known to have it.
func (m *meter) readAhead(source int, end uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	from, to := max(m.ahead[source], m.read), min(end, m.of)
	if to > from {
		m.advance(to - from)
		m.ahead[source] = to
	}
}

func (m *meter) advance(leaves uint64) {
	m.fetched += leaves
	m.spent, m.since = m.spent+m.sinceAdvance(), time.Now()
}

// sinceAdvance returns the part of the time since m.since that counts as reading.
func (m *meter) sinceAdvance() time.Duration {
	if m.read >= m.of {
		return 0
	}
	return min(time.Since(m.since), readStall)
}

// readingTime returns the time that all reads have taken so far.
func (m *meter) readingTime() time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.spent + m.sinceAdvance()
}

// takeReport reports whether a log line is due, and then counts it as written.
func (m *meter) takeReport() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.read >= m.of || time.Since(m.reported) < reportEvery {
		return false
	}
	m.reported = time.Now()
	return true
}

// Progress returns how far the Follower has read.
func (f *Follower) Progress() Progress {
	m := f.meter
	m.mu.Lock()
	defer m.mu.Unlock()
	p := Progress{Read: m.read, Of: m.of, Stalled: m.sinceAdvance() == readStall}
	for _, end := range m.ahead {
		if end > m.read && end < m.of {
			p.Ahead = max(p.Ahead, end)
		}
	}
	return p
}

// Fetched returns the number of leaves that the Follower has received from verifiers, including
// those that it has only read ahead. A Byzantine verifier can add at most the ledger's true size.
func (f *Follower) Fetched() uint64 {
	f.meter.mu.Lock()
	defer f.meter.mu.Unlock()
	return f.meter.fetched
}

// reportProgress logs how far a long read has come, if that is due.
func (f *Follower) reportProgress() {
	if !f.meter.takeReport() {
		return
	}
	if p := f.Progress(); p.Ahead > 0 {
		f.log.Info("checking the ledger for changes of verifiers", "records", p.Ahead, "of", p.Of)
	} else {
		f.log.Info("reading the ledger", "records", p.Read, "of", p.Of)
	}
}

// Stopwatch returns a function that tells the time since the call, without the time for which the
// Follower was reading leaves that it lacked. Time limits use it, so that they hold for a ledger of any length.
func (f *Follower) Stopwatch() (elapsed func() time.Duration) {
	began, read := time.Now(), f.meter.readingTime()
	return func() time.Duration { return time.Since(began) - (f.meter.readingTime() - read) }
}

// UntilWithin is like [Follower.Until], but returns [context.DeadlineExceeded] once limit has passed
// on a [Follower.Stopwatch].
func (f *Follower) UntilWithin(ctx context.Context, limit time.Duration, cond func(*fsm.State) bool) error {
	elapsed := f.Stopwatch()
	for left := limit; ; left = max(limit-elapsed(), leastWait) {
		wait, cancel := context.WithTimeout(ctx, left)
		err := f.Until(wait, cond)
		cancel()
		if ctx.Err() != nil || !errors.Is(err, context.DeadlineExceeded) || elapsed() >= limit {
			return err
		}
	}
}
