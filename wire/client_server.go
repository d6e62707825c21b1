package wire

import (
	"context"

	"statnet/wire/pb"
)

// ServerClient asks one server. Errors are *Error.
type ServerClient struct{ node }

// Deal hands over the seed of a sub-key set, which the caller has sealed since rules 6.
// It is never retried by itself.
func (c *ServerClient) Deal(ctx context.Context, epoch uint64, set uint16, seed []byte) error {
	_, err := serverDeal.ask(ctx, c.node, &pb.DealRequest{Epoch: epoch, Set: uint32(set), Seed: seed})
	return err
}

// Status asks how the node is.
func (n node) Status(ctx context.Context) (s NodeStatus, err error) {
	_, err = statusGet.ask(ctx, n, none{}, func(r *pb.StatusServiceGetResponse) (err error) {
		s, err = statusFromPB(n.path, r)
		return err
	})
	return s, err
}
