package clock

import "time"

// reading is a time that another machine has read. The zero value is none.
type reading struct {
	time time.Time
	at   time.Time // when it arrived, with a monotonic reading
}

func (r reading) isKnown() bool { return !r.time.IsZero() }

// now returns what the other machine's clock reads by now.
func (r reading) now() time.Time { return r.time.Add(time.Since(r.at)) }

// agreesWith is false without a reading.
func (r reading) agreesWith(machine time.Time) bool {
	return r.isKnown() && machine.Sub(r.now()).Abs() < tolerance
}

// Observe records the time that a gateway's server has read just now. It serves only to check this
// machine's clock, and never changes [Clock.Now].
func (c *Clock) Observe(t time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.server = reading{t, time.Now()}
	c.observed = c.server
}

// observeCut records the time of a CUT that has been made just now.
func (c *Clock) observeCut(t time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.observed = reading{t, time.Now()}
}
