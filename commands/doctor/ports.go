package doctor

import (
	"context"
	"net"

	"statnet/config"
	"statnet/crypto/pki"
	"statnet/roles/node/nodeconfig"
)

// checkPorts checks that this node, and no other process, listens on its configured ports.
func (d *Doctor) checkPorts(ctx context.Context) (lines []Line) {
	n := d.Node
	for _, at := range []struct{ key, address string }{{"listen", n.Listen}, {"raft_listen", n.RaftListen}} {
		if at.address == "" || n.Role != config.RoleVerifier && n.Role != config.RoleServer {
			continue
		}
		address := dialAddress(d.move.Listen(at.address))
		_, port, _ := net.SplitHostPort(address)
		switch who, err := identifyListener(ctx, address); {
		case err != nil:
			lines = append(lines, Line{Warn, at.key, "nothing listens at " + address + ": " + dialFailure(err), "start the " + n.Role + ": " + nodeconfig.ServiceOf(n).Start()})
		case who != n.Path():
			lines = append(lines, Line{Fail, at.key, who + " listens at " + address, "stop it (sudo ss -ltnp 'sport = :" + port + "' shows the process), or change " + at.key + " in " + n.File})
		default:
			lines = append(lines, Line{OK, at.key, "this node listens at " + address, ""})
		}
	}
	return lines
}

// dialAddress returns the address at which this machine reaches one of its own listeners.
func dialAddress(address string) string {
	host, port, err := net.SplitHostPort(address)
	if ip := net.ParseIP(host); err == nil && (host == "" || ip != nil && ip.IsUnspecified()) {
		return net.JoinHostPort("127.0.0.1", port)
	}
	return address
}

// identifyListener returns the node that a listener's certificate names. The certificate is not
// verified, which is safe because nothing is sent.
func identifyListener(ctx context.Context, address string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", address)
	if err != nil {
		return "", err
	}
	defer conn.Close()
	id, err := pki.UnverifiedIdentity(ctx, conn)
	if err != nil {
		return "another program", nil
	}
	return id.Path(), nil
}
