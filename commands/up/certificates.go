package up

import (
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"statnet/config"
	"statnet/crypto/pki"
	"statnet/internal/disk"
	"statnet/roles/node/clock"
)

// renewCertificates renews those of the computer's folders that are due or have expired. An expired node cannot
// ask the issuer, but the issuer's keys are on this computer.
func (w *ward) renewCertificates(now time.Time, c *console) error {
	operator, err := config.ReadNode(w.operatorFile())
	if err != nil || !operator.Issuer.On() { // on a founded machine without the issuer, each node asks for itself
		return err
	}
	known := w.ledgerTime()
	var errs []error
	for _, n := range w.folders() {
		renewed, err := renewCertificate(n, operator.Issuer, known, now)
		if err != nil {
			errs = append(errs, fmt.Errorf("renew the certificate of %s: %w", n.Path(), err))
		}
		if renewed {
			c.progress("renewed the certificate of %s", n.Path())
		}
	}
	return errors.Join(errs...)
}

// renewCertificate saves a new certificate in n's data directory, if one is due. known is the ledger's time.
func renewCertificate(n *config.Node, by config.Issuer, known, now time.Time) (renewed bool, err error) {
	if now.Before(known) {
		now = known
	}
	file := filepath.Join(n.DataDir, pki.RenewedFile)
	creds, err := pki.LoadEvenIfExpired(pki.NewestCertificateFile(n.Keys.Certificate, file), n.Keys.TLSKeyFile, n.Keys.Root, func() time.Time { return now })
	if err != nil || now.Before(creds.RenewAt()) {
		return false, err
	}
	issuer, err := pki.LoadIssuer(by.Dir, n.Role, creds)
	if err != nil {
		return false, err
	}
	issuer.Life = by.Validity.Std()
	chain, err := issuer.IssueSince(creds.Identity, creds.Key().Public(), known, now)
	if err != nil {
		return false, err
	}
	err = errors.Join(disk.MakeFolder(n.DataDir), disk.WriteFile(file, chain), disk.LikeFolder(file))
	return err == nil, err
}

// ledgerTime returns the newest ledger time that a node of this computer has saved, or the zero Time.
func (w *ward) ledgerTime() (newest time.Time) {
	for _, n := range w.folders() {
		if saved := clock.Open(n.DataDir).Ledger(); saved.After(newest) {
			newest = saved
		}
	}
	return newest
}
