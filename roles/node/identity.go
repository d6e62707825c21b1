package node

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"time"

	"statnet/chain"
	"statnet/config"
	"statnet/crypto/pki"
	"statnet/internal/cli"
	"statnet/roles/node/clock"
	"statnet/roles/node/nodeconfig"
)

// CheckKeys loads a node's secret keys and certificates as a start does, but accepts them at any date.
func CheckKeys(cfg *config.Node) error {
	cluster, err := config.ReadCluster(cfg.Cluster)
	if err != nil {
		return err
	}
	n := &Node{Config: cfg, Cluster: cluster}
	switch err := n.openIdentity(pki.LoadEvenIfExpired); {
	case errors.Is(err, pki.ErrNotYetValid): // its cause hides all others
		return nil
	case err != nil:
		return err
	}
	return errors.Join(n.checkRecordKey(), n.checkVerifier(), n.checkIssuerKeys())
}

// checkRecordKey compares the key with cluster.yaml, if that lists the node for good. A damaged Ed25519 key is usually another valid one.
func (n *Node) checkRecordKey() error {
	isInKeysArchive := n.Config.Role == config.RoleVerifier || n.Config.Issuer.On()
	keepsItsKey := n.Config.Role == config.RoleServer || isInKeysArchive && nodeconfig.WardOf(n.Config.Dir) != ""
	if !keepsItsKey {
		return nil
	}
	if _, isListed := n.Cluster.RecordKey(n.Config.Path()); !isListed {
		return nil
	}
	return n.CheckListed()
}

// checkVerifier checks the cosigning keys, and the id of the data directory.
func (n *Node) checkVerifier() error {
	if n.Config.Role != config.RoleVerifier {
		return nil
	}
	keys := n.Config.Keys
	for _, file := range keys.NextCosignKeyFiles {
		if _, err := pki.LoadKey(file); err != nil {
			return err
		}
	}
	first, err := pki.LoadRecordKey(keys.CosignKeyFile, n.Config.Path())
	if err != nil {
		return err
	}
	v, isListed := n.Cluster.Verifier(n.Config.ID)
	if !isListed {
		return nil
	}
	if !bytes.Equal(v.CosignKey, first.Public()) {
		return fmt.Errorf("%s is not the cosign key that cluster.yaml lists for %s", keys.CosignKeyFile, n.Config.Path())
	}
	return chain.CheckInstance(n.Config.DataDir, [16]byte(v.Instance))
}

// checkIssuerKeys accepts an authority that has expired, and one whose key the operator has deleted.
func (n *Node) checkIssuerKeys() error {
	if !n.Config.Issuer.On() {
		return nil
	}
	for _, role := range pki.Roles {
		_, err := pki.LoadIssuer(n.Config.Issuer.Dir, role, n.Credentials)
		if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, pki.ErrUntrusted) {
			return err
		}
	}
	return nil
}

// credentialsLoader is the type of [pki.LoadCredentialsAt].
type credentialsLoader func(certFile, keyFile, rootFile string, now func() time.Time) (pki.Credentials, error)

func (n *Node) openIdentity(load credentialsLoader) error {
	keys := n.Config.Keys
	n.Clock = clock.Open(n.Config.DataDir)
	renewed := filepath.Join(n.Config.DataDir, pki.RenewedFile)
	n.renewedErr = pki.CheckRenewedFile(renewed)
	creds, err := load(pki.NewestCertificateFile(keys.Certificate, renewed), keys.TLSKeyFile, keys.Root, n.Clock.Now)
	if errors.Is(err, pki.ErrExpired) {
		if err := CheckRootExpiry(n.Config, n.Clock.Now()); err != nil {
			return err
		}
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
	return n.IdentityError(cli.Usage, err)
}

// IdentityError returns the error of a node that cannot start with one of its keys or certificates.
func (n *Node) IdentityError(code cli.Code, err error) error {
	return &cli.Error{Code: code, What: "start " + n.Config.Path(), Cause: err.Error(), Err: err, Next: n.Remedies().ForIdentity()}
}
