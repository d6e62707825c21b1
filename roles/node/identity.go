package node

import (
	"encoding/hex"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"statnet/config"
	"statnet/crypto/pki"
	"statnet/internal/cli"
	"statnet/roles/node/clock"
	"statnet/roles/node/nodeconfig"
)

// CheckKeys loads a node's secret keys and certificates as a start does, but accepts them at any date.
func CheckKeys(cfg *config.Node, cluster *config.Cluster) error {
	secrets := append([]string{cfg.Keys.RecordKeyFile, cfg.Keys.CosignKeyFile}, cfg.Keys.NextCosignKeyFiles...)
	if cfg.Issuer.On() {
		for _, role := range pki.Roles {
			if file := filepath.Join(cfg.Issuer.Dir, role+".key"); exists(file) {
				secrets = append(secrets, file)
			}
		}
	}
	for _, file := range slices.DeleteFunc(secrets, func(file string) bool { return file == "" }) {
		if _, err := pki.LoadKey(file); err != nil {
			return err
		}
	}
	err := (&Node{Config: cfg, Cluster: cluster}).openIdentity(pki.LoadEvenIfExpired)
	if errors.Is(err, pki.ErrNotYetValid) {
		return nil
	}
	return err
}

// credentialsLoader is the type of [pki.LoadCredentialsAt].
type credentialsLoader func(certFile, keyFile, rootFile string, now func() time.Time) (pki.Credentials, error)

func (n *Node) openIdentity(load credentialsLoader) error {
	keys := n.Config.Keys
	n.Clock = clock.Open(n.Config.DataDir)
	renewed := filepath.Join(n.Config.DataDir, RenewedFile)
	n.renewedErr = pki.CheckRenewedFile(renewed)
	creds, err := load(pki.NewestCertificateFile(keys.Certificate, renewed), keys.TLSKeyFile, keys.Root, n.Clock.Now)
	if errors.Is(err, pki.ErrExpired) {
		return &cli.Error{Code: cli.Usage, What: "start " + n.Config.Path() + ": its certificate has expired, unless this machine's date is wrong",
			Cause: errors.Join(err, n.renewedErr).Error(), Next: nodeconfig.RenewExpired(n.Config), Err: err}
	}
	if err != nil {
		return errors.Join(clockHint(err), n.renewedErr)
	}
	var roots []string
	for _, r := range n.Cluster.Roots {
		roots = append(roots, hex.EncodeToString(r))
	}
	if err := creds.CheckRoots(roots); err != nil {
		return err
	}
	path := n.Config.Path()
	if creds.Identity.Cluster != n.Cluster.Name || creds.Identity.Path() != path {
		return fmt.Errorf("%s is the certificate of %s, this node is %s of %s", keys.Certificate, creds.Identity.URI(), path, n.Cluster.Name)
	}
	key, err := pki.LoadRecordKey(keys.RecordKeyFile, path)
	if err != nil {
		return err
	}
	n.Credentials, n.Key = creds, key
	return nil
}

// clockHint extends the error for a certificate that is not yet valid with its usual cause, an
// unset clock.
func clockHint(err error) error {
	if !errors.Is(err, pki.ErrNotYetValid) {
		return err
	}
	return fmt.Errorf("%w; this machine's clock is behind: wait until it is set from the network (timedatectl), or set it", err)
}

// explainKeys adds the remedy to the error of a file that holds no key or certificate.
func (n *Node) explainKeys(err error) error {
	if !errors.As(err, new(pki.ContentError)) {
		return err
	}
	return &cli.Error{Code: cli.Usage, What: "start " + n.Config.Path(), Cause: err.Error(), Err: err, Next: n.Remedies().ForIdentity()}
}
