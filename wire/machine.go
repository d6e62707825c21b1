package wire

import (
	"cmp"
	"context"

	"google.golang.org/grpc"

	"statnet/config"
	"statnet/crypto/pki"
	"statnet/wire/pb"
)

// Limits of the exchange of the machines' files.
const (
	MaxMachineFile = 1 << 20
	MaxHeldFiles   = 64 // of the issuer's machine, at one node
	maxMachineName = 16
)

// The methods by which machines hold each other's sealed keys.
var (
	machineHand = call[*pb.MachineFile, none]{declare("MachineService/Hand", pki.Roles, "hand the machine's file to", callTimeout, retry), checkMachineFile, nil}
	machineTake = call[*pb.TakeRequest, *pb.MachineFile]{declare("MachineService/Take", pki.Roles, "take a machine's file from", callTimeout, retry),
		func(r *pb.TakeRequest) error {
			return cmp.Or(checkMaxLen("machine", r.GetMachine(), maxMachineName), checkList("digest", r.GetHeld(), MaxHeldFiles, digestSize))
		}, checkMachineFile}
)

func checkMachineFile(f *pb.MachineFile) error {
	if f.GetId() != "" && !config.ValidID(f.GetId()) {
		return NewError(CodeMalformed, "%.80q is no id", f.GetId())
	}
	return cmp.Or(checkMaxLen("a machine's file", f.GetSealed(), MaxMachineFile), checkMaxLen("its list of keys", f.GetKeys(), MaxMachineFile))
}

// TakenFile is an issuer's answer to a node that offers to hold the files of the issuer's machine.
type TakenFile struct {
	ID     string // of the node whose file Sealed is; "" if the caller lacks none
	Sealed []byte

	Callers []byte // the digest of the caller's own file, if the issuer holds that
}

// MachineHandler is an issuer that holds the files of the other machines, and gives them those of its own. machine
// tells it whether the caller shares its disk.
type MachineHandler interface {
	// HandMachineFile stores the file of the caller's machine, and the list of the keys in it.
	HandMachineFile(ctx context.Context, machine string, sealed, keys []byte) error
	// TakeMachineFile returns a file of the issuer's machine whose digest is not among those that the caller holds.
	TakeMachineFile(ctx context.Context, machine string, held [][]byte) (TakenFile, error)
}

// RegisterMachines serves the exchange of the machines' files.
func (s *Server) RegisterMachines(h MachineHandler) { s.grpc.RegisterService(machineService(h), nil) }

func machineService(h MachineHandler) *grpc.ServiceDesc {
	hand := machineHand.serve(func(ctx context.Context, f *pb.MachineFile) (none, error) {
		return none{}, h.HandMachineFile(ctx, string(f.GetMachine()), f.GetSealed(), f.GetKeys())
	})
	take := machineTake.serve(func(ctx context.Context, r *pb.TakeRequest) (*pb.MachineFile, error) {
		f, err := h.TakeMachineFile(ctx, string(r.GetMachine()), r.GetHeld())
		return &pb.MachineFile{Id: f.ID, Sealed: f.Sealed, Callers: f.Callers}, err
	})
	return service("MachineService", []grpc.MethodDesc{hand, take})
}

// HandMachineFile implements [MachineHandler].
func (c *IssuerClient) HandMachineFile(ctx context.Context, machine string, sealed, keys []byte) error {
	_, err := machineHand.invoke(c.nameKey(ctx), c.node, &pb.MachineFile{Machine: []byte(machine), Sealed: sealed, Keys: keys})
	return err
}

// TakeMachineFile implements [MachineHandler].
func (c *IssuerClient) TakeMachineFile(ctx context.Context, machine string, held [][]byte) (TakenFile, error) {
	f, err := machineTake.invoke(c.nameKey(ctx), c.node, &pb.TakeRequest{Machine: []byte(machine), Held: held})
	return TakenFile{ID: f.GetId(), Sealed: f.GetSealed(), Callers: f.GetCallers()}, err
}
