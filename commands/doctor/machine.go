package doctor

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"statnet/config"
	"statnet/crypto/pki"
	"statnet/internal/node"
)

const (
	soon      = 14 * 24 * time.Hour // before a certificate ends
	diskLeast = 100 << 20           // bytes; below, the next flush may fail
	diskGood  = 1 << 30
	dialMost  = 3 * time.Second
)

func oneLine(err error) string { return strings.Join(strings.Fields(err.Error()), " ") }

func (d *Doctor) certificate() Line {
	const check = "certificate"
	// The one that a start would use: a running node keeps renewed ones in data_dir.
	file := pki.Newest(d.Node.Keys.Certificate, filepath.Join(d.Node.DataDir, node.RenewedFile))
	data, err := os.ReadFile(file)
	if err != nil {
		return Line{Fail, check, oneLine(err), "ask the operator for the node's certificate"}
	}
	block, _ := pem.Decode(data)
	if block == nil {
		return Line{Fail, check, file + " is not PEM", "restore it"}
	}
	cert, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		return Line{Fail, check, oneLine(err), "restore it"}
	}
	now, end := d.now(), cert.NotAfter.UTC()
	found := "valid until " + end.Format(time.RFC3339)
	switch {
	case now.Before(cert.NotBefore):
		return Line{Fail, check, "begins only at " + cert.NotBefore.UTC().Format(time.RFC3339), "set this machine's clock: timedatectl"}
	case !now.Before(end):
		return Line{Fail, check, "ended at " + end.Format(time.RFC3339), "ask the operator for a token, then statnet enroll TOKEN --again --config " + d.Node.File}
	case d.Node.Renew.On():
		// Renewed at two thirds of its life by the running node; a sixth is grace.
		life := end.Sub(cert.NotBefore)
		if end.Sub(now) < life/6 {
			return Line{Warn, check, found + ", not renewed in time", "see the node's log for why; is the issuer at " + d.Node.Renew.Address + " up?"}
		}
	case end.Sub(now) < soon:
		return Line{Warn, check, found, "ask the operator for a new one before then"}
	}
	return Line{OK, check, found, ""}
}

func (d *Doctor) clock() Line {
	synced, err := d.synced()
	switch {
	case err != nil:
		return Line{Warn, "clock", oneLine(err), "see that a time service runs"}
	case !synced:
		return Line{Warn, "clock", "the kernel has had no answer from a time server", "timedatectl set-ntp true; beats of Bluetooth patches wait until the clock agrees with the ledger"}
	}
	return Line{OK, "clock", "synchronised", ""}
}

func (d *Doctor) disk() Line {
	path := d.Node.DataDir
	if _, err := os.Stat(path); errors.Is(err, os.ErrNotExist) {
		path = d.Node.Dir
	}
	free, percent, err := d.free(path)
	found := fmt.Sprintf("%d MiB free (%d %%) for %s", free>>20, percent, d.Node.DataDir)
	switch {
	case err != nil:
		return Line{Warn, "disk", oneLine(err), "see that the disk of " + d.Node.DataDir + " has room"}
	case free < diskLeast:
		return Line{Fail, "disk", found, "make room, or move data_dir"}
	case free < diskGood:
		return Line{Warn, "disk", found, "make room"}
	}
	return Line{OK, "disk", found, ""}
}

func dialTCP(ctx context.Context, address string) error {
	ctx, cancel := context.WithTimeout(ctx, dialMost)
	defer cancel()
	c, err := (&net.Dialer{}).DialContext(ctx, "tcp", address)
	if err != nil {
		return err
	}
	return c.Close()
}

// reachable dials whom this node needs: a gateway its home server and all
// verifiers, everyone else all servers and verifiers, and a verifier the others at both ports.
func (d *Doctor) reachable(ctx context.Context) []Line {
	servers, verifiers, raft, quorum := map[string]string{}, map[string]string{}, map[string]string{}, d.Cluster.Q()
	own, isGateway := d.Cluster.Gateway(d.Node.ID)
	isGateway = isGateway && d.Node.Role == config.RoleGateway
	for _, s := range d.Cluster.Servers {
		if me := d.Node.Role == config.RoleServer && d.Node.ID == s.ID; !me && (!isGateway || s.ID == own.Server) {
			servers[s.ID] = s.Address
		}
	}
	for _, v := range d.Cluster.Verifiers {
		if d.Node.Role == config.RoleVerifier && d.Node.ID == v.ID {
			quorum-- // it is one of them itself
			continue
		}
		verifiers[v.ID] = v.Address
		if d.Node.Role == config.RoleVerifier && v.Raft != "" {
			raft[v.ID] = v.Raft
		}
	}
	what := "servers"
	if isGateway {
		what = "home server"
	}
	lines := []Line{d.group(ctx, what, servers, len(servers)), d.group(ctx, "verifiers", verifiers, quorum)}
	if len(raft) > 0 {
		lines = append(lines, d.group(ctx, "raft", raft, quorum))
	}
	return lines
}

// reason is the kernel's word for why a connection was not made.
func reason(err error) string {
	var no syscall.Errno
	switch {
	case errors.As(err, &no):
		return no.Error()
	case errors.Is(err, context.DeadlineExceeded):
		return "no answer within " + dialMost.String()
	}
	return oneLine(err)
}

// group dials some nodes at once; need of them must answer.
func (d *Doctor) group(ctx context.Context, what string, addresses map[string]string, need int) Line {
	var mu sync.Mutex
	var wg sync.WaitGroup
	var silent []string
	for id, address := range addresses {
		wg.Go(func() {
			if err := d.dial(ctx, address); err != nil {
				mu.Lock()
				defer mu.Unlock()
				silent = append(silent, fmt.Sprintf("%s (%s): %s", id, address, reason(err)))
			}
		})
	}
	wg.Wait()
	slices.Sort(silent)
	found := fmt.Sprintf("%d of %d can be reached", len(addresses)-len(silent), len(addresses))
	if len(silent) == 0 {
		return Line{OK, what, found, ""}
	}
	line := Line{Warn, what, found + "; not: " + strings.Join(silent, ", "), "see that they run, and that the network and its firewall let this machine dial them"}
	if len(addresses)-len(silent) < need {
		line.Level = Fail
	}
	return line
}
