package intake

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"testing"
	"time"

	"statnet/config"
	"statnet/store"
	"statnet/test/must"
	"statnet/test/testkit"
)

// BenchmarkAnHourOfECG gives the same samples to a stream and, as frames, to a Bluetooth patch.
func BenchmarkAnHourOfECG(b *testing.B) {
	clock := testClock{now: func() time.Time { return radioStart.Add(time.Hour) }}
	b.Run("bluetooth", func(b *testing.B) {
		frames, s := newHeart(b).until(3600*250/16), radioOf(b, "statnet-patch")
		for b.Loop() {
			r, err := s.newReception(sourceState{})
			must.OK(b, err)
			for i, f := range frames {
				s.clock = testClock{now: func() time.Time { return time.Unix(0, f.At.Unix) }}
				if err = r.handleFrame(f); err == nil && i%16 == 0 {
					err = r.flush(func(store.PatientBatch) error { return nil })
				}
				must.OK(b, err)
			}
		}
	})
	b.Run("stream", func(b *testing.B) {
		p := streamPatch(b, 250)
		testkit.Write(b, p.Source.File, textOf(ecgLines(b, 250, 16, 3600)))
		c, err := New(Config{Store: newMemory(), Clock: clock, Log: slog.New(slog.DiscardHandler)})
		must.OK(b, err)
		for b.Loop() {
			beats, s := 0, c.newStreamSource(p)
			run, err := s.resume(nil, func(batch store.PatientBatch) error { beats += len(batch.Beats); return nil })
			must.OK(b, err)
			must.OK(b, run.poll(b.Context(), 0))
			for range 3600 - 360 { // the batches of the other seconds, which a backlog does without
				must.OK(b, run.poll(b.Context(), 0))
			}
			run.reader.Close()
			must.Equal(b, beats > 3000, true)
		}
	})
}

// BenchmarkAStartBesideALog restarts a stream beside a log that it has read, and beside one in which it must search.
func BenchmarkAStartBesideALog(b *testing.B) {
	hour, clock := []byte(textOf(ecgLines(b, 250, 16, 3600))), testClock{}
	c, err := New(Config{Store: newMemory(), Clock: clock, Log: slog.New(slog.DiscardHandler)})
	must.OK(b, err)
	for _, size := range []int{0, 1 << 30} {
		p := streamPatch(b, 250)
		f, err := os.Create(p.Source.File)
		for written := 0; written < size && err == nil; written += len(hour) {
			_, err = f.Write(hour)
		}
		must.OK(b, errors.Join(err, f.Close()))
		unread := sourceState{Kind: config.SourceStream, Until: clock.Now().UnixMicro()}.bytes()
		start := func(state []byte) (stored []byte) {
			run, err := c.newStreamSource(p).resume(state, func(batch store.PatientBatch) error { stored = batch.State; return nil })
			must.OK(b, err)
			defer run.reader.Close()
			must.OK(b, run.poll(b.Context(), 0))
			return stored
		}
		for name, state := range map[string][]byte{"unread": unread, "read": start(unread)} {
			b.Run(fmt.Sprintf("%dMiB/%s", size>>20, name), func(b *testing.B) {
				for b.Loop() {
					b.ReportMetric(float64(testkit.PeakMemory(func() { start(state) }))/1e6, "peak-MB")
				}
			})
		}
	}
}
