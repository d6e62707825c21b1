package pki

import (
	"cmp"
	"crypto"
	"crypto/x509"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// Validity of certificates that an online issuer signs. A gateway may be without
// a network for weeks.
const (
	gatewayValidity = 30 * 24 * time.Hour
	nodeValidity    = 7 * 24 * time.Hour
)

// Validity returns the lifetime of a renewable certificate for role.
func Validity(role string) time.Duration {
	if role == RoleGateway {
		return gatewayValidity
	}
	return nodeValidity
}

// Issuer signs certificates for one role, online and without the root's key. It
// prints as "pki: secret".
//
// An attacker with its key can connect as any node of that role until the root
// is replaced, but cannot sign ledger records, which need record keys.
type Issuer struct {
	secret
	Life time.Duration // lifetime of its certificates; 0 for the role's Validity

	cluster, role string
	iss           issuer
}

// WriteIssuer makes a new issuer of role, under this root, and writes
// ROLE.pem and ROLE.key into dir, for LoadIssuer.
func (ca *CA) WriteIssuer(dir, role string) error {
	if !slices.Contains(Roles, role) {
		return fmt.Errorf("make issuer: role %q: must be one of %q", role, Roles)
	}
	iss, err := ca.newIssuer(role)
	if err != nil {
		return err
	}
	if err := WriteKey(filepath.Join(dir, role+".key"), iss.key); err != nil {
		return err
	}
	return WriteCertificates(filepath.Join(dir, role+".pem"), encodeCertificates(iss.cert.Raw))
}

// LoadIssuer reads the issuer of role from dir, and checks that it belongs to
// this cluster and role, is signed by the root and is valid now. If the key
// file is absent, the error wraps fs.ErrNotExist.
func LoadIssuer(dir, role string, c Credentials) (*Issuer, error) {
	if _, err := os.Stat(filepath.Join(dir, role+".key")); err != nil {
		return nil, fmt.Errorf("read issuer of %s: %w", role, err)
	}
	key, err := LoadKey(filepath.Join(dir, role+".key"))
	if err != nil {
		return nil, err
	}
	file := filepath.Join(dir, role+".pem")
	certs, err := readCertificates(file)
	if err != nil {
		return nil, err
	}
	cert := certs[0]
	if len(certs) != 1 || !cert.IsCA || !sameKey(cert.PublicKey, key.Public()) {
		return nil, fmt.Errorf("read issuer of %s: %s is not one authority with the key %s.key", role, file, role)
	}
	u, err := soleURI(cert)
	if err != nil {
		return nil, fmt.Errorf("read issuer %s: %w", file, err)
	}
	if want := (Identity{c.Identity.Cluster, roleIssuer, role}).URI(); u.String() != want {
		return nil, fmt.Errorf("read issuer %s: %w: %s, want %s", file, ErrIssuer, u, want)
	}
	_, err = cert.Verify(x509.VerifyOptions{Roots: c.Roots, CurrentTime: c.Clock(), KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}})
	if err != nil {
		return nil, fmt.Errorf("read issuer %s: %w: %w", file, ErrUntrusted, err)
	}
	return &Issuer{cluster: c.Identity.Cluster, role: role, iss: issuer{cert, key}}, nil
}

// Expires returns the end of the issuer's own validity.
func (i *Issuer) Expires() time.Time { return i.iss.cert.NotAfter }

// Issue returns a PEM certificate for id and pub, followed by the issuer's own.
// It is valid from now for Life, or until the issuer expires.
//
// The caller must check that the requester is id and holds the private key: see
// [CheckRequest].
func (i *Issuer) Issue(id Identity, pub crypto.PublicKey, now time.Time) ([]byte, error) {
	return i.IssueSince(id, pub, time.Time{}, now)
}

// IssueSince is like [Issuer.Issue], but the certificate is valid from known, a time that has certainly come, if that is
// earlier than now. It thus stays valid when a clock that was ahead is set right. The zero Time means that none is known.
func (i *Issuer) IssueSince(id Identity, pub crypto.PublicKey, known, now time.Time) ([]byte, error) {
	switch err := id.Validate(); {
	case err != nil:
		return nil, fmt.Errorf("issue certificate: %w", err)
	case id.Cluster != i.cluster:
		return nil, fmt.Errorf("issue certificate for %s: issuer is of cluster %s", id.URI(), i.cluster)
	case id.Role != i.role:
		return nil, fmt.Errorf("issue certificate for %s: issuer is of role %s", id.URI(), i.role)
	case !isP256(pub):
		return nil, fmt.Errorf("issue certificate for %s: key is %T, want ECDSA P-256", id.URI(), pub)
	case !now.Before(i.iss.cert.NotAfter):
		return nil, fmt.Errorf("issue certificate for %s: the issuer expired on %s", id.URI(), i.iss.cert.NotAfter.UTC().Format(time.RFC3339))
	}
	t := leafTemplate(id, now, cmp.Or(i.Life, Validity(id.Role)))
	if !known.IsZero() && known.Before(now) {
		t.NotBefore = known.Add(-clockSlack)
	}
	if t.NotAfter.After(i.iss.cert.NotAfter) {
		t.NotAfter = i.iss.cert.NotAfter
	}
	return i.iss.issue(t, pub)
}

// newIssuer makes an intermediate of a role.
func (ca *CA) newIssuer(role string) (*issuer, error) {
	key, err := NewTLSKey()
	if err != nil {
		return nil, err
	}
	t := caTemplate("statnet "+ca.cluster+" issuer of "+role, ca.now, ca.root.NotAfter)
	t.MaxPathLenZero = true
	t.URIs = Identity{ca.cluster, roleIssuer, role}.uris()
	cert, err := signCertificate(t, ca.root, key.Public(), ca.key)
	if err != nil {
		return nil, fmt.Errorf("make issuer of %s: %w", role, err)
	}
	return &issuer{cert: cert, key: key}, nil
}
