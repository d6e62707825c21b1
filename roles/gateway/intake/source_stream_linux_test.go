package intake

import (
	"context"
	"log/slog"
	"os"
	"syscall"
	"testing"
	"time"

	"statnet/store"
	"statnet/test/must"
)

func TestAPipeOutlivesItsWriters(t *testing.T) {
	p, lines, now := streamPatch(t, 0), rrLines(4000), radioStart
	must.OK(t, syscall.Mkfifo(p.Source.File, 0o600))
	c, err := New(Config{Store: newMemory(), Clock: testClock{now: func() time.Time { return now }}, Log: slog.New(slog.DiscardHandler)})
	must.OK(t, err)
	beats, s := 0, c.newStreamSource(p)
	run, err := s.resume(nil, func(b store.PatientBatch) error { beats += len(b.Beats); return nil })
	must.OK(t, err)
	defer run.reader.Close()
	poll := func() { must.OK(t, run.poll(context.Background(), time.Hour)) } // until the writer has closed the pipe
	write := func(text string) { must.OK(t, os.WriteFile(p.Source.File, []byte(text), 0)); poll() }

	poll() // no writer has come yet
	now = radioStart.Add(10 * time.Second)
	write(textOf(lines[:10]) + lines[10].String()[:16])
	now = radioStart.Add(2 * time.Hour) // the gateway was held up, and the writer has more than the pipe holds
	write(textOf(lines[11:2500]))
	write(textOf(lines[2500:]))
	poll()
	must.Equal(t, beats, len(lines)-2)
	must.Contains(t, s.link.linkStatus().summary(), "1 line skipped")
}
