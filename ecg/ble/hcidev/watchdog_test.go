package hcidev

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"regexp"
	"slices"
	"strings"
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
	refuses     []int // it refuses the supervision timeout at these seconds
	lacksUntil  int   // another process sets the supervision timeout then

	began    time.Time
	events   uint32
	resets   []int
	timeouts []int // when the supervision timeout was set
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

func (c *chip) lacksTimeout() bool { return len(c.timeouts) == 0 && c.second() < c.lacksUntil }

func (c *chip) setTimeout() error {
	if c.taken {
		return errUnavailable
	}
	if slices.Contains(c.refuses, c.second()) {
		return fmt.Errorf("refused at %d s", c.second())
	}
	c.timeouts = append(c.timeouts, c.second())
	return nil
}

func TestWatchdogKeepsTheSupervisionTimeout(t *testing.T) {
	for name, tt := range map[string]struct {
		chip     chip
		timeouts []int
		logged   []string
	}{
		"at once and at every poll":        {chip{}, []int{0, 2, 4, 6, 8}, nil},
		"before the adapter is on":         {chip{down: true}, []int{0, 2, 4, 6, 8}, nil},
		"a taken adapter is no failure":    {chip{taken: true}, nil, nil},
		"a lasting failure is logged once": {chip{refuses: []int{0, 2, 4, 6, 8}}, nil, []string{"refused at 0 s"}},
		"a new failure is logged again":    {chip{refuses: []int{0, 2, 6}}, []int{4, 8}, []string{"refused at 0 s", "refused at 6 s"}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), 9*time.Second)
				defer cancel()
				var log strings.Builder
				tt.chip.began = time.Now()
				runWatchdog(ctx, slog.New(slog.NewTextHandler(&log, nil)), func() []controller { return []controller{&tt.chip} })
				must.Equal(t, tt.chip.timeouts, tt.timeouts)
				must.Equal(t, strings.Count(log.String(), "\n"), len(tt.logged))
				must.Equal(t, regexp.MustCompile(`refused at \d+ s`).FindAllString(log.String(), -1), tt.logged)
			})
		})
	}
}

func TestWatchdog(t *testing.T) {
	for name, tt := range map[string]struct {
		chip   chip
		resets []int
	}{
		"healthy":           {chip{}, nil},
		"busy for a while":  {chip{busyUntil: 10}, nil},
		"switched off":      {chip{hangs: []int{0}, down: true}, nil},
		"taken by raw HCI":  {chip{taken: true}, nil},
		"hangs twice":       {chip{hangs: []int{102, 204}}, []int{112, 214}},
		"hangs after reset": {chip{hangs: []int{0, 0, 0, 0}}, []int{12, 26, 46, 86}},
		"resets fail, and the backoff starts again later": {chip{hangs: []int{0, 3002, 3002}, brokenUntil: 900},
			[]int{12, 22, 42, 82, 162, 322, 622, 922, 3012, 3026}},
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
