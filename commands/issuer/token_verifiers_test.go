package issuer

import (
	"context"
	"net"
	"strings"
	"testing"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/operator/provision"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/test/wardtest"
	"statnet/wire"
)

func TestNoTokenLeadsToAChangeThatALostVerifierMustSign(t *testing.T) {
	level.SkipIfQuick(t)
	for _, tt := range []struct {
		name               string
		verifiers, running int
		flags              string
		isRefused          bool
	}{
		{"one of three is lost", 3, 2, "--id v9 --replaces v3", true},
		{"its successor is elsewhere", 3, 2, "--id v9 --replaces v3 --host 127.0.0.9", true},
		{"a fourth is added", 3, 2, "--id v9 --host 127.0.0.9", true},
		{"its certificate has expired", 3, 2, "--id v3", false},
		{"all three run", 3, 3, "--id v9 --replaces v3 --host 127.0.0.9", false},
		{"one of four is lost", 4, 3, "--id v9 --replaces v4", false},
		{"two of four are lost", 4, 2, "--id v9 --replaces v3", true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			addresses := wardtest.Addresses(t, 1, tt.verifiers)
			var listeners []net.Listener
			for i := range tt.running {
				listeners = append(listeners, testkit.Listen(t))
				addresses.Verifiers[i] = listeners[i].Addr().String()
			}
			w := wardtest.Write(t, provision.Spec{Issuer: true, Servers: 1, Verifiers: tt.verifiers, Gateways: 1, Patients: 1, Addresses: addresses,
				Adjust: func(_ *config.Cluster, all map[string]*config.Node) {
					all["operator/op-1"].Renew.Address = testkit.Address(t)
				}})
			for i, l := range listeners {
				v := wardtest.Open(t, w, w.Cluster.Verifiers[i].ID)
				server := wire.NewServer(v.Credentials, v.Log, v.Known)
				server.RegisterStatus(func(context.Context) (wire.NodeStatus, error) {
					return wire.NodeStatus{Path: v.Config.Path(), Health: "ok"}, nil
				})
				wardtest.Serve(t, server, l)
			}
			token, _, err := statnet(t, "", append([]string{"token", "create", "--role", "verifier", "--config", wardtest.File(w, "op-1")}, strings.Fields(tt.flags)...)...)
			if !tt.isRefused {
				must.OK(t, err)
				return
			}
			must.Equal(t, token, "")
			must.Equal(t, cli.CodeOf(err), cli.Unavailable)
			must.Contains(t, err.Error(), "the verifiers cannot be changed while v3")
		})
	}
}
