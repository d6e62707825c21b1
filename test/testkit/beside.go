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

// Patience is the timeout for a test that is stuck. It is longer than any
// correct behaviour takes on any machine.
const Patience = 3 * time.Minute

// Within returns a context that ends after d or with the test. Pass [Patience]
// if the timeout only guards against a hang.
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

// Eventually polls cond until it holds, for real-time events that send no
// notification. The slower cond is, the less often it is polled.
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

// Go calls run in a goroutine. stop cancels its context and returns its result,
// and may be called repeatedly. The end of the test also stops it.
func Go(t testing.TB, run func(context.Context) error) (stop func() error) {
	ctx, cancel := context.WithCancel(context.Background()) // t.Context ends before all cleanups
	done := make(chan error, 1)
	go func() { done <- run(ctx) }()
	stop = sync.OnceValue(func() error { cancel(); return <-done })
	t.Cleanup(func() { _ = stop() })
	return stop
}

// Run is like [Go], but fails the test if run returns an error.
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

// Log is a text buffer that is safe for concurrent use. The zero value is
// empty.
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

// String returns everything written so far.
func (l *Log) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

// Count returns the number of occurrences of text.
func (l *Log) Count(text string) int { return strings.Count(l.String(), text) }

// Logger returns a logger that writes all levels to l.
func (l *Log) Logger() *slog.Logger {
	return slog.New(slog.NewTextHandler(l, &slog.HandlerOptions{Level: slog.LevelDebug}))
}
