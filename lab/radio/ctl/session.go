package ctl

import (
	"encoding/binary"
	"io"
	"sync"
	"time"
)

// session is one opened adapter. A lost session loses its links.
type session struct {
	air  *Air
	conn io.ReadWriteCloser
	done chan struct{} // closed at the end

	out sync.Mutex // one packet, or all fragments of one PDU, at a time

	mu      sync.Mutex
	links   map[uint16]*Link
	next    uint16   // handle
	pending *pending // connection that is being made
	scan    chan struct{}
}

// pending is a connection attempt in progress.
type pending struct {
	to      Address
	stopped chan struct{}
}

func newSession(a *Air, conn io.ReadWriteCloser) *session {
	return &session{air: a, conn: conn, done: make(chan struct{}), links: map[uint16]*Link{}, next: 0x40}
}

// run answers the host until its socket ends.
func (s *session) run() {
	buf := make([]byte, 4096)
	for {
		n, err := s.conn.Read(buf)
		if n == 0 || err != nil {
			break
		}
		s.handlePacket(buf[:n])
	}
	close(s.done)
	_ = s.conn.Close()
	s.mu.Lock()
	links := s.links
	s.links = nil
	s.mu.Unlock()
	for _, l := range links {
		l.end()
	}
}

// handlePacket processes one packet from the host. It drops truncated packets,
// since the host is the program under test.
func (s *session) handlePacket(p []byte) {
	switch {
	case p[0] == packetCommand && len(p) >= 4:
		s.handleCommand(binary.LittleEndian.Uint16(p[1:]), p[4:])
	case p[0] == packetACL && len(p) >= 5:
		handle := binary.LittleEndian.Uint16(p[1:])
		s.mu.Lock()
		l := s.links[handle&0x0fff]
		s.mu.Unlock()
		s.sendEvent(eventCredits, 1, byte(handle), byte(handle>>8)&0x0f, 1, 0)
		if l != nil {
			l.reassemble(handle>>12&3, p[5:])
		}
	}
}

// sendEvent sends one HCI event to the host.
func (s *session) sendEvent(code byte, body ...byte) {
	s.out.Lock()
	defer s.out.Unlock()
	_, _ = s.conn.Write(append([]byte{packetEvent, code, byte(len(body))}, body...))
}

// connect works on a pending connection. One to a free peer completes at once.
func (s *session) connect(p *pending) {
	for {
		l, failed, wait := s.air.join(s, p.to)
		if l != nil || failed {
			s.finishConnect(p, l)
			return
		}
		select {
		case <-wait:
		case <-p.stopped:
			return
		case <-s.done:
			return
		}
	}
}

// finishConnect reports to the host how its connection went, unless the host has
// cancelled it.
func (s *session) finishConnect(p *pending, l *Link) {
	s.mu.Lock()
	mine := s.pending == p && s.links != nil
	if mine {
		s.pending = nil
		if l != nil {
			l.handle = s.next
			s.next = s.next%0x0eff + 1
			s.links[l.handle] = l
		}
	}
	s.mu.Unlock()
	switch {
	case !mine && l != nil:
		l.end()
	case !mine:
	case l == nil:
		s.sendConnectionComplete(statusNotConnected, 0, p.to)
	default:
		s.sendConnectionComplete(statusOK, l.handle, p.to)
		go l.peer.Accept(l)
	}
}

// sendConnectionComplete sends LE Connection Complete, with role central and
// interval 0x18.
func (s *session) sendConnectionComplete(status byte, handle uint16, to Address) {
	b := append([]byte{1, status, byte(handle), byte(handle >> 8), 0, to.kind()}, to.wire()...)
	s.sendEvent(eventLE, append(b, 0x18, 0, 0, 0, 0x48, 0, 0)...)
}

// drop ends a link and reports the reason to the host; later calls do nothing.
func (s *session) drop(l *Link, reason byte) {
	s.mu.Lock()
	known := s.links[l.handle] == l
	if known {
		delete(s.links, l.handle)
	}
	s.mu.Unlock()
	if known {
		l.end() // first, so that nothing follows the event
		s.sendEvent(eventDisconnected, statusOK, byte(l.handle), byte(l.handle>>8), reason)
	}
}

// advertise reports every free peer each 20 ms until stop, each only once if
// once.
func (s *session) advertise(once bool, stop <-chan struct{}) {
	t := time.NewTicker(20 * time.Millisecond)
	defer t.Stop()
	seen := map[Address]bool{}
	for {
		for _, p := range s.air.advertising() {
			if once && seen[p.Address()] {
				continue
			}
			seen[p.Address()] = true
			data, response := p.Advertise()
			s.sendReport(0, p.Address(), data)
			s.sendReport(4, p.Address(), response)
		}
		select {
		case <-t.C:
		case <-stop:
			return
		case <-s.done:
			return
		}
	}
}

func (s *session) sendReport(kind byte, from Address, data []byte) {
	b := append([]byte{2, 1, kind, from.kind()}, from.wire()...)
	b = append(append(b, byte(len(data))), data...)
	s.sendEvent(eventLE, append(b, 0xc4)...)
}
