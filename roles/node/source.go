package node

import (
	"context"
	"errors"

	"statnet/chain/record"
	"statnet/wire"
)

// errReplaced means that a verifier has left and another one now has its address.
var errReplaced = errors.New("another verifier has taken its place")

// source is a verifier from which a follower reads. A follower watches every verifier that ever
// existed, and without this wrapper would keep dialling a replaced verifier's successor.
type source struct {
	*wire.VerifierClient
	node *Node
	id   string
}

func (n *Node) source(id string) source { return source{n.Dialer.Verifier(id), n, id} }

// Feed implements chain.Source.
func (s source) Feed(ctx context.Context, size uint64, got func(uint64, []byte) error) error {
	if s.isReplaced() {
		s.node.Dialer.SetAddress(s.Path(), "") // closes the connection, which would otherwise redial
		return errReplaced
	}
	return s.VerifierClient.Feed(ctx, size, got)
}

func (s source) isReplaced() bool {
	was := s.node.findVerifier(func(v record.GenesisVerifier) bool { return v.ID == s.id })
	if was == nil || s.node.Known(s.Path()) {
		return false
	}
	return s.node.findVerifier(func(v record.GenesisVerifier) bool { return v.Address == was.Address && v.ID != s.id }) != nil
}
