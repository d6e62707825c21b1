package fleet

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"statnet/internal/cli"
	"statnet/internal/host"
)

// notifySocket receives one node's readiness.
type notifySocket struct {
	path string
	conn *net.UnixConn
}

// maxSocketPath is the longest path of a Unix socket on every system. Linux allows 107 bytes.
const maxSocketPath = 103

// listenNotify makes the socket in a directory of its own directly below the
// system's temporary one, which keeps its path short.
func listenNotify(name string) (*notifySocket, error) {
	dir, err := os.MkdirTemp("", "statnet-")
	if err != nil {
		return nil, fmt.Errorf("make a socket for %s: %w", name, err)
	}
	path := filepath.Join(dir, "notify")
	conn, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: path, Net: "unixgram"})
	if err == nil {
		return &notifySocket{path: path, conn: conn}, nil
	}
	err = errors.Join(fmt.Errorf("make a socket for %s: %w", name, err), os.RemoveAll(dir))
	if len(path) > maxSocketPath {
		return nil, &cli.Error{Code: cli.Unexpected, What: err.Error(), Err: err,
			Cause: fmt.Sprintf("TMPDIR is too long: the socket's path in that folder has %d bytes, and the limit is %d to 107, depending on the system", len(path), maxSocketPath),
			Next:  "set TMPDIR to a shorter path, such as /tmp, and repeat the command"}
	}
	return nil, err
}

// wait blocks until the node has joined its cluster. It returns an error if the
// socket is closed first.
func (n *notifySocket) wait() error {
	buf := make([]byte, 4096)
	for {
		k, err := n.conn.Read(buf)
		if err != nil {
			return fmt.Errorf("wait for readiness: %w", err)
		}
		if hasJoined(string(buf[:k])) {
			return nil
		}
	}
}

// hasJoined reports whether a notification says that the node is ready and not
// waiting for peers.
func hasJoined(datagram string) bool {
	lines := strings.Split(datagram, "\n")
	return slices.Contains(lines, "READY=1") && !slices.Contains(lines, host.Waiting)
}

func (n *notifySocket) Close() error {
	return errors.Join(n.conn.Close(), os.RemoveAll(filepath.Dir(n.path)))
}
