package intake

import (
	"slices"
	"time"

	"statnet/ecg"
	"statnet/ecg/event"
	"statnet/ecg/strip"
)

const (
	// quietEpochs is how many epochs without beats precede a disconnection: the twelve that a
	// gateway commits to, and one in which an asystole that began with the last beat has ended.
	quietEpochs = 13

	// analysedAfter is how long after its end an epoch's events are certain to be known.
	analysedAfter = time.Minute

	// stateIdle is the state of a patch from the time at which it may be disconnected until it
	// delivers beats again.
	stateIdle = "idle: no heartbeat for over an hour; the patch may sleep until it is worn again"
)

// sleepTimer decides when a patch that streams without heartbeats is disconnected, so that it can
// fall asleep. The zero value is not usable. It belongs to the source's goroutine.
//
//	epoch   recorded │ 1 │ 2 │ … │ 12 │ 13 │ idle, and disconnected after an epoch without events
//
// Other nodes can see when a patch becomes idle, because its sealed state changes in size. That time
// follows from the last recorded epoch, which they know, and from the link. Events postpone only the
// disconnection, which the state of an idle patch does not show.
type sleepTimer struct {
	recorded   int64     // the newest epoch with a beat in a good signal, or that of the start
	recordedAt time.Time // when that beat came, by the monotonic clock
	connected  int64     // the epoch in which the link came up; 0 while it is down
	eventful   int64     // the newest epoch with an event
	idle       bool
}

func newSleepTimer(now time.Time) sleepTimer {
	return sleepTimer{recorded: epochAt(now), recordedAt: time.Now()}
}

func epochAt(t time.Time) int64 { return t.UnixMicro() / microsPerEpoch }

// observe updates the timer with the beats and traces of a batch.
func (s *sleepTimer) observe(beats []ecg.Beat, traces []strip.Trace) {
	for _, b := range beats {
		if b.Flags&(ecg.First|ecg.Quality) == 0 { // the store's rule for a recorded epoch
			s.recorded, s.recordedAt, s.idle = b.At/microsPerEpoch, time.Now(), false
		}
	}
	for _, t := range traces {
		if t.Found != nil && slices.ContainsFunc(t.Found.Events, func(e event.Event) bool { return !e.Kind.Unread() }) {
			s.eventful = t.Epoch
		}
	}
}

// shouldDisconnect reports whether the link is to be ended now, and sets idle. Each link lasts until
// one whole epoch of it is analysed. A step of the system clock does not shorten the hour.
func (s *sleepTimer) shouldDisconnect(now time.Time) bool {
	analysed := epochAt(now.Add(-analysedAfter)) - 1
	if s.connected == 0 || analysed <= s.connected || analysed < s.recorded+quietEpochs || time.Since(s.recordedAt) < time.Hour {
		return false
	}
	s.idle = true
	return s.eventful < analysed
}

// letSleep disconnects a patch whose profile has sleep_s, once its timer allows it.
func (r *reception) letSleep(beats []ecg.Beat, traces []strip.Trace) {
	if r.profile.Sleep == 0 {
		return
	}
	s, now := r.source, r.source.clock.Now()
	if !s.clock.Trusted() { // samples are dropped, so the lack of beats means nothing
		connected := r.sleep.connected != 0
		r.sleep = newSleepTimer(now)
		r.noteLink(connected)
	}
	r.sleep.observe(beats, traces)
	if r.sleep.shouldDisconnect(now) {
		r.noteLink(false)
		s.log.Info("patch is disconnected so that it can sleep: no heartbeat for over an hour")
		s.hub.letSleep(s.index)
	}
	s.updateStatus(func(st *LinkStatus) { st.Idle = r.sleep.idle })
}

// noteLink tells the sleep timer that the link has come up or gone down.
func (r *reception) noteLink(up bool) {
	if r.sleep.connected = 0; up {
		r.sleep.connected = epochAt(r.source.clock.Now())
	}
}
