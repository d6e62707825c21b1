package intake

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"statnet/config"
	"statnet/ecg"
	"statnet/ecg/synth"
	"statnet/test/must"
	"statnet/test/testkit"
)

// written is a line of a stream: its values, and the time that it states in seconds after radioStart.
type written struct {
	at     float64
	values string
}

func (w written) String() string {
	return fmt.Sprintf("%.3f%s\n", float64(radioStart.Unix())+w.at, w.values)
}

// ecgLines returns a synthetic heart in lines of n samples.
func ecgLines(t testing.TB, rateHz, n, seconds int) (lines []written) {
	gen, err := synth.New(synth.Config{RateMilliHz: int64(rateHz) * 1000, Seed: 7})
	must.OK(t, err)
	for end := n; end <= rateHz*seconds; end += n {
		var b strings.Builder
		for range n {
			fmt.Fprint(&b, " ", gen.Next())
		}
		lines = append(lines, written{float64(end) / float64(rateHz), b.String()})
	}
	return lines
}

// rrLines returns a line for each beat. Their intervals differ, so that one that is misplaced shows.
func rrLines(seconds int) (lines []written) {
	for i, ms := 0, 0; ms < seconds*1000; i++ {
		rr := 760 + i%80
		ms += rr
		lines = append(lines, written{float64(ms) / 1000, fmt.Sprint(" ", rr)})
	}
	return lines
}

func textOf(lines []written) string {
	var b strings.Builder
	for _, l := range lines {
		b.WriteString(l.String())
	}
	return b.String()
}

// bedside is a gateway that follows one file, in a bubble whose time begins at radioStart.
type bedside struct {
	t     *testing.T
	patch config.Patch
	mem   *memory
	clock Clock
	c     *Collector
	stop  func() error
}

func streamPatch(t testing.TB, rateHz int) config.Patch {
	return config.Patch{ID: "bed-1", Patient: patient,
		Source: config.Source{Kind: config.SourceStream, RateHz: rateHz, File: filepath.Join(testkit.PrivateDir(t), "log"), Delay: config.Duration(2 * time.Second)}}
}

func atBedside(t *testing.T, rateHz int, test func(*testing.T, *bedside)) {
	t.Helper()
	testkit.At(t, radioStart, func(t *testing.T) {
		test(t, &bedside{t: t, patch: streamPatch(t, rateHz), mem: newMemory(), clock: testClock{now: time.Now}})
	})
}

func (b *bedside) start(others ...config.Patch) {
	var err error
	b.c, err = New(Config{Patches: append([]config.Patch{b.patch}, others...), Store: b.mem, Buffer: b.mem, Clock: b.clock, Log: slog.New(slog.DiscardHandler)})
	must.OK(b.t, err)
	b.stop = testkit.Go(b.t, b.c.Run)
	b.wait(0)
}

// wait lets time pass.
func (b *bedside) wait(seconds float64) { pass(time.Duration(seconds * float64(time.Second))) }

func (b *bedside) waitUntil(at float64) { b.wait(at - time.Since(radioStart).Seconds()) }

func (b *bedside) write(text string) {
	f, err := os.OpenFile(b.patch.Source.File, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	must.OK(b.t, err)
	defer f.Close()
	_, err = f.WriteString(text)
	must.OK(b.t, err)
}

// play writes each line at its time, or at once if that has passed.
func (b *bedside) play(lines []written) {
	for _, l := range lines {
		b.waitUntil(l.at)
		b.write(l.String())
	}
}

// kill ends the gateway without its last batches.
func (b *bedside) kill() {
	lost := newMemory()
	b.mem.mu.Lock()
	lost.beats, lost.state, lost.gaps, lost.segs, lost.closed = b.mem.beats, b.mem.state, b.mem.gaps, b.mem.segs, b.mem.closed
	b.mem.fail["Flush"] = context.Canceled
	b.mem.mu.Unlock()
	_ = b.stop()
	b.mem = lost
}

func (b *bedside) state() string { return b.c.Status().Patches[0].Summary() }

// finish waits for the lines that are held, stops the gateway, and returns the patient's beats and the state of her patch.
func (b *bedside) finish() (beats []ecg.Beat, state string) {
	b.wait(35)
	state = b.state()
	must.Is(b.t, b.stop(), context.Canceled)
	return b.mem.beats[b.patch.Patient], state
}

func intervalsIn(beats []ecg.Beat) (rr []int32) {
	for _, b := range beats {
		if b.RR != 0 {
			rr = append(rr, b.RR)
		}
	}
	return rr
}

// backlogOf returns the beats that a new stream finds in a file.
func backlogOf(t *testing.T, rateHz int, text string) (beats []ecg.Beat, state string) {
	t.Helper()
	atBedside(t, rateHz, func(_ *testing.T, b *bedside) {
		b.write(text)
		b.waitUntil(3600)
		b.start()
		<-b.c.CaughtUp()
		beats, state = b.finish()
	})
	return beats, state
}
