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

// h10Extras are the services of a real H10 that a gateway has no use for. They
// make a discovery of everything take dozens of requests, as on the device.
func h10Extras() (services []*goble.Service) {
	for _, ids := range [][]string{
		{"181c", "2a99", "2a9a", "2a9f", "2a8a", "2a90", "2a80", "2a8c", "2a98", "2a8e", "2aa2"},
		{"6217ff4b-fb31-1140-ad5a-a45545d7ecf3", "6217ff4c-c8ec-b1fb-1380-3ad986708e2d", "6217ff4d-91bb-91d0-7e2a-7cd3bda8a1f3"},
		{"feee", "fb005c51" + pmdTail, "fb005c52" + pmdTail, "fb005c53" + pmdTail},
	} {
		service := goble.NewService(uuid(ids[0]))
		for _, id := range ids[1:] {
			service.NewCharacteristic(uuid(id)).HandleNotify(goble.NotifyHandlerFunc(func(goble.Request, goble.Notifier) {}))
		}
		services = append(services, service)
	}
	return services
}
