package consensus

import (
	"encoding/binary"
	"errors"
	"io"

	"github.com/hashicorp/raft"
)

var (
	errAbstains   = errors.New("this verifier is returning, and takes no part in elections yet")
	errFormerDisk = errors.New("one of the two verifiers runs on a disk that has been replaced")
)

// A Raft request names the incarnations of its sender and its receiver as the sender knows them,
// so that no request passes between a former disk and a verifier that knows of the return. They
// take the place of the sender's address, which every receiver overwrites: a zero byte, with which
// no address begins, and two numbers. Where neither verifier has returned, the address stays.
const stampSize = 1 + 8 + 8

// stamped returns the header of a request to verifier id.
func (n *Node) stamped(h raft.RPCHeader, id raft.ServerID) raft.RPCHeader {
	known := n.incarnations.Load()
	if from, to := known.Own, known.of(string(id)); from != 0 || to != 0 {
		h.Addr = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64([]byte{0}, from), to)
	}
	return h
}

// fence returns an error for a request that a return forbids.
func (n *Node) fence(request any) error {
	switch request.(type) {
	case *raft.RequestVoteRequest, *raft.RequestPreVoteRequest, *raft.TimeoutNowRequest:
		if n.abstains() {
			return errAbstains
		}
	}
	var from, to uint64
	h, known := request.(raft.WithRPCHeader).GetRPCHeader(), n.incarnations.Load() // the transport decodes no other type
	if len(h.Addr) == stampSize && h.Addr[0] == 0 {
		from, to = binary.BigEndian.Uint64(h.Addr[1:]), binary.BigEndian.Uint64(h.Addr[9:])
	}
	if from < known.of(string(h.ID)) || to > known.Own {
		return errFormerDisk
	}
	return nil
}

// stampingTransport stamps each request. It copies them, because Raft sends some to several peers.
type stampingTransport struct{ snapshotSender }

// AppendEntries implements raft.Transport.
func (s stampingTransport) AppendEntries(id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	own := *args
	own.RPCHeader = s.node.stamped(own.RPCHeader, id)
	return s.snapshotSender.AppendEntries(id, target, &own, resp)
}

// RequestVote implements raft.Transport.
func (s stampingTransport) RequestVote(id raft.ServerID, target raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	own := *args
	own.RPCHeader = s.node.stamped(own.RPCHeader, id)
	return s.snapshotSender.RequestVote(id, target, &own, resp)
}

// RequestPreVote implements raft.WithPreVote.
func (s stampingTransport) RequestPreVote(id raft.ServerID, target raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	own := *args
	own.RPCHeader = s.node.stamped(own.RPCHeader, id)
	return s.snapshotSender.RequestPreVote(id, target, &own, resp)
}

// InstallSnapshot implements raft.Transport.
func (s stampingTransport) InstallSnapshot(id raft.ServerID, target raft.ServerAddress, args *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	own := *args
	own.RPCHeader = s.node.stamped(own.RPCHeader, id)
	return s.snapshotSender.InstallSnapshot(id, target, &own, resp, data)
}

// TimeoutNow implements raft.Transport.
func (s stampingTransport) TimeoutNow(id raft.ServerID, target raft.ServerAddress, args *raft.TimeoutNowRequest, resp *raft.TimeoutNowResponse) error {
	return s.snapshotSender.TimeoutNow(id, target, &raft.TimeoutNowRequest{RPCHeader: s.node.stamped(args.RPCHeader, id)}, resp)
}
