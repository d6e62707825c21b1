package hcidev

import (
	"context"
	"errors"
	"fmt"
	"time"
)

const (
	pollInterval = 2 * time.Second // the kernel's timeout of a command, so that pings do not queue up

	// hungAfter is shorter than the silence that ends a link, so that a gateway does not blame its patches.
	hungAfter = 6 * time.Second

	probeTimeout = 1500 * time.Millisecond
	probePoll    = 10 * time.Millisecond
)

// ErrHung reports a controller that answers no command.
var ErrHung = errors.New("the Bluetooth controller does not respond")

// monitor follows one controller.
type monitor struct {
	controller
	last   info
	pinged bool
	// unanswered is counted in polls, so a suspended or overloaded machine does not add to it.
	unanswered time.Duration
}

// poll must be called once per pollInterval. It pings a controller that has sent no event since the last call.
func (m *monitor) poll() {
	now, err := m.info()
	waited := m.pinged
	m.pinged = err == nil && now.up && now == m.last && m.ping() == nil
	if m.last = now; waited && m.pinged {
		m.unanswered += pollInterval
	} else {
		m.unanswered = 0
	}
}

// AwaitHang returns [ErrHung] when the controller has ignored commands for 6 s, or nil when ctx ends.
func (d Device) AwaitHang(ctx context.Context) error {
	for m := (monitor{controller: d}); sleep(ctx, pollInterval); {
		if m.poll(); m.unanswered >= hungAfter {
			return fmt.Errorf("%s: %w", d, ErrHung)
		}
	}
	return nil
}

// Probe returns [ErrHung] if the controller ignores one command. It returns nil if it cannot tell.
func (d Device) Probe(ctx context.Context) error {
	before, err := d.info()
	silent := err == nil && d.ping() == nil
	for waited := time.Duration(0); silent && sleep(ctx, probePoll); waited += probePoll {
		if waited >= probeTimeout {
			return fmt.Errorf("%s: %w", d, ErrHung)
		}
		now, err := d.info()
		silent = err == nil && (now == before || !now.up) // it is down during a reset
	}
	return nil
}

// sleep waits for d, and reports whether ctx is still active.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
	return ctx.Err() == nil
}
