package doctor

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"statnet/config"
	"statnet/crypto/pki"
	"statnet/roles/gateway"
	"statnet/roles/node"
	"statnet/roles/node/clock"
	"statnet/roles/node/health"
	"statnet/roles/node/nodeconfig"
	"statnet/wire"
)

const (
	expiryWarning = 14 * 24 * time.Hour // warn this long before a certificate expires
	dialTimeout   = 3 * time.Second
)

func oneLine(err error) string { return strings.Join(strings.Fields(err.Error()), " ") }

func (d *Doctor) checkCertificate() Line {
	const check = "certificate"
	// Check the certificate that the node would load. It stores renewed ones in data_dir.
	file := pki.NewestCertificateFile(d.Node.Keys.Certificate, filepath.Join(d.Node.DataDir, pki.RenewedFile))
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
	root := node.RootEndOf(d.Node, now)
	switch {
	case root != nil && root.HasPassed:
		return Line{Fail, check, root.Cause(), root.Remedy()}
	case now.Before(cert.NotBefore):
		return Line{Fail, check, "not valid before " + cert.NotBefore.UTC().Format(time.RFC3339), "set this machine's clock: timedatectl"}
	case !now.Before(end):
		return Line{Fail, check, "expired at " + end.Format(time.RFC3339), nodeconfig.RenewExpired(d.Node)}
	case d.Node.Renew.On() && !d.endsWithRoot(file):
		// A running node renews after two thirds of the lifetime. Another sixth is allowed as
		// grace.
		life := end.Sub(cert.NotBefore)
		if end.Sub(now) < life/6 {
			return Line{Warn, check, found + ", not renewed in time", "if the issuer at " + d.Node.Renew.Address + " is not running, " + nodeconfig.StartIssuer(d.Node, d.Cluster)}
		}
	case end.Sub(now) < expiryWarning && !d.endsWithRoot(file):
		return Line{Warn, check, found, "ask the operator for a new one before then"}
	}
	if root != nil {
		return Line{Warn, check, found + "; " + root.Cause(), root.Remedy()}
	}
	return Line{OK, check, found, ""}
}

// endsWithRoot reports whether the certificate in file lasts as long as the root, so that no renewal is due.
func (d *Doctor) endsWithRoot(file string) bool {
	creds, err := pki.LoadCredentialsAt(file, d.Node.Keys.TLSKeyFile, d.Node.Keys.Root, d.now)
	return err == nil && creds.RenewAt().Equal(creds.Expires())
}

func (d *Doctor) checkClock(ctx context.Context) Line {
	synced, err := d.synced()
	switch conflict, isConflict := d.clockConflict(ctx); {
	case isConflict:
		return Line{Fail, "clock", "the gateway records nothing over Bluetooth, because " + conflict.String(), health.ConflictRemedy(d.Node.ID)}
	case err != nil:
		return Line{Warn, "clock", oneLine(err), "check that a time service is running"}
	case !synced:
		return Line{Warn, "clock", "not synchronised with a time server", "timedatectl set-ntp true; beats of Bluetooth patches wait until the clock agrees with the ledger and the server"}
	}
	return Line{OK, "clock", "synchronised", ""}
}

// clockConflict asks the running gateway, if the node is one.
func (d *Doctor) clockConflict(ctx context.Context) (clock.Conflict, bool) {
	if d.Node.Role != config.RoleGateway {
		return clock.Conflict{}, false
	}
	return gateway.ReadClockConflict(ctx, d.Node.DataDir)
}

func dialTCP(ctx context.Context, address string) error {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	c, err := wire.DialTCP(ctx, address)
	if err != nil {
		return err
	}
	return c.Close()
}

// checkConnections dials the nodes that this node needs: servers, verifiers and, for a verifier, its
// peers' Raft ports.
func (d *Doctor) checkConnections(ctx context.Context) []Line {
	verifiers, raft, quorum := map[string]string{}, map[string]string{}, d.Cluster.Q()
	for _, v := range d.Cluster.Verifiers {
		if d.Node.Role == config.RoleVerifier && d.Node.ID == v.ID {
			quorum-- // this node counts towards the quorum
			continue
		}
		verifiers[v.ID] = v.Address
		if d.Node.Role == config.RoleVerifier && v.Raft != "" {
			raft[v.ID] = v.Raft
		}
	}
	lines := append(d.checkServers(ctx), d.dialAll(ctx, "verifiers", verifiers, quorum))
	if len(raft) > 0 {
		lines = append(lines, d.dialAll(ctx, "raft", raft, quorum))
	}
	return lines
}

// checkServers dials all other servers or, for a gateway, those to which it may attach.
func (d *Doctor) checkServers(ctx context.Context) []Line {
	if own, ok := d.Cluster.Gateway(d.Node.ID); ok && d.Node.Role == config.RoleGateway {
		return d.checkHomeAndStandby(ctx, own.Server)
	}
	servers := map[string]string{}
	for _, s := range d.Cluster.Servers {
		if d.Node.Role != config.RoleServer || d.Node.ID != s.ID {
			servers[s.ID] = s.Address
		}
	}
	return []Line{d.dialAll(ctx, "servers", servers, len(servers))}
}

// checkHomeAndStandby dials a gateway's two servers. It fails only if neither accepts.
func (d *Doctor) checkHomeAndStandby(ctx context.Context, homeID string) []Line {
	home, _ := d.Cluster.Server(homeID)
	atHome := d.dialAll(ctx, "home server", map[string]string{homeID: home.Address}, 1)
	standby, ok := d.Cluster.StandbyOf(homeID)
	if !ok {
		return []Line{atHome}
	}
	atStandby := d.dialAll(ctx, "standby server", map[string]string{standby.ID: standby.Address}, 0)
	switch {
	case atStandby.Level != OK:
		atStandby.Next += "; this gateway needs " + standby.ID + " whenever " + homeID + " is stopped"
	case atHome.Level != OK:
		atHome.Level = Warn
		atHome.Next += "; meanwhile this gateway can use " + standby.ID
	}
	return []Line{atHome, atStandby}
}

// dialFailure returns the short reason why a connection failed.
func dialFailure(err error) string {
	var no syscall.Errno
	switch {
	case errors.As(err, &no):
		return no.Error()
	case errors.Is(err, context.DeadlineExceeded):
		return "no answer within " + dialTimeout.String()
	}
	return oneLine(err)
}

// dialAll dials the addresses concurrently. The check fails if fewer than need accept.
func (d *Doctor) dialAll(ctx context.Context, what string, addresses map[string]string, need int) Line {
	var mu sync.Mutex
	var wg sync.WaitGroup
	var silent []string
	for id, listed := range addresses {
		address := d.move.Dial(listed)
		wg.Go(func() {
			if err := d.dial(ctx, address); err != nil {
				mu.Lock()
				defer mu.Unlock()
				silent = append(silent, fmt.Sprintf("%s (%s): %s", id, address, dialFailure(err)))
			}
		})
	}
	wg.Wait()
	slices.Sort(silent)
	found := fmt.Sprintf("%d of %d can be reached", len(addresses)-len(silent), len(addresses))
	if len(silent) == 0 {
		return Line{OK, what, found, ""}
	}
	line := Line{Warn, what, found + "; unreachable: " + strings.Join(silent, ", "), "check that they are running, and that no firewall blocks this machine; a name that leads to this site's own NAT router needs a line in /etc/hosts"}
	if len(addresses)-len(silent) < need {
		line.Level = Fail
	}
	return line
}
