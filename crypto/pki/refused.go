package pki

import (
	"cmp"
	"crypto/x509"
	"errors"
	"fmt"
	"strings"
)

// Reasons for which a peer is refused. A RefusedError wraps exactly one.
var (
	ErrNoCertificate = errors.New("no certificate")
	ErrVersion       = errors.New("TLS version is not 1.3")
	ErrProtocol      = errors.New("protocol not agreed (ALPN)")
	ErrUntrusted     = errors.New("certificate not signed by this cluster's root")
	ErrExpired       = errors.New("certificate expired")
	ErrNotYetValid   = errors.New("certificate not yet valid")
	ErrName          = errors.New("certificate does not carry exactly one well-formed URI name")
	ErrCluster       = errors.New("certificate of another cluster")
	ErrIssuer        = errors.New("certificate issued by the issuer of another role")
	ErrRole          = errors.New("role not allowed on this connection")
	ErrUnknown       = errors.New("id not in the roster")
	ErrOther         = errors.New("another node answered")
)

// RefusedError reports which peer was refused, and why. Peer is what the
// certificate claims, and is not authentic if Reason concerns the chain.
type RefusedError struct {
	Peer   string // URI name as claimed; "" if there is none
	Reason error  // one of the Err values of this package
	Detail string // the number or name that was wrong
}

// refusedPrefix begins the text of a [RefusedError].
const refusedPrefix = "refuse "

// IsRefusal reports whether err stems from a [RefusedError]. gRPC keeps only the text of a failed handshake.
func IsRefusal(err error) bool {
	_, ok := errors.AsType[*RefusedError](err)
	return ok || strings.Contains(err.Error(), refusedPrefix)
}

func (e *RefusedError) Error() string {
	return fmt.Sprintf("%s%s: %v: %s", refusedPrefix, cmp.Or(e.Peer, "unnamed peer"), e.Reason, e.Detail)
}

// Unwrap returns the reason.
func (e *RefusedError) Unwrap() error { return e.Reason }

// maxClaimed bounds what an unknown peer can write into the log, in bytes.
const maxClaimed = 200

// claimedName returns a certificate's unverified URI, truncated for logging.
func claimedName(cert *x509.Certificate) string {
	if len(cert.URIs) == 0 {
		return ""
	}
	name := cert.URIs[0].String() // escapes control characters
	if len(name) > maxClaimed {
		name = name[:maxClaimed] + "…"
	}
	return name
}
