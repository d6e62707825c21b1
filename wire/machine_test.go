package wire

import (
	"context"
	"testing"

	"statnet/test/must"
	"statnet/wire/pb"
)

// fakeMachines holds no file.
type fakeMachines struct{}

func (fakeMachines) HandMachineFile(context.Context, string, []byte, []byte) error { return nil }

func (fakeMachines) TakeMachineFile(context.Context, string, [][]byte) (TakenFile, error) {
	return TakenFile{}, nil
}

func TestAMachineFileIsBoundedAndNamesNoPath(t *testing.T) {
	must.OK(t, checkMachineFile(&pb.MachineFile{Id: "op-a", Sealed: make([]byte, MaxMachineFile)}))
	must.Equal(t, Code(checkMachineFile(&pb.MachineFile{Sealed: make([]byte, MaxMachineFile+1)})), CodeTooLarge)
	must.Equal(t, Code(checkMachineFile(&pb.MachineFile{Id: "../node"})), CodeMalformed)
}
