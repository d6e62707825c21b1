package wire

import (
	"context"

	"statnet/wire/pb"
)

// ServerClient calls one server. Its errors are of type [*Error].
type ServerClient struct{ node }

// Deal sends the seed of a sub-key set. The caller
// encrypts it to the recipient. The call is never retried automatically.
func (c *ServerClient) Deal(ctx context.Context, epoch uint64, set uint16, seed []byte) error {
	_, err := serverDeal.invoke(ctx, c.node, &pb.DealRequest{Epoch: epoch, Set: uint32(set), Seed: seed})
	return err
}

// Status returns the node's status.
func (n node) Status(ctx context.Context) (s NodeStatus, err error) {
	_, err = statusGet.invoke(ctx, n, none{}, func(r *pb.StatusServiceGetResponse) (err error) {
		s, err = statusFromPB(n.path, r)
		return err
	})
	return s, err
}
