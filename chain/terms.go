package chain

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"slices"
	"sync"
	"syscall"

	"github.com/hashicorp/raft"
)

// maxTermStep is how far ahead of the own term another verifier's may be. Raft
// takes any larger term, and after 2^64-1 comes 0: one request would end all
// elections for ever. With this bound it takes 2^32 requests, each on disk. A node
// that is further behind cannot catch up, which never happens among honest ones.
const maxTermStep = 1 << 32

var errAbsurdTerm = errors.New("absurd term")

// terms is raft's transport without absurd terms, neither in requests nor in the
// answers from which raft takes a term over. It names candidates by what the roster
// says of them: raft grants one vote a term to an address, and verifiers that listen
// on 0.0.0.0 would all give the same one.
type terms struct {
	*raft.NetworkTransport
	self    raft.ServerAddress // the roster's
	current func() uint64
	log     *slog.Logger
	calls   chan raft.RPC
	done    chan struct{}
	stop    sync.Once
	work    sync.WaitGroup
	beating sync.RWMutex // read-held while raft handles a heartbeat
}

func newTerms(t *raft.NetworkTransport, self raft.ServerAddress, current func() uint64, log *slog.Logger) *terms {
	s := &terms{NetworkTransport: t, self: self, current: current, log: log, calls: make(chan raft.RPC), done: make(chan struct{})}
	s.work.Go(s.filter)
	return s
}

// filter hands on what raft may see.
func (s *terms) filter() {
	for {
		select {
		case rpc := <-s.NetworkTransport.Consumer():
			if s.refused(rpc) {
				continue
			}
			select {
			case s.calls <- rpc:
			case <-s.done:
				return
			}
		case <-s.done:
			return
		}
	}
}

// refused answers a request that no honest verifier sends. In the others the sender's
// id stands for its address, whatever that says.
func (s *terms) refused(rpc raft.RPC) bool {
	var term uint64
	var err error
	switch c := rpc.Command.(type) {
	case *raft.AppendEntriesRequest:
		term, err, c.Addr = c.Term, checkEntries(c), c.ID
	case *raft.RequestVoteRequest:
		term, err, c.Addr = c.Term, checkSender(c.ID), c.ID
	case *raft.RequestPreVoteRequest:
		term, err, c.Addr = c.Term, checkSender(c.ID), c.ID
	case *raft.InstallSnapshotRequest:
		term, err, c.Addr = c.Term, checkConfiguration(c.Configuration), c.ID
	}
	switch {
	case s.absurd(term):
		err = errAbsurdTerm
	case err != nil:
		s.log.Error("raft message refused: no honest verifier sends it", "err", err)
	default:
		return false
	}
	rpc.Respond(nil, err)
	return true
}

// checkSender refuses a candidate without an id: raft would not ask whether it is a
// voter.
func checkSender(id []byte) error {
	if len(id) == 0 {
		return errors.New("a candidate without an id")
	}
	return nil
}

func (s *terms) absurd(term uint64) bool {
	own := s.current()
	if term < own || term-own <= maxTermStep {
		return false
	}
	s.log.Error("raft message refused: no honest verifier is in this term", "term", term, "own", own)
	return true
}

// LocalAddr implements raft.Transport.
func (s *terms) LocalAddr() raft.ServerAddress { return s.self }

// Consumer implements raft.Transport.
func (s *terms) Consumer() <-chan raft.RPC { return s.calls }

// SetHeartbeatHandler implements raft.Transport: heartbeats pass by Consumer. They are handled
// on their connection's goroutine, and may write a term. Raft does not wait for them; Close does.
func (s *terms) SetHeartbeatHandler(handle func(raft.RPC)) {
	s.NetworkTransport.SetHeartbeatHandler(func(rpc raft.RPC) {
		s.beating.RLock()
		defer s.beating.RUnlock()
		select {
		case <-s.done:
		default:
			if !s.refused(rpc) {
				handle(rpc)
			}
		}
	})
}

// overPool calls again while the connection was closed by the other side: raft
// keeps some of each peer that it may not have used for hours, and a vote that is
// lost with one costs an election. Behind the last of them a new one is dialled.
func overPool(call func() error) error {
	err := call()
	for range raftPool {
		if !wasClosed(err) {
			break
		}
		err = call()
	}
	return err
}

func wasClosed(err error) bool {
	gone := []error{io.EOF, io.ErrUnexpectedEOF, net.ErrClosed, syscall.ECONNRESET, syscall.EPIPE}
	return slices.ContainsFunc(gone, func(gone error) bool { return errors.Is(err, gone) })
}

// RequestVote implements raft.Transport.
func (s *terms) RequestVote(id raft.ServerID, target raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	err := overPool(func() error { return s.NetworkTransport.RequestVote(id, target, args, resp) })
	if err == nil && s.absurd(resp.Term) {
		return errAbsurdTerm
	}
	return err
}

// RequestPreVote implements raft.WithPreVote.
func (s *terms) RequestPreVote(id raft.ServerID, target raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	err := overPool(func() error { return s.NetworkTransport.RequestPreVote(id, target, args, resp) })
	if err == nil && s.absurd(resp.Term) {
		return errAbsurdTerm
	}
	return err
}

// Close implements raft.WithClose.
func (s *terms) Close() error {
	s.beating.Lock()
	s.stop.Do(func() { close(s.done) })
	s.beating.Unlock()
	err := s.NetworkTransport.Close()
	s.work.Wait()
	return err
}

// checkEntries refuses entries that raft would store and then panic over, at once
// or at every start: raft trusts whoever it takes for the leader. What a command
// says is the state machine's to judge.
func checkEntries(a *raft.AppendEntriesRequest) error {
	for i, e := range a.Entries {
		if e == nil {
			return fmt.Errorf("entry %d of %d is missing", i, len(a.Entries))
		}
		if want := a.PrevLogEntry + 1 + uint64(i); e.Index != want || e.Term > a.Term {
			return fmt.Errorf("entry %d of term %d, want entry %d of a term up to %d", e.Index, e.Term, want, a.Term)
		}
		switch e.Type {
		case raft.LogCommand, raft.LogNoop, raft.LogBarrier:
		case raft.LogConfiguration:
			if err := checkConfiguration(e.Data); err != nil {
				return fmt.Errorf("entry %d: %w", e.Index, err)
			}
		default: // the two types of raft's old protocol, too: they are not used here
			return fmt.Errorf("entry %d has type %d", e.Index, e.Type)
		}
	}
	return nil
}

// checkConfiguration refuses a list of voters that raft cannot read: its own
// decoder panics.
func checkConfiguration(data []byte) error {
	return withoutPanic(func() error {
		raft.DecodeConfiguration(data)
		return nil
	})
}
