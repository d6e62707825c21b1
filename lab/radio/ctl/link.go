package ctl

import (
	"encoding/binary"
	"io"
	"net"
	"sync"
)

// Link is the peer's end of one connection. Read and Write carry whole ATT PDUs.
type Link struct {
	s      *session
	peer   Peer
	handle uint16

	in   chan []byte
	sigs chan []byte // signalling
	smp  chan []byte // commands of the Security Manager
	rest []byte      // of the PDU that is being put together; owned by session.run

	once sync.Once
	done chan struct{}
}

func newLink(s *session, p Peer) *Link {
	return &Link{s: s, peer: p, in: make(chan []byte, 64), sigs: make(chan []byte, 1), smp: make(chan []byte, 1), done: make(chan struct{})}
}

// Read returns the next ATT PDU from the host.
func (l *Link) Read(b []byte) (int, error) {
	select {
	case p := <-l.in:
		return copy(b, p), nil
	case <-l.done:
		return 0, io.EOF
	}
}

// Write sends an ATT PDU to the host.
func (l *Link) Write(pdu []byte) (int, error) { return len(pdu), l.send(cidATT, pdu) }

// Signal sends a signalling command to the host.
func (l *Link) Signal(command []byte) error { return l.send(cidSignal, command) }

// Signals delivers the host's signalling commands. It buffers one and drops
// further unread ones.
func (l *Link) Signals() <-chan []byte { return l.sigs }

// RequestSecurity sends a Security Request for bonding with Secure Connections, and
// returns the channel of the host's answers. An answer whose length field promises
// more bytes than follow never arrives.
func (l *Link) RequestSecurity() (<-chan []byte, error) {
	return l.smp, l.send(cidSecurity, []byte{0x0b, 0x09})
}

func (l *Link) send(channel uint16, b []byte) error {
	p := binary.LittleEndian.AppendUint16(nil, uint16(len(b)))
	p = binary.LittleEndian.AppendUint16(p, channel)
	return l.Inject(append(p, b...))
}

// Inject sends b as raw L2CAP data, in fragments, even if it is malformed or
// empty.
func (l *Link) Inject(b []byte) error {
	l.s.out.Lock()
	defer l.s.out.Unlock()
	for boundary := uint16(2); boundary == 2 || len(b) > 0; boundary = 1 {
		select {
		case <-l.done:
			return net.ErrClosed
		default:
		}
		n := min(len(b), maxFragment)
		p := binary.LittleEndian.AppendUint16([]byte{packetACL}, l.handle|boundary<<12)
		p = binary.LittleEndian.AppendUint16(p, uint16(n))
		if _, err := l.s.conn.Write(append(p, b[:n]...)); err != nil {
			return err
		}
		b = b[n:]
	}
	return nil
}

// Kill ends the connection with an HCI reason.
func (l *Link) Kill(reason byte) { l.s.drop(l, reason) }

// Close ends it as the peer does.
func (l *Link) Close() error {
	l.Kill(ReasonPeer)
	return nil
}

// Done returns a channel that is closed when the link ends.
func (l *Link) Done() <-chan struct{} { return l.done }

// end closes the link once, without an event to the host.
func (l *Link) end() {
	l.once.Do(func() {
		close(l.done)
		l.s.air.leave(l)
	})
}

// reassemble processes an ACL fragment from the host. boundary 1 continues a
// PDU.
func (l *Link) reassemble(boundary uint16, b []byte) {
	if boundary == 1 {
		b = append(l.rest, b...)
	}
	l.rest = nil
	if len(b) < 4 {
		return
	}
	n := 4 + int(binary.LittleEndian.Uint16(b))
	if len(b) < n {
		l.rest = append([]byte(nil), b...)
		return
	}
	pdu := append([]byte(nil), b[4:n]...)
	switch binary.LittleEndian.Uint16(b[2:]) {
	case cidATT:
		select {
		case l.in <- pdu:
		case <-l.done:
		}
	case cidSignal:
		select {
		case l.sigs <- pdu:
		default:
		}
	case cidSecurity:
		select {
		case l.smp <- pdu:
		default:
		}
	}
}
