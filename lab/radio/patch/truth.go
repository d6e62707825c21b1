package patch

import (
	"sort"
	"time"
)

// memory is a signal that remembers its intervals, and the frames that were sent:
// tests and demonstrations compare them with what the gateway stored.
type memory struct {
	Signal
	all  []Interval // rising
	sent []span     // rising; no frame is missing inside one
}

// span is the frames [from, to).
type span struct{ from, to int64 }

// Intervals implements Signal.
func (m *memory) Intervals() []Interval {
	ended := m.Signal.Intervals()
	m.all = append(m.all, ended...)
	return ended
}

// recordSent records that frame k was sent.
func (p *Patch) recordSent(k int64) {
	if p.memory == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if n := len(p.memory.sent); n > 0 {
		last := &p.memory.sent[n-1]
		if k < last.to {
			return // again, after a reconnection
		}
		if k == last.to {
			last.to++
			return
		}
	}
	p.memory.sent = append(p.memory.sent, span{k, k + 1})
}

// SentIntervals returns the true intervals of which both beats were sent, in unbroken
// streams, and whose second beat was in [from, to), in nanoseconds; and how many
// streams there have been so far. It is empty without Config.Remember.
func (p *Patch) SentIntervals(from, to time.Time) (rr []int64, streams int) {
	if p.memory == nil {
		return nil, 0
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	all := p.memory.all
	first := sort.Search(len(all), func(i int) bool { return all[i].At >= int64(from.Sub(p.start)) })
	for _, i := range all[first:] {
		if i.At >= int64(to.Sub(p.start)) {
			break
		}
		if p.inOne(i.At-i.RR, i.At) {
			rr = append(rr, i.RR)
		}
	}
	return rr, len(p.memory.sent)
}

// First returns when the first frame was sent; ok is false before that, and
// without Config.Remember.
func (p *Patch) First() (at time.Time, ok bool) {
	if p.memory == nil {
		return at, false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.memory.sent) == 0 {
		return at, false
	}
	return p.due(p.memory.sent[0].from), true
}

// inOne reports whether the samples taken from a to b were sent in one stream.
func (p *Patch) inOne(a, b int64) bool {
	for _, s := range p.memory.sent {
		n := int64(p.kind.samples)
		if sampleNs(s.from*n, p.kind.rateMilliHz) <= a && b < sampleNs(s.to*n, p.kind.rateMilliHz) {
			return true
		}
	}
	return false
}
