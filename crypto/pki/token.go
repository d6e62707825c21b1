package pki

import (
	"bytes"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/fxamacker/cbor/v2"
)

const (
	tokenVersion = 1
	tokenPrefix  = "statnet1-" // lets people and secret scanners recognise a token
	maxToken     = 1 << 10     // characters
	exporterName = "statnet/enrol/v1"
	exporterSize = 32

	// TokenValidity is how long an unused token remains valid.
	TokenValidity = time.Hour
)

// Token is a single-use bearer credential that lets one node enrol under a
// given name until it expires. It prints as "pki: secret"; [Token.Text] returns
// the form that is given to the node.
//
// It pins the digest of the cluster's root, so the enrolling node can
// authenticate the issuer before it sends anything.
type Token struct {
	secret
	Identity Identity  // the node to be enrolled
	Issuer   string    // host:port of the issuer's enrolment listener
	Root     [32]byte  // SHA-256 of the root certificate
	Expires  time.Time // to the second

	key func() [16]byte // a function, for the reason given at RecordKey
}

type tokenWire struct {
	_       struct{} `cbor:",toarray"`
	Version uint64
	Cluster string
	Role    string
	ID      string
	Issuer  string
	Root    []byte
	Secret  []byte
	Expires uint64 // Unix seconds
}

// NewToken makes a token with a fresh secret.
func NewToken(id Identity, issuer string, root [32]byte, expires time.Time) (*Token, error) {
	var key [16]byte
	rand.Read(key[:])
	return newToken(id, issuer, root, key, expires.UTC().Truncate(time.Second))
}

func newToken(id Identity, issuer string, root [32]byte, key [16]byte, expires time.Time) (*Token, error) {
	if err := id.Validate(); err != nil {
		return nil, fmt.Errorf("token: %w", err)
	}
	if host, port, err := net.SplitHostPort(issuer); err != nil || host == "" || port == "" || len(issuer) > 300 {
		return nil, fmt.Errorf("token: issuer %.100q: want host:port, e.g. ca.example.org:7302", issuer)
	}
	return &Token{Identity: id, Issuer: issuer, Root: root, Expires: expires, key: func() [16]byte { return key }}, nil
}

var (
	tokenEncoder, _ = cbor.CoreDetEncOptions().EncMode()
	tokenDecoder, _ = cbor.DecOptions{
		IndefLength: cbor.IndefLengthForbidden, TagsMd: cbor.TagsForbidden, UTF8: cbor.UTF8RejectInvalid,
		MaxArrayElements: 16, MaxMapPairs: 16, MaxNestedLevels: 4,
	}.DecMode()
)

// Text returns the token's text form, which contains the secret.
func (t *Token) Text() string {
	key := t.key()
	b, err := tokenEncoder.Marshal(tokenWire{
		Version: tokenVersion, Cluster: t.Identity.Cluster, Role: t.Identity.Role, ID: t.Identity.ID, Issuer: t.Issuer,
		Root: t.Root[:], Secret: key[:], Expires: uint64(t.Expires.Unix()),
	})
	if err != nil {
		panic(err) // strings and bytes always marshal
	}
	return tokenPrefix + base64.RawURLEncoding.EncodeToString(b)
}

// ParseToken accepts exactly what [Token.Text] writes. Its errors never quote
// the input. It does not check the expiry, which the issuer does by its own
// clock.
func ParseToken(text string) (*Token, error) {
	rest, ok := strings.CutPrefix(text, tokenPrefix)
	if !ok || len(text) > maxToken {
		return nil, fmt.Errorf("read token: want %s followed by letters and digits, at most %d in all", tokenPrefix, maxToken)
	}
	var w tokenWire
	data, err := base64.RawURLEncoding.Strict().DecodeString(rest)
	if err != nil || tokenDecoder.Unmarshal(data, &w) != nil {
		return nil, errors.New("read token: it was cut or changed on its way")
	}
	if w.Version != tokenVersion {
		return nil, fmt.Errorf("read token: version %d, this program knows %d", w.Version, tokenVersion)
	}
	if len(w.Root) != 32 || len(w.Secret) != 16 || w.Expires > 1<<40 {
		return nil, errors.New("read token: a field has a wrong size")
	}
	again, err := tokenEncoder.Marshal(w)
	if err != nil || !bytes.Equal(again, data) {
		return nil, errors.New("read token: non-canonical encoding")
	}
	id := Identity{Cluster: w.Cluster, Role: w.Role, ID: w.ID}
	return newToken(id, w.Issuer, [32]byte(w.Root), [16]byte(w.Secret), time.Unix(int64(w.Expires), 0).UTC())
}

// Lookup returns the identifier by which the issuer finds the token. It is a
// hash and does not reveal the secret.
func (t *Token) Lookup() string {
	key := t.key()
	sum := sha256.Sum256(append([]byte("statnet/token/v1\x00"), key[:]...))
	return hex.EncodeToString(sum[:16])
}

// Exporter returns the TLS exporter value of a connection (RFC 8446 section
// 7.5). Only the two ends know it, so it serves as the channel binding of a
// token proof.
func Exporter(cs tls.ConnectionState) ([]byte, error) {
	b, err := cs.ExportKeyingMaterial(exporterName, nil, exporterSize)
	if err != nil {
		return nil, fmt.Errorf("bind to the connection: %w", err)
	}
	return b, nil
}

// Proof returns the MAC that proves possession of the token. It is bound to one
// certificate request, one 32-byte record key and one connection.
func (t *Token) Proof(request, recordKey, exporter []byte) []byte {
	return t.mac(request, recordKey, exporter)
}

// CheckProof reports whether proof is valid for these arguments.
func (t *Token) CheckProof(proof, request, recordKey, exporter []byte) bool {
	return len(recordKey) == 32 && len(exporter) == exporterSize && hmac.Equal(proof, t.mac(request, recordKey, exporter))
}

// Seal returns the MAC that authenticates the issuer's response. A certificate
// under the root would not suffice, because other nodes have one too, whereas
// only the issuer knows the token's secret.
func (t *Token) Seal(exporter []byte, parts ...[]byte) []byte {
	all := [][]byte{[]byte("statnet/enrolled/v1\x00"), exporter}
	for _, p := range parts {
		all = append(all, binary.BigEndian.AppendUint64(nil, uint64(len(p))), p)
	}
	return t.mac(all...)
}

// CheckSeal reports whether seal is valid for these arguments.
func (t *Token) CheckSeal(seal, exporter []byte, parts ...[]byte) bool {
	return len(exporter) == exporterSize && hmac.Equal(seal, t.Seal(exporter, parts...))
}

func (t *Token) mac(parts ...[]byte) []byte {
	key := t.key()
	h := hmac.New(sha256.New, key[:])
	for _, p := range parts {
		h.Write(p)
	}
	return h.Sum(nil)
}
