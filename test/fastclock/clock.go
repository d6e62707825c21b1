//go:build linux && amd64

package fastclock

import (
	"context"
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

const (
	// speed is the clock's highest, in multiples of real time. At 150, Raft keeps electing leaders.
	speed = 95
	// lag is how long a process may be busy before the clock waits for it.
	lag = 200 * time.Millisecond
	// pastStep is the real time that a row of [page.past] covers.
	pastStep = 5 * time.Millisecond
	// sweepEvery is the number of steps after which the slots of ended processes are freed.
	sweepEvery = 1000
)

// page is the content of the clock's file. Times are in nanoseconds.
type page struct {
	skipped atomic.Int64
	shift   int64 // from the machine's date to the clock's, at the start
	speed   int64
	origin  int64 // the machine's date at the start
	_       [4]int64
	slots   [256]slot
	past    [1 << 22]atomic.Int64 // the time skipped, for every pastStep since origin
}

// slot is the state of one process.
type slot struct {
	pid  atomic.Int64 // 0 if the slot is free
	busy atomic.Int64 // since when, by the monotonic fast clock; 0 while the process waits
}

// Clock is the time of the programs that [Build] has made.
type Clock struct{ page *page }

// New creates the file [Path] for a clock that starts at the given time. It runs at the machine's
// speed until [Clock.Run] is called.
func New(start time.Time) (*Clock, error) {
	f, err := os.OpenFile(Path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	const size = unsafe.Sizeof(page{})
	if err := f.Truncate(int64(size)); err != nil {
		return nil, err
	}
	data, err := syscall.Mmap(int(f.Fd()), 0, int(size), syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED)
	if err != nil {
		return nil, fmt.Errorf("map %s: %w", Path, err)
	}
	p := (*page)(unsafe.Pointer(&data[0]))
	p.origin, p.speed = time.Now().UnixNano(), speed
	p.shift = start.UnixNano() - p.origin
	p.skipped.Store(1) // 0 marks a row of past that is not filled yet
	return &Clock{p}, nil
}

// Now returns the clock's time.
func (c *Clock) Now() time.Time {
	return time.Unix(0, time.Now().UnixNano()+c.page.skipped.Load()+c.page.shift)
}

// Jump advances the clock to t at once, as if all machines had been suspended.
func (c *Clock) Jump(t time.Time) { c.page.skipped.Add(int64(max(t.Sub(c.Now()), 0))) }

// Until returns when the clock has reached t.
func (c *Clock) Until(t time.Time) {
	for poll := time.Tick(10 * time.Millisecond); c.Now().Before(t); {
		<-poll
	}
}

// Run skips time until ctx is done. Stop it after the programs, which would otherwise end slowly.
func (c *Clock) Run(ctx context.Context) error {
	p, filled := c.page, int64(0)
	for step := 0; ctx.Err() == nil; step++ {
		// With the call's overhead this is a millisecond. An interrupted one only skips sooner.
		_ = syscall.Nanosleep(&syscall.Timespec{Nsec: 950e3}, nil)
		for ; filled <= (time.Now().UnixNano()-p.origin)/int64(pastStep); filled++ {
			if filled == int64(len(p.past)) {
				return fmt.Errorf("the fast clock has run for its limit of %v", time.Duration(filled)*pastStep)
			}
			p.past[filled].Store(p.skipped.Load())
		}
		if step%sweepEvery == 0 {
			p.freeEndedSlots()
		}
		isHeld, err := p.isHeld()
		if err != nil {
			return err
		}
		if !isHeld {
			p.skipped.Add((speed - 1) * int64(time.Millisecond))
		}
	}
	return nil
}

// isHeld reports whether a process has been busy for longer than lag.
func (p *page) isHeld() (bool, error) {
	var monotonic unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_MONOTONIC, &monotonic); err != nil {
		return false, fmt.Errorf("read the monotonic clock: %w", err)
	}
	now := monotonic.Nano() + p.skipped.Load()
	for i := range p.slots {
		s := &p.slots[i]
		if busy := s.busy.Load(); busy == 0 || now-busy <= int64(lag) {
			continue
		}
		if syscall.Kill(int(s.pid.Load()), 0) == nil {
			return true, nil
		}
		s.free()
	}
	return false, nil
}

// freeEndedSlots also finds the processes that no parent has waited for, which still take signals.
func (p *page) freeEndedSlots() {
	for i := range p.slots {
		pid := p.slots[i].pid.Load()
		if pid == 0 {
			continue
		}
		// The first thread is a zombie also while another one executes a new program.
		status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
		isZombie := strings.Contains(string(status), "State:\tZ") && strings.Contains(string(status), "Threads:\t1\n")
		if err != nil || isZombie {
			p.slots[i].free()
		}
	}
}

func (s *slot) free() {
	s.busy.Store(0)
	s.pid.Store(0)
}
