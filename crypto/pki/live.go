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

// reloadable returns c with a certificate that Replace can change: connections
// opened later use the new one, open ones go on.
func (c Credentials) reloadable() Credentials {
	c.live = new(atomic.Pointer[tls.Certificate])
	c.live.Store(new(c.Certificate))
	return c
}

// current is the certificate in force.
func (c Credentials) current() *tls.Certificate {
	if c.live == nil {
		return &c.Certificate
	}
	return c.live.Load()
}

// Replace puts a renewed certificate chain (PEM, node first) in the place of
// the one in force. It must be over the same key, for the same name, under the
// same root and valid now; otherwise nothing changes.
func (c Credentials) Replace(chainPEM []byte) error {
	if c.live == nil {
		return errors.New("replace certificate: these credentials are fixed")
	}
	chain, err := parseCertificates(chainPEM)
	if err != nil {
		return fmt.Errorf("replace certificate: %w", err)
	}
	if !sameKey(chain[0].PublicKey, c.Key().Public()) {
		return errors.New("replace certificate: it is over another key")
	}
	id, err := c.verifyChain(chain, c.Identity.Cluster, x509.ExtKeyUsageAny)
	if err != nil {
		return fmt.Errorf("replace certificate: %w", err)
	}
	if id != c.Identity {
		return fmt.Errorf("replace certificate: it is that of %s, this node is %s", id, c.Identity)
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

// RenewAt is when two thirds of the certificate's validity are over: the last
// third is the reserve for an issuer that cannot be reached.
func (c Credentials) RenewAt() time.Time {
	leaf := c.current().Leaf
	return leaf.NotBefore.Add(leaf.NotAfter.Sub(leaf.NotBefore) * 2 / 3)
}

// Newest picks the certificate file to start with: renewed, if it holds a
// certificate that ends later than that of file, else file. Both may be broken
// or absent; LoadCredentials says so of the one that is returned.
func Newest(file, renewed string) string {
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

// Unread is why Newest passes over a renewed certificate that is there: it is damaged, or
// belongs to another user. nil if there is none.
func Unread(renewed string) error {
	if _, err := readCertificates(renewed); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
