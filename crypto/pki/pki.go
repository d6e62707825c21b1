// Package pki manages the identities of nodes. It provides X.509 certificates
// for mutual TLS, Ed25519 keys for signing records, and the single peer
// verification that every listener and dialler uses.
//
//	root (offline)
//	 └─ issuer/<role>      one per role, valid for that role only; online where certificates are renewed
//	     └─ spiffe://<cluster>/<role>/<id>      one node, named by exactly one URI
//
//	dial ──TLS 1.3, both certificates──▶ protocol agreed ▸ chain ▸ name ▸ cluster ▸ role ▸ id in the roster
//
// Node names are not DNS names, so verify.go replaces the standard library's
// host name check. Times are UTC.
//
// A new node enrols with a [Token] instead of a certificate. A running node
// renews its certificate without closing its connections: see
// [Credentials.Replace].
//
// A valid certificate makes a peer accountable, not honest.
package pki

import (
	"fmt"
	"log/slog"
)

// Protocols agreed in the handshake (ALPN). A connection without one of them
// is refused: Go's TLS server would accept a client that offers none.
const (
	ProtocolGRPC = "h2"
	// ProtocolRaft differs from statnet-raft/1, which verifiers of ledger
	// protocol version 4 and earlier speak. They have a separate Raft log, and
	// no node may count as a voter in both.
	ProtocolRaft = "statnet-raft/2"
)

// redacted is what every secret prints as, with any verb or logger.
const redacted = "pki: secret"

// secret is embedded in types that hold a private key. Format covers every
// verb of fmt, also %d and %x, which would not go through String.
type secret struct{}

func (secret) String() string               { return redacted }
func (secret) GoString() string             { return redacted }
func (secret) Format(s fmt.State, _ rune)   { fmt.Fprint(s, redacted) }
func (secret) LogValue() slog.Value         { return slog.StringValue(redacted) }
func (secret) MarshalText() ([]byte, error) { return []byte(redacted), nil }
