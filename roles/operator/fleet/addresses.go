package fleet

import (
	"errors"
	"fmt"
	"net"
	"os"
	"sync"

	"statnet/roles/operator/provision"
)

// Ports are allocated below the ephemeral range, so that no outgoing connection
// takes a node's port while the node restarts.
const (
	firstPort = 10_000
	ports     = 20_000
)

var (
	portMu   sync.Mutex
	lastPort = os.Getpid() * 97 % ports // starts at a different place in each process; guarded by portMu
)

// FreeAddresses returns loopback addresses that are free now and that this
// process has not handed out before. If another process takes one first, the
// node fails to start and reports it.
func FreeAddresses(servers, verifiers int) (*provision.Addresses, error) {
	a := &provision.Addresses{}
	var errs [3]error
	a.Servers, errs[0] = freeLoopback(servers)
	a.Verifiers, errs[1] = freeLoopback(verifiers)
	a.Raft, errs[2] = freeLoopback(verifiers)
	return a, errors.Join(errs[:]...)
}

func freeLoopback(n int) (out []string, err error) {
	portMu.Lock()
	defer portMu.Unlock()
	for range ports {
		if len(out) == n {
			return out, nil
		}
		lastPort = (lastPort + 1) % ports
		address := fmt.Sprintf("127.0.0.1:%d", firstPort+lastPort)
		l, listenErr := net.Listen("tcp", address)
		if listenErr != nil {
			err = listenErr
			continue
		}
		_ = l.Close()
		out = append(out, address)
	}
	return nil, fmt.Errorf("find a free port: %w", err)
}
