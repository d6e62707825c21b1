package notify

import (
	"context"
	"time"
)

const aliveEvery = 30 * time.Minute // ntfy.sh allows 250 messages a day

// aliveFailed is the sentence about a second URL that fails.
const aliveFailed = "The second URL cannot be reached, so nobody would learn that this watch has stopped. Tell the operator."

// outage is a run of failed calls of the second URL.
type outage struct {
	Since time.Time `json:"since"`
	Told  bool      `json:"told,omitempty"`
}

// ping tells the second URL that the watch works. Its service raises the alarm when the pings end.
func (w *watch) ping(ctx context.Context) {
	works := w.state.Worked && !w.unsaved && len(w.state.Pending) == 0
	if w.alive == nil || !works || !w.pings.isDue(w.now()) {
		return
	}
	err := w.alive.post(ctx, "", false)
	w.pings.record(w.now(), aliveEvery, err)
	switch {
	case ctx.Err() != nil:
		return
	case err == nil:
		w.state.AliveOutage = nil
	default:
		w.log.Error("the second URL was not told that the watch works", "again_in", w.pings.wait, "err", err)
		if w.state.AliveOutage == nil {
			w.state.AliveOutage = &outage{Since: w.now()}
		}
	}
	w.store()
}

// reportAliveOutage adds one notice when the second URL has failed for outageAfter. After a start it waits for a
// call of its own, because the URL may have been corrected.
func (w *watch) reportAliveOutage() {
	switch o := w.state.AliveOutage; {
	case w.alive == nil:
		w.state.AliveOutage = nil
	case o == nil, o.Told, w.pings.failures == 0:
	case hasPassed(outageAfter, o.Since, w.now()):
		o.Told = true
		w.enqueue(aliveFailed)
		w.store()
	}
}

// summariseAliveOutage returns the summary's sentence about the second URL, if it has one.
func (w *watch) summariseAliveOutage() []string {
	if o := w.state.AliveOutage; o != nil && w.alive != nil && hasPassed(outageAfter, o.Since, w.now()) {
		return []string{aliveFailed}
	}
	return nil
}
