package pki

import (
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"sync/atomic"
	"time"
)

// reloadable returns c with a certificate that Replace can change. New
// connections use the new certificate, and open ones are unaffected.
func (c Credentials) reloadable() Credentials {
	c.live = new(atomic.Pointer[tls.Certificate])
	c.live.Store(new(c.Certificate))
	return c
}

// current returns the certificate that is in use.
func (c Credentials) current() *tls.Certificate {
	if c.live == nil {
		return &c.Certificate
	}
	return c.live.Load()
}

// Replace installs a renewed PEM certificate chain, leaf first. It must have
// the same key, identity and root as the current one, and be valid now.
// Otherwise Replace returns an error and changes nothing.
func (c Credentials) Replace(chainPEM []byte) error {
	if c.live == nil {
		return errors.New("replace certificate: these credentials are fixed")
	}
	chain, err := parseCertificates(chainPEM)
	if err != nil {
		return fmt.Errorf("replace certificate: %w", err)
	}
	if !sameKey(chain[0].PublicKey, c.Key().Public()) {
		return errors.New("replace certificate: it is for another key")
	}
	id, err := c.verifyChain(chain, c.Identity.Cluster, x509.ExtKeyUsageAny)
	if err != nil {
		return fmt.Errorf("replace certificate: %w", err)
	}
	if id != c.Identity {
		return fmt.Errorf("replace certificate: it is for %s, want %s", id, c.Identity)
	}
	c.live.Store(new(certificateOf(chain, c.Key())))
	return nil
}

func certificateOf(chain []*x509.Certificate, key crypto.Signer) tls.Certificate {
	out := tls.Certificate{PrivateKey: key, Leaf: chain[0]}
	for _, cert := range chain {
		out.Certificate = append(out.Certificate, cert.Raw)
	}
	return out
}

// RenewAt returns the time at which two thirds of the certificate's lifetime
// have passed. The last third is a reserve in case the issuer is unreachable.
// A certificate that lasts about as long as its root cannot be extended, and is due when it expires.
func (c Credentials) RenewAt() time.Time {
	leaf := c.current().Leaf
	life := leaf.NotAfter.Sub(leaf.NotBefore)
	if c.rootExpires.Sub(leaf.NotAfter).Abs() < life/100 {
		return leaf.NotAfter
	}
	return leaf.NotBefore.Add(life * 2 / 3)
}

// NewestCertificateFile returns the certificate file to start with. That is renewed if it is
// readable and either file is not, or renewed has the same key and expires
// later. Otherwise it is file. [LoadCredentials] reports any problem with the
// result.
func NewestCertificateFile(file, renewed string) string {
	fresh, err := readCertificates(renewed)
	if err != nil {
		return file
	}
	old, err := readCertificates(file)
	if err == nil && (!fresh[0].NotAfter.After(old[0].NotAfter) || !sameKey(fresh[0].PublicKey, old[0].PublicKey)) {
		return file
	}
	return renewed
}

// RenewedFile is the name of the renewed certificate in a node's data directory. It is stored there because the
// directory of node.yaml may be read-only.
const RenewedFile = "node.pem"

// CheckRenewedFile returns the reason why [NewestCertificateFile] skips an existing renewed file, such
// as corruption or another owner. It returns nil if the file is readable or
// absent.
func CheckRenewedFile(renewed string) error {
	if _, err := readCertificates(renewed); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
