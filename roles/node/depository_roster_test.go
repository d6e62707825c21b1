package node_test

import (
	"context"
	"io"
	"net"
	"testing"

	"statnet/config"
	"statnet/roles/node"
	"statnet/roles/operator/provision"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/test/wardtest"
	"statnet/wire"
)

// fixedHolder always has the same deposits.
type fixedHolder struct {
	wire.DepositHandler
	held wire.Deposits
}

func (h fixedHolder) Deposits(context.Context) (wire.Deposits, error) { return h.held, nil }

func (h fixedHolder) GetDeposit(_ context.Context, _, _ uint64, w io.Writer) error {
	_, err := io.WriteString(w, h.held.Machine)
	return err
}

func serveDeposits(t *testing.T, n *node.Node, at net.Listener, held wire.Deposits) {
	s := wire.NewServer(n.Credentials, n.Log, n.Known)
	s.RegisterDeposits(fixedHolder{held: held})
	wardtest.Serve(t, s, at)
}

// In cluster.yaml the verifier is on the issuer's host, so only the present roster shows it as a holder.
func TestDepositsAreFoundAtAVerifierThatHasMoved(t *testing.T) {
	issuerAt, movedTo := testkit.Listen(t), testkit.Listen(t)
	w := wardtest.Small(t, provision.Spec{Issuer: true, Adjust: func(_ *config.Cluster, all map[string]*config.Node) {
		all["gateway/gw-1"].Renew.Address = issuerAt.Addr().String()
	}}).Written
	gateway := wardtest.Open(t, w, "gw-1")
	serveDeposits(t, wardtest.Open(t, w, "op-1"), issuerAt, wire.Deposits{Machine: gateway.Machine})
	serveDeposits(t, wardtest.Open(t, w, "v1"), movedTo, wire.Deposits{Machine: "there", Series: 5})

	own := gateway.Depository(func() uint64 { return 0 })
	_, err := own.Deposits(t.Context())
	must.OK(t, err)
	path, isHere := own.Holder()
	must.Equal(t, path, "operator/op-1")
	must.Equal(t, isHere, true)

	_, port, _ := net.SplitHostPort(movedTo.Addr().String())
	present := &config.Cluster{Verifiers: []config.Verifier{{ID: "v1", Address: "localhost:" + port}}}
	found := gateway.FindDeposits(func(context.Context) *config.Cluster { return present }, false)
	must.OK(t, found.GetDeposit(t.Context(), 5, 0, func(r io.Reader) error {
		from, err := io.ReadAll(r)
		must.Equal(t, string(from), "there")
		return err
	}))
}
