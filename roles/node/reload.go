package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"time"

	"statnet/config"
	"statnet/crypto/pki"
	"statnet/internal/cli"
	"statnet/roles/node/metrics"
	"statnet/roles/node/nodeconfig"
)

// ReloadChangedPatches calls Reload if the patches in node.yaml are not those in force.
func (n *Node) ReloadChangedPatches() {
	c := n.maintenance
	if c == nil || n.setup == nil {
		return
	}
	c.reloading.Lock()
	was := c.setup
	c.reloading.Unlock()
	if next, err := was.Again(); err == nil && !reflect.DeepEqual(was.Node.Patches, next.Node.Patches) {
		_ = n.Reload() // it logs its error
	}
}

// Reload rereads node.yaml and applies every change that a running process can apply, or none if
// the file is invalid. Changes that need a restart are logged but not applied.
func (n *Node) Reload() error {
	c := n.maintenance
	if c == nil || n.setup == nil {
		return errors.New("this node was not started from a file")
	}
	c.reloading.Lock()
	defer c.reloading.Unlock()
	next, err := c.setup.Again()
	var changes []config.Change
	if err == nil {
		changes, err = n.applyConfig(next)
	}
	c.reloadOK.Store(err == nil)
	if err != nil {
		n.Log.Error("configuration not reloaded: the previous one stays in force", "file", n.Config.File, "err", reasonOf(err))
		return errors.New(reasonOf(err))
	}
	c.reloaded.Store(time.Now().Unix())
	var live, later []string
	for _, ch := range changes {
		text := fmt.Sprintf("%s: %s -> %s", ch.Key, cmp.Or(ch.Old, "none"), cmp.Or(ch.New, "none"))
		if strings.HasPrefix(ch.Key, "patches[") { // the log names no patient
			text = "patches"
		}
		if ch.Live {
			live = append(live, text)
		} else {
			later = append(later, text)
		}
	}
	n.Log.Info("configuration reloaded", "file", n.Config.File, "changed", strings.Join(slices.Compact(live), "; "), "certificate_ends", n.Credentials.Expires().UTC().Format(time.RFC3339))
	if len(later) > 0 {
		n.Log.Warn("these changes take effect after a restart", "keys", strings.Join(later, "; "))
	}
	return nil
}

// applyConfig first does everything that can fail, and then switches to the new configuration.
func (n *Node) applyConfig(next *nodeconfig.Setup) ([]config.Change, error) {
	c := n.maintenance
	was, is := c.setup.Node, next.Node
	if next.Cluster.Digest != n.Cluster.Digest {
		return nil, fmt.Errorf("%s is another file than at the start (SHA-256 %x…): it never changes while its ledger lives", is.Cluster, next.Cluster.Digest[:8])
	}
	if was.Role != is.Role || was.ID != is.ID {
		return nil, fmt.Errorf("%s is that of %s, this process is %s", is.File, is.Path(), was.Path())
	}
	changes := config.Diff(was, is)
	apply, err := n.prepareRole(is)
	if err != nil {
		return nil, err
	}
	var lis net.Listener
	if is.Metrics != was.Metrics && is.Metrics != "" {
		if lis, err = metrics.Listen(is.Metrics); err != nil {
			return nil, err
		}
	}
	if err := n.reloadCertificate(is); err != nil {
		if lis != nil {
			_ = lis.Close()
		}
		return nil, err
	}
	// Nothing below fails, unless the process is ending.
	c.setup.Level.Set(cli.ParseLevel(is.Log.Level))
	c.renewal.target.Store(&is.Renew)
	switch {
	case lis != nil:
		n.serveMetrics(lis)
	case is.Metrics == "":
		c.stopMetrics()
	}
	next.Level = c.setup.Level // the running logger uses this LevelVar
	c.setup = next
	return changes, apply(c.ctx)
}

func (n *Node) prepareRole(next *config.Node) (apply func(context.Context) error, err error) {
	if n.OnReload == nil {
		return func(context.Context) error { return nil }, nil
	}
	return n.OnReload(next)
}

// reloadCertificate switches to the certificate that is now in the files, if it has changed.
func (n *Node) reloadCertificate(is *config.Node) error {
	file := pki.NewestCertificateFile(is.Keys.Certificate, filepath.Join(n.Config.DataDir, pki.RenewedFile))
	chain, err := os.ReadFile(file)
	if err != nil {
		return fmt.Errorf("keys.certificate: %w", err)
	}
	if err := n.Credentials.Replace(chain); err != nil {
		return fmt.Errorf("keys.certificate %s: %w", file, err)
	}
	return nil
}

// reasonOf formats err as one log line that includes every problem of a file.
func reasonOf(err error) string {
	var known *cli.Error
	if !errors.As(err, &known) {
		return err.Error()
	}
	if known.Detail != "" {
		return strings.Join(strings.Fields(known.Detail), " ")
	}
	return known.What + ": " + known.Cause
}
