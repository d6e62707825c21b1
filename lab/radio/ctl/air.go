package ctl

import (
	"io"
	"maps"
	"sync"
)

// Air is the simulated medium that adapters and peers share. Create it with
// [NewAir].
type Air struct {
	mu       sync.Mutex
	peers    []Peer
	links    map[Address]*Link // connections that are up
	adapters map[*session]bool // sessions that run
	opened   int
	failing  bool // connections fail with status 0x3e
	failed   int
	opcodes  map[uint16]int
	changed  chan struct{} // closed and replaced when a peer may have become free
}

// NewAir returns air without peers.
func NewAir() *Air {
	return &Air{links: map[Address]*Link{}, adapters: map[*session]bool{}, opcodes: map[uint16]int{}, changed: make(chan struct{})}
}

// Add lets a peer advertise.
func (a *Air) Add(p Peer) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.peers = append(a.peers, p)
	a.wakeWaiting()
}

// wakeWaiting wakes the pending connection attempts. The caller holds a.mu.
func (a *Air) wakeWaiting() {
	close(a.changed)
	a.changed = make(chan struct{})
}

// Serve emulates an adapter on conn until conn ends, and then closes it.
func (a *Air) Serve(conn io.ReadWriteCloser) {
	s := newSession(a, conn)
	a.mu.Lock()
	a.adapters[s] = true
	a.opened++
	a.mu.Unlock()
	s.run()
	a.mu.Lock()
	delete(a.adapters, s)
	a.mu.Unlock()
}

// Unplug ends every session as if the adapter were pulled out. The next socket
// finds an adapter again.
func (a *Air) Unplug() {
	a.mu.Lock()
	defer a.mu.Unlock()
	for s := range a.adapters {
		_ = s.conn.Close()
	}
}

// FailConnections makes every connection fail with status 0x3e while on.
func (a *Air) FailConnections(on bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.failing = on
	a.wakeWaiting()
}

// Link returns the connection to a peer, nil if there is none.
func (a *Air) Link(to Address) *Link {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.links[to]
}

// Counts holds the totals of an Air's activity.
type Counts struct {
	Sessions int            // adapter sessions opened
	Failed   int            // connections that FailConnections made fail
	Opcodes  map[uint16]int // commands received
}

// Counts returns a copy.
func (a *Air) Counts() Counts {
	a.mu.Lock()
	defer a.mu.Unlock()
	return Counts{a.opened, a.failed, maps.Clone(a.opcodes)}
}

// join tries to connect to a peer. It returns a link, a failure, or a channel
// that is closed when another attempt may succeed.
func (a *Air) join(s *session, to Address) (l *Link, failed bool, wait <-chan struct{}) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.failing {
		a.failed++
		return nil, true, nil
	}
	for _, p := range a.peers {
		if p.Address() == to && a.links[to] == nil {
			l := newLink(s, p)
			a.links[to] = l
			return l, false, nil
		}
	}
	return nil, false, a.changed
}

// leave removes a link, so that its peer advertises again.
func (a *Air) leave(l *Link) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.links[l.peer.Address()] == l {
		delete(a.links, l.peer.Address())
		a.wakeWaiting()
	}
}

// advertising lists the peers that are not connected.
func (a *Air) advertising() (free []Peer) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, p := range a.peers {
		if a.links[p.Address()] == nil {
			free = append(free, p)
		}
	}
	return free
}

func (a *Air) count(opcode uint16) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.opcodes[opcode]++
}
