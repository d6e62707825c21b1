package ctl

import "slices"

// Opcodes that have an answer of their own; the others succeed.
const (
	opDisconnect     = 0x0406
	opReadBuffers    = 0x1005
	opReadAddress    = 0x1009
	opReadRSSI       = 0x1405
	opLEReadBuffers  = 0x2002
	opLETxPower      = 0x2007
	opLEScanEnable   = 0x200c
	opLEConnect      = 0x200d
	opLECancel       = 0x200e
	opLEUpdate       = 0x2013
	opLELTKNegative  = 0x201b
	opSetEventMask   = 0x0c01
	opReset          = 0x0c03
	opLEHostSupport  = 0x0c6d
	opLESetEventMask = 0x2001
	opLEAdvParams    = 0x2006
	opLEScanParams   = 0x200b
)

// Known lists the opcodes that go-ble is known to send. Anything else in Counts
// means that the library, or our use of it, has changed.
var Known = []uint16{
	opDisconnect, opReadBuffers, opReadAddress, opReadRSSI, opLEReadBuffers, opLETxPower, opLEScanEnable, opLEConnect,
	opLECancel, opLEUpdate, opLELTKNegative, opSetEventMask, opReset, opLEHostSupport, opLESetEventMask, opLEAdvParams, opLEScanParams,
}

// handleCommand answers one HCI command.
func (s *session) handleCommand(op uint16, p []byte) {
	s.air.count(op)
	complete := func(b ...byte) { s.sendEvent(eventComplete, append([]byte{1, byte(op), byte(op >> 8)}, b...)...) }
	status := func(b byte) { s.sendEvent(eventStatus, b, 1, byte(op), byte(op>>8)) }
	handle := []byte{0, 0}
	copy(handle, p)
	switch op {
	case opReadAddress:
		complete(append([]byte{statusOK}, Adapter.wire()...)...)
	case opReadBuffers:
		complete(statusOK, maxFragment, 0, 0, 8, 0, 0, 0)
	case opLEReadBuffers:
		complete(statusOK, maxFragment, 0, 8) // go-ble uses one less: never 1
	case opLETxPower:
		complete(statusOK, 0)
	case opReadRSSI:
		complete(statusOK, handle[0], handle[1], 0xc4)
	case opLELTKNegative:
		complete(statusOK, handle[0], handle[1])
	case opLEScanEnable:
		complete(statusOK)
		s.setScanning(len(p) > 0 && p[0] == 1, len(p) > 1 && p[1] == 1)
	case opLEConnect:
		s.beginConnect(p, status)
	case opLECancel:
		s.cancelConnect(complete)
	case opDisconnect:
		s.disconnect(handle, status)
	case opLEUpdate:
		status(statusOK)
		s.updateParameters(p)
	default:
		complete(statusOK)
	}
}

// updateParameters confirms an LE Connection Update, whose parameters are the
// handle, minimum and maximum interval, latency and supervision timeout.
func (s *session) updateParameters(p []byte) {
	if len(p) < 10 {
		return
	}
	s.sendEvent(eventLE, append([]byte{3, statusOK}, slices.Concat(p[:2], p[4:10])...)...)
}

// setScanning starts or stops advertising reports.
func (s *session) setScanning(on, once bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.scan != nil {
		close(s.scan)
		s.scan = nil
	}
	if on {
		s.scan = make(chan struct{})
		go s.advertise(once, s.scan)
	}
}

// beginConnect starts a connection. Its event follows the command's status.
func (s *session) beginConnect(p []byte, status func(byte)) {
	s.mu.Lock()
	if len(p) < 12 || s.pending != nil {
		s.mu.Unlock()
		status(statusDisallowed)
		return
	}
	wanted := &pending{to: fromWire(p[6:12], p[5]), stopped: make(chan struct{})}
	s.pending = wanted
	s.mu.Unlock()
	status(statusOK)
	go s.connect(wanted)
}

// cancelConnect cancels the pending connection.
func (s *session) cancelConnect(complete func(...byte)) {
	s.mu.Lock()
	p := s.pending
	s.pending = nil
	s.mu.Unlock()
	if p == nil {
		complete(statusDisallowed)
		return
	}
	close(p.stopped)
	complete(statusOK)
	s.sendConnectionComplete(statusUnknownConn, 0, p.to)
}

// disconnect ends a link for the host.
func (s *session) disconnect(handle []byte, status func(byte)) {
	s.mu.Lock()
	l := s.links[uint16(handle[0])|uint16(handle[1])<<8]
	s.mu.Unlock()
	if l == nil {
		status(statusUnknownConn)
		return
	}
	status(statusOK)
	s.drop(l, ReasonHost)
}
