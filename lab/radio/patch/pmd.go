package patch

import (
	"bytes"

	goble "github.com/go-ble/ble"
)

// Replies of Polar's measurement service (polarofficial/polar-ble-sdk,
// online_measurement.pdf): f0, opcode, type, status, more.
const (
	pmdOK        = 0
	pmdParameter = 5
	pmdAlready   = 6
	pmdMTUSmall  = 10
)

// pmdFeatures has bits for ECG and acceleration.
func pmdFeatures() []byte { return append([]byte{0x0f, 0x05}, make([]byte, 15)...) }

// pmd answers a command by an indication.
func (s *session) pmd(b []byte) {
	reply := func(r ...byte) {
		select {
		case s.replies <- append([]byte{0xf0}, r...):
		default: // the host does not read the replies
		}
	}
	switch {
	case bytes.Equal(b, []byte{1, 0}):
		reply(1, 0, pmdOK, 0, 0, 1, 0x82, 0, 1, 1, 0x0e, 0)
	case bytes.Equal(b, []byte{3, 0}):
		s.stopped.Store(true)
		reply(3, 0, pmdOK, 0)
	case s.patch.cfg.WrongStart:
		reply(2, 0, pmdParameter, 0)
	case len(b) > 1 && b[0] == 2 && b[1] == 0:
		s.pmdStart(b, reply)
	default:
		reply(append(b[:min(len(b), 2):2], pmdParameter)...)
	}
}

func (s *session) pmdStart(b []byte, reply func(...byte)) {
	switch {
	case s.isStarted():
		reply(2, 0, pmdAlready, 0)
	case string(b) != pmdStart:
		reply(2, 0, pmdParameter, 0)
	case s.conn.effective() < pmdMTU:
		reply(2, 0, pmdMTUSmall, 0)
	default:
		reply(2, 0, pmdOK, 0, 0)
		s.begin()
	}
}

func (s *session) isStarted() bool {
	select {
	case <-s.started:
		return true
	default:
		return false
	}
}

// indicate sends the replies.
func (s *session) indicate(_ goble.Request, n goble.Notifier) {
	for {
		r, ok := receive(s, n, s.replies)
		if !ok {
			return
		}
		if _, err := n.Write(r); err != nil {
			return
		}
	}
}
