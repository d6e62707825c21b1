package wire

import (
	"context"
	"testing"

	"statnet/test/must"
)

// fakeMachines holds no file.
type fakeMachines struct{}

func (fakeMachines) HandMachineFile(context.Context, []byte, []byte) error { return nil }

func (fakeMachines) TakeMachineFile(context.Context, []byte) (file, callers []byte, err error) {
	return nil, nil, nil
}

func TestAMachineFileIsBounded(t *testing.T) {
	must.OK(t, checkPair([][]byte{make([]byte, MaxMachineFile-1), {1}}))
	must.Equal(t, Code(checkPair([][]byte{make([]byte, MaxMachineFile), {1}})), CodeTooLarge)
	must.Equal(t, Code(checkPair([][]byte{{1}})), CodeMalformed)
}
