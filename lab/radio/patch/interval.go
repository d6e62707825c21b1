package patch

import (
	"time"

	"statnet/lab/radio/ctl"
)

// A Polar strap asks for a longer connection interval after a while, 312.5 to 500 ms
// with 6 s of supervision, and leaves a host that refuses.
const (
	askAfter  = 30 * time.Second
	answerFor = 30 * time.Second
)

// updateRequest is L2CAP's connection parameter update: code, identifier, length;
// least and greatest interval in 1.25 ms, latency, supervision in 10 ms.
var updateRequest = []byte{0x12, 1, 8, 0, 250, 0, 0x90, 1, 0, 0, 0x58, 2}

// requestSlowerInterval sends that request once, and closes the link unless the
// host accepts it.
func requestSlowerInterval(l *ctl.Link) {
	select {
	case <-time.After(askAfter):
	case <-l.Done():
		return
	}
	if l.Signal(updateRequest) != nil {
		return
	}
	select {
	case a := <-l.Signals():
		if accepted := len(a) == 6 && a[0] == 0x13 && a[4] == 0 && a[5] == 0; accepted {
			return
		}
	case <-time.After(answerFor):
	case <-l.Done():
		return
	}
	_ = l.Close()
}
