package hcidev

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"statnet/test/must"
)

// chip is a controller whose behaviour depends on the seconds since the start of a test.
type chip struct {
	hangs       []int // each lasts until a reset
	busyUntil   int   // it answers no command before
	brokenUntil int   // a reset fails before
	down, taken bool

	began  time.Time
	events uint32
	resets []int
}

func (c *chip) second() int         { return int(time.Since(c.began) / time.Second) }
func (c *chip) String() string      { return "hci0" }
func (c *chip) info() (info, error) { return info{up: !c.down, events: c.events}, nil }

func (c *chip) ping() error {
	if c.taken {
		return errors.New("busy")
	}
	if c.second() >= c.busyUntil && (len(c.hangs) == 0 || c.second() < c.hangs[0]) {
		c.events++
	}
	return nil
}

func (c *chip) reset() error {
	c.resets = append(c.resets, c.second())
	if c.down = c.second() < c.brokenUntil; c.down {
		return errors.New("timed out")
	}
	c.hangs = c.hangs[min(1, len(c.hangs)):]
	c.events++
	return nil
}

func TestWatchdog(t *testing.T) {
	for name, tt := range map[string]struct {
		chip   chip
		resets []int
	}{
		"healthy":           {chip{}, nil},
		"busy for a while":  {chip{busyUntil: 12}, nil},
		"switched off":      {chip{hangs: []int{0}, down: true}, nil},
		"taken by raw HCI":  {chip{taken: true}, nil},
		"hangs twice":       {chip{hangs: []int{100, 202}}, []int{110, 212}},
		"hangs after reset": {chip{hangs: []int{0, 0, 0, 0}}, []int{14, 28, 48, 88}},
		"resets fail, and the backoff starts again later": {chip{hangs: []int{0, 3000, 3000}, brokenUntil: 900},
			[]int{14, 24, 44, 84, 164, 324, 624, 924, 3010, 3024}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), 24*time.Hour)
				defer cancel()
				tt.chip.began = time.Now()
				runWatchdog(ctx, slog.New(slog.DiscardHandler), func() []controller { return []controller{&tt.chip} })
				must.Equal(t, tt.chip.resets, tt.resets)
			})
		})
	}
}
