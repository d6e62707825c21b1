package wire

import (
	"context"
	"slices"

	"google.golang.org/grpc"

	"statnet/crypto/pki"
)

// MaxMachineFile bounds the file in which a machine's keys are sealed.
const MaxMachineFile = 1 << 20

// The methods by which machines hold each other's sealed keys. Any member may call them.
var (
	machineHand = call[[][]byte, none]{declare("MachineService/Hand", pki.Roles, "hand the machine's file to", callTimeout, retry), checkPair, nil}
	machineTake = call[[]byte, [][]byte]{declare("MachineService/Take", pki.Roles, "take the machine's file of", callTimeout, retry), upTo("digest", digestSize), checkPair}
)

func checkPair(parts [][]byte) error {
	if len(parts) != 2 {
		return NewError(CodeMalformed, "%d parts, want 2", len(parts))
	}
	return checkMaxLen("a machine's file", slices.Concat(parts...), MaxMachineFile)
}

// MachineHandler is an issuer that holds the files of the other machines, and gives them its own.
type MachineHandler interface {
	// HandMachineFile stores the file of the caller's machine, and the list of the keys in it.
	HandMachineFile(ctx context.Context, file, keys []byte) error
	// TakeMachineFile returns the issuer's own file, unless the caller holds the one with that digest. It also returns
	// the digest of the caller's file, if the issuer holds one.
	TakeMachineFile(ctx context.Context, held []byte) (file, callers []byte, err error)
}

// RegisterMachines serves the exchange of the machines' files.
func (s *Server) RegisterMachines(h MachineHandler) { s.grpc.RegisterService(machineService(h), nil) }

func machineService(h MachineHandler) *grpc.ServiceDesc {
	hand := machineHand.serve(func(ctx context.Context, parts [][]byte) (none, error) {
		return none{}, h.HandMachineFile(ctx, parts[0], parts[1])
	})
	take := machineTake.serve(func(ctx context.Context, held []byte) ([][]byte, error) {
		file, callers, err := h.TakeMachineFile(ctx, held)
		return [][]byte{file, callers}, err
	})
	return service("MachineService", []grpc.MethodDesc{hand, take})
}

// HandMachineFile implements [MachineHandler].
func (c *IssuerClient) HandMachineFile(ctx context.Context, file, keys []byte) error {
	_, err := machineHand.invoke(c.nameKey(ctx), c.node, [][]byte{file, keys})
	return err
}

// TakeMachineFile implements [MachineHandler].
func (c *IssuerClient) TakeMachineFile(ctx context.Context, held []byte) (file, callers []byte, err error) {
	parts, err := machineTake.invoke(c.nameKey(ctx), c.node, held)
	if err != nil {
		return nil, nil, err
	}
	return parts[0], parts[1], nil
}
