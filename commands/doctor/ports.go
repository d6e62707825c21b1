package doctor

import (
	"context"
	"fmt"
	"net"

	"statnet/config"
	"statnet/crypto/pki"
)

// ports checks who listens where others expect this node.
func (d *Doctor) ports(ctx context.Context) (lines []Line) {
	n := d.Node
	for _, at := range []struct{ key, address string }{{"listen", n.Listen}, {"raft_listen", n.RaftListen}} {
		if at.address == "" || n.Role != config.RoleVerifier && n.Role != config.RoleServer {
			continue
		}
		address := here(at.address)
		_, port, _ := net.SplitHostPort(address)
		switch who, err := whoListens(ctx, address); {
		case err != nil:
			lines = append(lines, Line{Warn, at.key, "nobody listens at " + address + ": " + reason(err), fmt.Sprintf("start the %s: sudo systemctl start statnet-%s", n.Role, n.Role)})
		case who != n.Path():
			lines = append(lines, Line{Fail, at.key, who + " listens at " + address, "end it (sudo ss -ltnp 'sport = :" + port + "' shows the process), or change " + at.key + " in " + n.File})
		default:
			lines = append(lines, Line{OK, at.key, "this node listens at " + address, ""})
		}
	}
	return lines
}

// here is how this machine reaches an address that it listens at.
func here(address string) string {
	host, port, err := net.SplitHostPort(address)
	if ip := net.ParseIP(host); err == nil && (host == "" || ip != nil && ip.IsUnspecified()) {
		return net.JoinHostPort("127.0.0.1", port)
	}
	return address
}

// whoListens is the node whose certificate a listener shows. Nothing is sent to it, so nothing
// rests on whether the certificate is genuine.
func whoListens(ctx context.Context, address string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, dialMost)
	defer cancel()
	conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", address)
	if err != nil {
		return "", err
	}
	defer conn.Close()
	id, err := pki.Claimed(ctx, conn)
	if err != nil {
		return "another program", nil
	}
	return id.Path(), nil
}
