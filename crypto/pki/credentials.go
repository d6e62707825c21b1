package pki

import (
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"
)

// Credentials holds what a node needs to connect: its identity, certificate
// chain, key and trusted roots. It is read-only after loading, except that
// [Credentials.Replace] changes the certificate in every copy. It prints as
// "pki: secret".
type Credentials struct {
	secret
	Identity    Identity
	Certificate tls.Certificate
	Roots       *x509.CertPool

	// Now is the clock that validity is checked against; nil means time.Now.
	// A node without a trusted clock gives one that never runs backwards.
	Now func() time.Time

	rootDigests []string
	rootExpires time.Time                        // of the first root
	live        *atomic.Pointer[tls.Certificate] // the current certificate, shared by all copies; nil if it cannot be replaced
}

// LoadCredentials reads a node's certificate chain, key and root, and checks
// that they belong together and are valid now. A node that all peers would
// refuse thus fails at its start.
//
// It does not check that cluster.yaml names the root; [Credentials.CheckRoots]
// does.
func LoadCredentials(certFile, keyFile, rootFile string) (Credentials, error) {
	return LoadCredentialsAt(certFile, keyFile, rootFile, nil)
}

// LoadCredentialsAt is like [LoadCredentials], but uses now as the clock, also
// for the returned credentials.
func LoadCredentialsAt(certFile, keyFile, rootFile string, now func() time.Time) (Credentials, error) {
	return loadCredentials(certFile, keyFile, rootFile, now, false)
}

// LoadEvenIfExpired is like [LoadCredentialsAt], but accepts a certificate that was valid until it expired.
// Peers refuse such credentials until [Credentials.Replace] has renewed them.
func LoadEvenIfExpired(certFile, keyFile, rootFile string, now func() time.Time) (Credentials, error) {
	return loadCredentials(certFile, keyFile, rootFile, now, true)
}

func loadCredentials(certFile, keyFile, rootFile string, now func() time.Time, evenIfExpired bool) (Credentials, error) {
	key, err := LoadKey(keyFile)
	if err != nil {
		return Credentials{}, err
	}
	chain, err := readCertificates(certFile)
	if err != nil {
		return Credentials{}, err
	}
	roots, err := readCertificates(rootFile)
	if err != nil {
		return Credentials{}, err
	}
	if !sameKey(chain[0].PublicKey, key.Public()) {
		return Credentials{}, fmt.Errorf("load credentials: key %s does not belong to certificate %s", keyFile, certFile)
	}
	c := Credentials{Certificate: certificateOf(chain, key), Roots: x509.NewCertPool(), Now: now, rootExpires: roots[0].NotAfter}
	for _, root := range roots {
		c.Roots.AddCert(root)
		c.rootDigests = append(c.rootDigests, digest(root))
	}
	then := c
	if end := chain[0].NotAfter; evenIfExpired && c.Clock().After(end) {
		then.Now = func() time.Time { return end }
	}
	if c.Identity, err = then.verifyChain(chain, "", x509.ExtKeyUsageAny); err != nil {
		return Credentials{}, fmt.Errorf("load credentials: certificate %s: %w", certFile, err)
	}
	return c.reloadable(), nil
}

// Key returns the node's TLS key.
func (c Credentials) Key() crypto.Signer { return c.Certificate.PrivateKey.(crypto.Signer) }

// CheckRoots refuses credentials whose root is not among the hexadecimal
// SHA-256 digests that cluster.yaml lists.
func (c Credentials) CheckRoots(digests []string) error {
	for _, d := range c.rootDigests {
		if !slices.Contains(digests, d) {
			return fmt.Errorf("check root of %s: certificate with SHA-256 %s is not among the cluster's roots", c.Identity, d)
		}
	}
	return nil
}

// Expires returns the end of the current certificate's validity.
func (c Credentials) Expires() time.Time { return c.current().Leaf.NotAfter }

// RootExpiry returns the end of the validity of the first root in a file. Unlike credentials, it can
// be read after that time.
func RootExpiry(rootFile string) (time.Time, error) {
	roots, err := readCertificates(rootFile)
	if err != nil {
		return time.Time{}, err
	}
	return roots[0].NotAfter, nil
}

// RootDigest returns the SHA-256 of the first root, as a token carries it.
func (c Credentials) RootDigest() (sum [32]byte, err error) {
	if len(c.rootDigests) == 0 {
		return sum, errors.New("no root")
	}
	_, err = hex.Decode(sum[:], []byte(c.rootDigests[0]))
	return sum, err
}

// Clock returns the time against which validity is checked.
func (c Credentials) Clock() time.Time {
	if c.Now == nil {
		return time.Now()
	}
	return c.Now()
}
