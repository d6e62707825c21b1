package node_test

import (
	"bytes"
	"context"
	"fmt"
	"sync/atomic"
	"testing"

	"statnet/config"
	"statnet/roles/node/backup"
	"statnet/roles/operator/provision"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/test/wardtest"
	"statnet/wire"
)

// floodingIssuer has the file of a further node at every call.
type floodingIssuer struct {
	wire.MachineHandler
	sealed []byte
	calls  atomic.Int32
}

func (i *floodingIssuer) TakeMachineFile(context.Context, string, [][]byte) (wire.TakenFile, error) {
	return wire.TakenFile{ID: fmt.Sprint("v", i.calls.Add(1)), Sealed: i.sealed}, nil
}

func TestAnIssuerCannotNameMachinesWithoutEnd(t *testing.T) {
	at := testkit.Listen(t)
	w := wardtest.Small(t, provision.Spec{Issuer: true, Adjust: func(_ *config.Cluster, all map[string]*config.Node) {
		all["gateway/gw-1"].Renew.Address = at.Addr().String()
	}}).Written
	var sealed bytes.Buffer
	must.OK(t, backup.WriteArchive(&sealed, backup.NewKey(), nil))
	issuer, gateway := wardtest.Open(t, w, "op-1"), wardtest.Open(t, w, "gw-1")
	s := wire.NewServer(issuer.Credentials, issuer.Log, issuer.Known)
	s.RegisterMachines(&floodingIssuer{sealed: sealed.Bytes()})
	wardtest.Serve(t, s, at)

	must.OK(t, gateway.ExchangeMachineFiles(t.Context()))
	must.Contains(t, fmt.Sprint(gateway.ExchangeMachineFiles(t.Context())), "files already")
	must.Equal(t, len(backup.HeldDigests(gateway.Config.DataDir)), wire.MaxHeldFiles)
}
