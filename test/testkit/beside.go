package testkit

import (
	"context"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// Patience ends a test that waits in vain. Nobody waits as long for what works, on any machine.
const Patience = 3 * time.Minute

// Within is a context that ends after d, or with the test. Where that end is only there for a test
// that waits in vain, d is Patience.
func Within(t testing.TB, d time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), d)
	t.Cleanup(cancel)
	return ctx
}

// At runs test in a synctest bubble whose clock shows start, so that code which reads the clock
// itself gets the same time in every run. The time must be after the year 2000 began.
func At(t *testing.T, start time.Time, test func(*testing.T)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(start))
		test(t)
	})
}

// Eventually asks until cond holds, for what happens in real time and tells nobody. A question
// that costs more is asked less often.
func Eventually(t testing.TB, what string, cond func() bool) {
	t.Helper()
	began := time.Now()
	for asked := began; !cond(); asked = time.Now() {
		if asked.Sub(began) > Patience {
			t.Fatalf("waited %v in vain: %s", Patience, what)
		}
		time.Sleep(min(2*time.Millisecond+4*time.Since(asked), 50*time.Millisecond))
	}
}

// Go calls run beside the test. stop cancels its context and returns what it returned, as often
// as it is called; the end of the test stops it, too.
func Go(t testing.TB, run func(context.Context) error) (stop func() error) {
	ctx, cancel := context.WithCancel(context.Background()) // t.Context ends before all cleanups
	done := make(chan error, 1)
	go func() { done <- run(ctx) }()
	stop = sync.OnceValue(func() error { cancel(); return <-done })
	t.Cleanup(func() { _ = stop() })
	return stop
}

// Run is Go for what must end without an error.
func Run(t testing.TB, run func(context.Context) error) (stop func()) {
	end := Go(t, run)
	stop = sync.OnceFunc(func() {
		if err := end(); err != nil {
			t.Errorf("what ran beside the test ended with %v, want nil", err)
		}
	})
	t.Cleanup(stop)
	return stop
}

// Log is text that a test reads while others write it. The zero value is empty.
type Log struct {
	mu   sync.Mutex
	text strings.Builder // guarded by mu
}

// Write implements io.Writer.
func (l *Log) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

// String is all that was written so far.
func (l *Log) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

// Count says how often text was written.
func (l *Log) Count(text string) int { return strings.Count(l.String(), text) }

// Logger writes lines of every level.
func (l *Log) Logger() *slog.Logger {
	return slog.New(slog.NewTextHandler(l, &slog.HandlerOptions{Level: slog.LevelDebug}))
}
