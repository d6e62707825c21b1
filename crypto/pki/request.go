package pki

import (
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"fmt"
)

// MaxRequest bounds a certificate request, in bytes; ours has about 300.
const MaxRequest = 2 << 10

// Request returns a certificate signing request (PKCS#10, DER) for id. It names
// the node by its URI and proves possession of key.
func Request(id Identity, key crypto.Signer) ([]byte, error) {
	if err := id.Validate(); err != nil {
		return nil, fmt.Errorf("make certificate request: %w", err)
	}
	der, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{URIs: id.uris()}, key)
	if err != nil {
		return nil, fmt.Errorf("make certificate request of %s: %w", id, err)
	}
	return der, nil
}

// CheckRequest returns the public key of a certificate signing request. The
// request must be signed by that key, which must be ECDSA P-256, and name
// exactly want. Other names are refused, and extensions are ignored, because
// the issuer determines the certificate's content.
func CheckRequest(der []byte, want Identity) (crypto.PublicKey, error) {
	if len(der) > MaxRequest {
		return nil, fmt.Errorf("read certificate request: %d bytes, at most %d", len(der), MaxRequest)
	}
	r, err := x509.ParseCertificateRequest(der)
	if err != nil {
		return nil, errors.New("read certificate request: not PKCS#10")
	}
	if !isP256(r.PublicKey) {
		return nil, fmt.Errorf("read certificate request: key is %T, want ECDSA P-256", r.PublicKey)
	}
	if err := r.CheckSignature(); err != nil {
		return nil, errors.New("read certificate request: not signed by the key that it is for")
	}
	if len(r.URIs) != 1 || len(r.DNSNames)+len(r.EmailAddresses)+len(r.IPAddresses) != 0 {
		return nil, fmt.Errorf("read certificate request: %w", ErrName)
	}
	if got := r.URIs[0].String(); got != want.URI() {
		return nil, fmt.Errorf("read certificate request: it is for %.200q, want %s", got, want.URI())
	}
	return r.PublicKey, nil
}
