package wardtest

import (
	"net"
	"testing"
	"time"

	"statnet/config"
	"statnet/crypto/pki"
	"statnet/roles/operator/provision"
	"statnet/test/must"
	"statnet/test/testkit"
)

// WithIssuer writes a [Small] cluster in which op-1 is the issuer, and returns its listeners for
// nodes and for enrolment.
func WithIssuer(t testing.TB) (w *provision.Written, nodes, public net.Listener) {
	t.Helper()
	nodes, public = testkit.Listen(t), testkit.Listen(t)
	return Small(t, provision.Spec{Issuer: true, Adjust: func(_ *config.Cluster, all map[string]*config.Node) {
		for _, n := range all {
			n.Renew.Address = nodes.Addr().String()
		}
		all["operator/op-1"].Issuer.Listen = nodes.Addr().String()
		all["operator/op-1"].Issuer.EnrolListen = public.Addr().String()
	}}).Written, nodes, public
}

// UnknownToken returns a valid one-hour token that no issuer has stored.
func UnknownToken(t testing.TB, id pki.Identity, address string, root [32]byte) *pki.Token {
	t.Helper()
	tok, err := pki.NewToken(id, address, root, time.Now().Add(time.Hour))
	must.OK(t, err)
	return tok
}
