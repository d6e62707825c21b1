package patch

import (
	"bytes"
	"time"

	"statnet/lab/radio/ctl"
)

// securityTimeout is how long the Security Manager waits for an answer.
const securityTimeout = 30 * time.Second

// notSupported is Pairing Failed with the reason "pairing not supported".
var notSupported = []byte{0x05, 0x05}

// demandSecurity sends a Security Request and ends the link when the host refuses,
// or after the timeout. Pairing itself is not simulated.
func (p *Patch) demandSecurity(l *ctl.Link) {
	answers, err := l.RequestSecurity()
	if err != nil {
		return
	}
	select {
	case answer := <-answers:
		if bytes.Equal(answer, notSupported) {
			p.refusals.Add(1)
		}
	case <-time.After(securityTimeout):
	case <-l.Done():
	}
	l.Kill(ctl.ReasonSecurity)
}
